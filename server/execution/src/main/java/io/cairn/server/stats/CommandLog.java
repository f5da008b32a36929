package io.cairn.server.stats;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;

/**
 * The most recent commands that were slow or had a large request or reply.
 *
 * <p>An entry keeps at most {@value #MAX_ARGS} arguments of at most {@value #MAX_ARG_BYTES} bytes each.
 *
 * <p><i>Thread-safe.</i>
 */
public final class CommandLog {
    private static final int MAX_ARGS = 32;
    private static final int MAX_ARG_BYTES = 128;
    private static final int MAX_NAME_CHARS =
            1024; // an entry outlives its client, and the accounting of that client's memory

    /** A logged command; {@code taken} is its duration in microseconds or its size in bytes. */
    public record Entry(long id, long atSeconds, long taken, List<byte[]> args, String address, String clientName) {}

    private final Deque<Entry> newestFirst = new ArrayDeque<>();
    private volatile long threshold = Long.MAX_VALUE;
    private int maxEntries = 128;
    private long nextId;

    /** Creates an empty, disabled log. */
    public CommandLog() {}

    /** Sets the threshold in microseconds or bytes; a negative value disables the log. */
    public void threshold(long min) {
        threshold = min < 0 ? Long.MAX_VALUE : min;
    }

    /** Sets the maximum number of entries. */
    public synchronized void maxEntries(int entries) {
        maxEntries = entries;
        trim();
    }

    /** The minimum duration or size at which the caller should {@link #add} a command. */
    public long threshold() {
        return threshold;
    }

    /** Adds a command. */
    public synchronized void add(byte[][] args, long taken, long nowMillis, String address, String clientName) {
        List<byte[]> kept = new ArrayList<>();
        for (int i = 0; i < args.length && i < MAX_ARGS; i++) {
            boolean isLast = i == MAX_ARGS - 1 && args.length > MAX_ARGS;
            kept.add(isLast ? text("... (" + (args.length - i) + " more arguments)") : clipped(args[i], MAX_ARG_BYTES));
        }
        String name = clientName.substring(0, Math.min(clientName.length(), MAX_NAME_CHARS));
        newestFirst.addFirst(new Entry(nextId++, nowMillis / 1000, taken, kept, address, name));
        trim();
    }

    private void trim() {
        while (newestFirst.size() > maxEntries) {
            newestFirst.removeLast();
        }
    }

    /** Returns an argument, or its first bytes with a note on the rest. */
    static byte[] clipped(byte[] arg, int maxBytes) {
        if (arg.length <= maxBytes) {
            return arg;
        }
        byte[] more = text("... (" + (arg.length - maxBytes) + " more bytes)");
        byte[] clipped = Arrays.copyOf(arg, maxBytes + more.length);
        System.arraycopy(more, 0, clipped, maxBytes, more.length);
        return clipped;
    }

    private static byte[] text(String text) {
        return text.getBytes(java.nio.charset.StandardCharsets.US_ASCII);
    }

    /** Number of entries. */
    public synchronized int size() {
        return newestFirst.size();
    }

    /** The last {@code count} commands, newest first. */
    public synchronized List<Entry> last(long count) {
        return newestFirst.stream().limit(count).toList();
    }

    /** Removes all entries. */
    public synchronized void clear() {
        newestFirst.clear();
    }
}
