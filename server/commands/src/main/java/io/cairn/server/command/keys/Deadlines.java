package io.cairn.server.command.keys;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Expiry;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import java.nio.charset.StandardCharsets;

/**
 * The key expiration commands. They are logged with an absolute time, or as a deletion if that time has passed.
 *
 * <p><i>Immutable.</i>
 */
final class Deadlines {
    private static final byte[] PEXPIREAT = "PEXPIREAT".getBytes(StandardCharsets.US_ASCII);
    private static final Reply NO_KEY = Reply.integer(-2);
    private static final Reply NEVER = Reply.integer(-1);
    private static final long MILLIS = 1000;

    /** The conditions for setting an expiration time. */
    private record Conditions(boolean nx, boolean xx, boolean gt, boolean lt) {
        static Conditions parse(Call call) {
            boolean nx = false;
            boolean xx = false;
            boolean gt = false;
            boolean lt = false;
            for (int at = 3; at < call.count(); at++) {
                if (call.is(at, "nx")) {
                    nx = true;
                } else if (call.is(at, "xx")) {
                    xx = true;
                } else if (call.is(at, "gt")) {
                    gt = true;
                } else if (call.is(at, "lt")) {
                    lt = true;
                } else {
                    throw new CommandException("ERR Unsupported option " + call.text(at));
                }
            }
            if (nx && (xx || gt || lt)) {
                throw new CommandException("ERR NX and XX, GT or LT options at the same time are not compatible");
            }
            if (gt && lt) {
                throw new CommandException("ERR GT and LT options at the same time are not compatible");
            }
            return new Conditions(nx, xx, gt, lt);
        }

        boolean allow(long beforeMillis, long dueMillis) {
            boolean never = beforeMillis == MetaRow.NO_EXPIRY;
            return !((nx && !never)
                    || (xx && never)
                    || (gt && (never || dueMillis <= beforeMillis))
                    || (lt && !never && dueMillis >= beforeMillis));
        }
    }

    private Deadlines() {}

    static Reply expire(Call call) {
        return expire(call, true, false, "expire");
    }

    static Reply pexpire(Call call) {
        return expire(call, false, false, "pexpire");
    }

    static Reply expireat(Call call) {
        return expire(call, true, true, "expireat");
    }

    static Reply pexpireat(Call call) {
        return expire(call, false, true, "pexpireat");
    }

    private static Reply expire(Call call, boolean seconds, boolean absolute, String command) {
        Conditions conditions = Conditions.parse(call);
        long dueMillis = dueMillis(call, seconds, absolute, command);
        byte[] key = call.arg(1);
        byte[] row = call.batch().writeHead(call.db(), key);
        if (row == null || !conditions.allow(MetaRow.expireAtMillis(row), dueMillis)) {
            return Reply.ZERO;
        }
        if (call.batch().mode().expiresImmediately(dueMillis)) {
            call.batch().set(call.db(), key, null);
            call.notifyDeleted(key);
            call.propagate(call.batch().settings().expireCommand(), key);
            return Reply.ONE;
        }
        // For a time in the past, the primary or the import source sends the deletion. A time before 1970 is stored as
        // 0, since it only has to be in the past.
        call.batch().set(call.db(), key, MetaRow.withExpiry(row, Math.max(dueMillis, 0)));
        call.notify(Event.GENERIC, "expire", key);
        byte[][] effect = call.args().clone();
        effect[0] = PEXPIREAT;
        effect[2] = Numbers.bytes(dueMillis);
        call.propagate(effect);
        return Reply.ONE;
    }

    private static long dueMillis(Call call, boolean seconds, boolean absolute, String command) {
        long time = call.integer(2);
        if (seconds && (time > Long.MAX_VALUE / MILLIS || time < Long.MIN_VALUE / MILLIS)) {
            throw Expiry.invalid(command);
        }
        long millis = seconds ? time * MILLIS : time;
        long from = absolute ? 0 : call.batch().nowMillis();
        if (millis > Long.MAX_VALUE - from) {
            throw Expiry.invalid(command);
        }
        return millis + from;
    }

    static Reply ttl(Call call) {
        return left(call, true, false);
    }

    static Reply pttl(Call call) {
        return left(call, false, false);
    }

    static Reply expiretime(Call call) {
        return left(call, true, true);
    }

    static Reply pexpiretime(Call call) {
        return left(call, false, true);
    }

    private static Reply left(Call call, boolean seconds, boolean absolute) {
        call.batch().mode().quiet(true);
        byte[] row = call.batch().readHead(call.db(), call.arg(1));
        if (row == null) {
            return NO_KEY;
        }
        long dueMillis = MetaRow.expireAtMillis(row);
        if (dueMillis == MetaRow.NO_EXPIRY) {
            return NEVER;
        }
        long millis = absolute ? dueMillis : Math.max(dueMillis - call.batch().nowMillis(), 0);
        // Divide unsigned, because rounding overflows within half a second of the largest time.
        return Reply.integer(seconds ? Long.divideUnsigned(millis + MILLIS / 2, MILLIS) : millis);
    }

    static Reply persist(Call call) {
        byte[] row = call.batch().writeHead(call.db(), call.arg(1));
        if (row == null || MetaRow.expireAtMillis(row) == MetaRow.NO_EXPIRY) {
            return Reply.ZERO;
        }
        call.batch().set(call.db(), call.arg(1), MetaRow.withExpiry(row, MetaRow.NO_EXPIRY));
        call.notify(Event.GENERIC, "persist", call.arg(1));
        call.changed();
        return Reply.ONE;
    }
}
