package io.cairn.server.history;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The replies that a client with CLIENT TRACKING keeps until they are invalidated.
 *
 * <p><i>Confined to the thread that uses the client.</i>
 */
final class ClientCache {
    /** The modes of CLIENT TRACKING. */
    enum Mode {
        OFF,
        DEFAULT,
        BCAST,
        OPTIN,
        OPTOUT
    }

    record Entry(int db, Command read, String reply) {}

    /** @param isRedirected whether the invalidations arrive on another connection */
    record Options(Mode mode, boolean noLoop, boolean isRedirected) {
        static final Options OFF = new Options(Mode.OFF, false, false);
    }

    private final Options options;
    private final List<Entry> entries = new ArrayList<>();

    ClientCache(Options options) {
        this.options = options;
    }

    Options options() {
        return options;
    }

    /** Returns the command that makes an exception of the next request, or an empty string if the mode has none. */
    String exception() {
        return switch (options.mode()) {
            case OPTIN -> "CLIENT CACHING YES";
            case OPTOUT -> "CLIENT CACHING NO";
            default -> "";
        };
    }

    /** Stores the replies to the reads of a call. With NOLOOP, it also drops what the call's own writes outdate. */
    void answered(Call call, boolean isException) {
        boolean isTracked = options.mode() != Mode.OFF && isException == (options.mode() == Mode.OPTIN);
        boolean hasRun = !call.replies().equals(Call.REFUSED) && !call.replies().equals(Call.ABORTED);
        int db = call.request().db();
        for (int i = 0; hasRun && i < call.replies().size(); i++) {
            Command command = call.request().commands().get(i);
            String reply = call.replies().get(i);
            if (command.name().equals("SELECT")) {
                db = Integer.parseInt(command.word(1));
            } else if (!command.isRead() && options.noLoop() && !command.name().equals("WATCH")) {
                invalidate(command.keys());
            } else if (command.isRead() && isTracked && !command.keys().isEmpty()) {
                if (!command.isBlocking() || !reply.equals("nil")) { // a timeout says nothing about the present
                    entries.add(new Entry(db, command, reply));
                }
            }
        }
    }

    void invalidate(List<String> keys) {
        entries.removeIf(entry -> !Collections.disjoint(entry.read().keys(), keys));
    }

    void invalidateAll() {
        entries.clear();
    }

    List<Entry> entries() {
        return List.copyOf(entries);
    }
}
