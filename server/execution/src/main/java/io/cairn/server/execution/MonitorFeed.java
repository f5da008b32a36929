package io.cairn.server.execution;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.pubsub.MonitorLine;
import io.cairn.server.session.Session;
import java.time.Instant;

/**
 * Reports each executed command to MONITOR clients, in the Redis format. A script is reported before its commands.
 *
 * <p>Each line is an event of the batch, so a command that is rolled back and retried is reported only once. This class
 * is called only while a client is monitoring.
 *
 * <p><i>Thread-safe.</i>
 */
final class MonitorFeed {
    private static final String ESCAPED = "\n\r\t\u0007\b\"\\";
    private static final String LETTERS = "nrtab\"\\";

    private static final long MAX_ARGUMENT_BYTES = HeapLimit.MONITORED_ARGUMENTS.bytes();

    private MonitorFeed() {}

    /** Whether the command is reported before it runs. */
    static boolean isReportedFirst(CommandTable.Entry entry) {
        return entry.is(Flag.RUNS_SCRIPT);
    }

    /** Reports a command, unless it is an administrative command or otherwise hidden from MONITOR. */
    static void report(CommandBatch batch, Session session, CommandTable.Entry entry, byte[][] args) {
        report(batch, session.db(), caller(session), entry, args);
    }

    /** Reports a command with an explicit database and source address. */
    static void report(CommandBatch batch, int db, String from, CommandTable.Entry entry, byte[][] args) {
        if (entry.is(Flag.ADMIN) || (entry.is(Flag.SKIP_MONITOR) && !isReportedFirst(entry))) {
            return;
        }
        Instant now = batch.clock().wallInstant();
        StringBuilder line = new StringBuilder(64);
        String micros = Integer.toString(1_000_000 + now.getNano() / 1000);
        line.append(now.getEpochSecond()).append('.').append(micros, 1, micros.length());
        line.append(" [").append(db).append(' ').append(from).append(']');
        appendArguments(line, entry.command().secrets().redact(args), MAX_ARGUMENT_BYTES);
        batch.events().announce(new MonitorLine(line.toString()));
    }

    /** Appends the first {@code maxBytes} of the arguments, and says what it omits, as SLOWLOG does. */
    static void appendArguments(StringBuilder line, byte[][] args, long maxBytes) {
        long left = maxBytes;
        for (int i = 0; i < args.length; i++) {
            if (left <= 0) {
                line.append(" \"... (").append(args.length - i).append(" more arguments)\"");
                return;
            }
            int shown = (int) Math.min(left, args[i].length);
            line.append(" \"");
            append(line, args[i], shown);
            if (shown < args[i].length) {
                line.append("... (").append(args[i].length - shown).append(" more bytes)");
            }
            line.append('"');
            left -= shown + 1;
        }
    }

    private static String caller(Session session) {
        if (session.isScript()) {
            return "lua";
        }
        String address = session.address();
        return address.startsWith("/") ? "unix:" + address.substring(0, address.lastIndexOf(':')) : address;
    }

    private static void append(StringBuilder line, byte[] arg, int length) {
        for (int i = 0; i < length; i++) {
            byte b = arg[i];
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
