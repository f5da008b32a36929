package io.cairn.server.execution;

import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.pubsub.MonitorLine;
import io.cairn.server.session.Session;
import java.time.Instant;

/**
 * Tells clients in MONITOR of each command that has run, in Redis's words; a script comes before its commands.
 *
 * <p>A line is an event of the batch: nobody hears of a command that is abandoned and run again. Where nobody monitors, nothing here is
 * called.
 *
 * <p><i>Thread-safe.</i>
 */
final class MonitorFeed {
    private static final String ESCAPED = "\n\r\t\u0007\b\"\\";
    private static final String LETTERS = "nrtab\"\\";

    private MonitorFeed() {}

    /** Whether the command is told before it runs. */
    static boolean isToldFirst(CommandTable.Entry entry) {
        return entry.is(Flag.RUNS_SCRIPT);
    }

    /** Tells of a command, unless it is one that only operators should see. */
    static void tell(CommandBatch batch, Session session, CommandTable.Entry entry, byte[][] args) {
        tell(batch, session.db(), caller(session), entry, args);
    }

    /** The same; {@code from} is where the command came from. */
    static void tell(CommandBatch batch, int db, String from, CommandTable.Entry entry, byte[][] args) {
        if (entry.is(Flag.ADMIN) || entry.is(Flag.SKIP_MONITOR) && !isToldFirst(entry)) {
            return;
        }
        Instant now = Instant.now();
        StringBuilder line = new StringBuilder(64);
        String micros = Integer.toString(1_000_000 + now.getNano() / 1000);
        line.append(now.getEpochSecond()).append('.').append(micros, 1, micros.length());
        line.append(" [").append(db).append(' ').append(from).append(']');
        for (byte[] arg : entry.command().secrets().redact(args)) {
            line.append(" \"");
            append(line, arg);
            line.append('"');
        }
        batch.events().announce(new MonitorLine(line.toString()));
    }

    private static String caller(Session session) {
        if (session.isScript()) {
            return "lua";
        }
        String address = session.address();
        return address.startsWith("/") ? "unix:" + address.substring(0, address.lastIndexOf(':')) : address;
    }

    private static void append(StringBuilder line, byte[] arg) {
        for (byte b : arg) {
            int at = ESCAPED.indexOf(b);
            if (at >= 0) {
                line.append('\\').append(LETTERS.charAt(at));
            } else if (b >= ' ' && b <= '~') {
                line.append((char) b);
            } else {
                line.append("\\x").append(Character.forDigit(b >> 4 & 15, 16)).append(Character.forDigit(b & 15, 16));
            }
        }
    }
}
