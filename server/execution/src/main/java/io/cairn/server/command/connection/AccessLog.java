package io.cairn.server.command.connection;

import static io.cairn.server.command.Reply.addField;

import io.cairn.server.acl.Denial;
import io.cairn.server.command.Reply;
import io.cairn.server.session.Session;
import io.cairn.server.stats.Counters;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.function.IntSupplier;

/**
 * The ACL LOG: recently denied commands and failed authentications. Similar events within a minute share one entry.
 *
 * <p><i>Thread-safe.</i>
 */
public final class AccessLog {
    private static final long MERGE_MILLIS = 60_000;
    private static final int MAX_TEXT_LENGTH = 256; // a client may try names of any length
    private static final int MAX_CLIENT_CHARS = 4096; // the line contains names that the client has chosen

    private final Deque<Refusal> refusals = new ArrayDeque<>(); // newest first
    private final Counters counters;
    private final IntSupplier max;
    private long next;

    /** The two timestamps are for display, and {@code last} is the monotonic time of the latest event. */
    private record Refusal(
            long id,
            int count,
            String reason,
            String context,
            byte[] object,
            String user,
            String client,
            long createdAt,
            long updatedAt,
            long last) {
        boolean isLike(Refusal other) {
            return reason.equals(other.reason)
                    && context.equals(other.context)
                    && Arrays.equals(object, other.object)
                    && user.equals(other.user)
                    && other.last - last <= MERGE_MILLIS;
        }
    }

    /** Creates an empty log with at most {@code max} entries. */
    public AccessLog(Counters counters, IntSupplier max) {
        this.counters = counters;
        this.max = max;
    }

    /** Records a failed authentication. */
    public void failedLogin(Session session, String command, String name) {
        counters.failedLogins.increment();
        add(session, "auth", command.getBytes(StandardCharsets.UTF_8), name);
    }

    /** Records a certificate that names an unknown or disabled user. The client remains the default user. */
    public void unknownCertificate(Session session, String name) {
        counters.unknownCertificates.increment();
        add(session, "tls-cert", new byte[0], name);
    }

    /** Records a denied call. */
    public void denied(Session session, Denial denial) {
        switch (denial.reason()) {
            case COMMAND -> counters.deniedCommands.increment();
            case KEY -> counters.deniedKeys.increment();
            case CHANNEL -> counters.deniedChannels.increment();
        }
        String reason = denial.reason().name().toLowerCase(Locale.ROOT);
        add(session, reason, denial.object(), session.account().name());
    }

    private static String context(Session session) {
        return session.isScript() ? "lua" : session.transaction().isOpen() ? "multi" : "toplevel";
    }

    private synchronized void add(Session session, String reason, byte[] object, String name) {
        long now = counters.clock.monotonicMillis();
        long timestamp = counters.clock.wallMillis();
        String client = ClientLine.of(session, now);
        Refusal refusal = new Refusal(
                next,
                1,
                reason,
                context(session),
                object.length > MAX_TEXT_LENGTH ? Arrays.copyOf(object, MAX_TEXT_LENGTH) : object,
                name.length() > MAX_TEXT_LENGTH ? name.substring(0, MAX_TEXT_LENGTH) : name,
                client.substring(0, Math.min(client.length(), MAX_CLIENT_CHARS)),
                timestamp,
                timestamp,
                now);
        refusals.addFirst(joined(refusal));
        while (refusals.size() > max.getAsInt()) {
            refusals.removeLast();
        }
    }

    /** Merges the event into a similar entry, if there is one. */
    private Refusal joined(Refusal refusal) {
        for (Iterator<Refusal> all = refusals.iterator(); all.hasNext(); ) {
            Refusal old = all.next();
            if (old.isLike(refusal)) {
                all.remove();
                return new Refusal(
                        old.id,
                        old.count + 1,
                        old.reason,
                        old.context,
                        old.object,
                        old.user,
                        refusal.client,
                        old.createdAt,
                        refusal.updatedAt,
                        refusal.last);
            }
        }
        next++;
        return refusal;
    }

    /** Removes all entries. */
    public synchronized void clear() {
        refusals.clear();
    }

    /** The most recent entries, newest first. */
    synchronized Reply last(long count) {
        return Reply.array(
                refusals.stream().limit(Math.max(0, count)).map(this::entry).toList());
    }

    private Reply entry(Refusal refusal) {
        List<Reply> pairs = new ArrayList<>();
        addField(pairs, "count", Reply.integer(refusal.count));
        addField(pairs, "reason", Reply.bulk(refusal.reason));
        addField(pairs, "context", Reply.bulk(refusal.context));
        addField(pairs, "object", Reply.bulk(refusal.object));
        addField(pairs, "username", Reply.bulk(refusal.user));
        addField(pairs, "age-seconds", Reply.real((counters.clock.monotonicMillis() - refusal.last) / 1000.0));
        addField(pairs, "client-info", Reply.bulk(refusal.client));
        addField(pairs, "entry-id", Reply.integer(refusal.id));
        addField(pairs, "timestamp-created", Reply.integer(refusal.createdAt));
        addField(pairs, "timestamp-last-updated", Reply.integer(refusal.updatedAt));
        return new Reply.Pairs(pairs);
    }
}
