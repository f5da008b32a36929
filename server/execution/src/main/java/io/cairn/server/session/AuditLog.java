package io.cairn.server.session;

import io.cairn.engine.inspect.Escapes;
import io.cairn.server.command.Call;
import io.netty.util.Attribute;
import io.netty.util.AttributeKey;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a line to the server log for each action whose author an operator must be able to find, because the WAL does not name
 * clients. A line has the form {@code executed COMMAND details client_id=ID addr=ADDRESS user=USER name=NAME}.
 *
 * <p>Callers leave out secrets, and pass all that a client has chosen through {@link #text}, so that it cannot forge a field or a
 * line.
 *
 * <p><i>Thread-safe.</i>
 */
public final class AuditLog {
    private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);
    private static final Pattern PLAIN = Pattern.compile("[\\p{Graph}&&[^\"=\\\\]]*");
    private static final int MAX_PLAIN_BYTES = 256;

    /** The last event that {@link #recordRm} has logged for a connection. */
    private static final AttributeKey<String> LAST_STEP = AttributeKey.valueOf(AuditLog.class, "last-step");

    private AuditLog() {}

    /** Logs an action that has taken effect. */
    public static void record(Session session, String event) {
        LOG.info("executed {} {}", event, client(session));
    }

    /** Logs a client's write when it is committed, because a command can be rolled back and run again. */
    public static void recordWrite(Call call, String event) {
        if (call.caller() instanceof Session session) {
            String client = client(session);
            call.batch()
                    .events()
                    .afterCommit(offset -> LOG.info("executed {} end_offset={} {}", event, offset, client));
        }
    }

    /**
     * Logs a step of RM, unless it continues the iteration that was last logged for the connection. The cursor
     * alone would not show that, because it may come from SCAN, from another client or from another selection.
     */
    public static void recordRm(Call call, byte[] pattern, @Nullable String type, boolean isFirst) {
        if (call.caller() instanceof Session session) {
            String event =
                    "RM db=" + call.db() + " match=" + text(pattern) + (type == null ? "" : " type=" + text(type));
            String client = client(session);
            String line = event + client;
            Attribute<String> last = session.wire().channel().attr(LAST_STEP);
            call.batch().events().afterCommit(offset -> {
                if (!line.equals(last.getAndSet(line)) || isFirst) {
                    LOG.info("executed {} end_offset={} {}", event, offset, client);
                }
            });
        }
    }

    private static String client(Session session) {
        return "client_id=" + session.id() + " addr=" + session.address() + " user="
                + text(session.account().name()) + " name=" + text(session.name());
    }

    /** Returns a name as one field: unchanged if it is a plain word, and otherwise quoted, escaped and shortened. */
    public static String text(byte[] name) {
        String plain = name.length > MAX_PLAIN_BYTES ? null : new String(name, StandardCharsets.ISO_8859_1);
        return plain != null && PLAIN.matcher(plain).matches() ? plain : Escapes.quoted(name);
    }

    /** See {@link #text(byte[])}. */
    public static String text(String name) {
        return text(name.getBytes(StandardCharsets.UTF_8));
    }
}
