package io.cairn.server.command.hashes;

import static io.cairn.server.command.Flag.FAST;
import static io.cairn.server.command.Flag.READONLY;
import static io.cairn.server.command.Flag.WRITE;
import static io.cairn.server.command.KeySpec.Access.ACCESS;
import static io.cairn.server.command.KeySpec.Access.RO;
import static io.cairn.server.command.KeySpec.Access.RW;
import static io.cairn.server.command.KeySpec.Access.UPDATE;
import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.hash.HashEdit;
import io.cairn.engine.types.hash.Hashes;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Expiry;
import io.cairn.server.command.Handler;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.List;

/**
 * The hash field expiration commands of Redis 7.4.
 *
 * <p>They are logged as HPEXPIREAT with an absolute time and the affected fields, or as HDEL if the time has passed.
 * HPERSIST is logged with the affected fields too.
 *
 * <p><i>Immutable.</i>
 */
final class FieldExpiry {
    private static final byte[] HPEXPIREAT = ascii("HPEXPIREAT");
    private static final byte[] HPERSIST = ascii("HPERSIST");
    private static final byte[] HDEL = ascii("HDEL");
    private static final byte[] FIELDS = ascii("FIELDS");

    /**
     * The maximum expiration time that a client may set, in Unix milliseconds. Redis stores it in 46 bits. Restored
     * values may have later times.
     */
    private static final long MAX_MILLIS = (1L << 46) - 1;

    private static final long MILLIS = 1000;
    private static final Reply NO_FIELD = Reply.integer(-2);
    private static final Reply NO_EXPIRY = Reply.integer(-1);
    private static final Reply NOT_MET = Reply.ZERO;
    private static final Reply SET = Reply.ONE;
    private static final Reply DELETED = Reply.integer(2);

    private FieldExpiry() {}

    static List<Command> commands() {
        return List.of(
                change("hexpire", -6, call -> expire(call, true, false, "hexpire"))
                        .logs("HPEXPIREAT key unix-time-milliseconds FIELDS n field ...", "HDEL key field ...")
                        .build(),
                change("hpexpire", -6, call -> expire(call, false, false, "hpexpire"))
                        .logs("HPEXPIREAT key unix-time-milliseconds FIELDS n field ...", "HDEL key field ...")
                        .build(),
                change("hexpireat", -6, call -> expire(call, true, true, "hexpireat"))
                        .logs("HPEXPIREAT key unix-time-milliseconds FIELDS n field ...", "HDEL key field ...")
                        .build(),
                change("hpexpireat", -6, call -> expire(call, false, true, "hpexpireat"))
                        .logs("HPEXPIREAT key unix-time-milliseconds FIELDS n field ...", "HDEL key field ...")
                        .build(),
                change("hpersist", -5, FieldExpiry::persist)
                        .logs("HPERSIST key FIELDS n field ...")
                        .build(),
                lookup("httl", call -> left(call, true, false)).build(),
                lookup("hpttl", call -> left(call, false, false)).build(),
                lookup("hexpiretime", call -> left(call, true, true)).build(),
                lookup("hpexpiretime", call -> left(call, false, true)).build());
    }

    private static Command.Builder change(String name, int arity, Handler handler) {
        return Command.of(name, arity, handler)
                .flags(WRITE, FAST)
                .keys(KeySpec.one(1, RW, UPDATE))
                .group("hash");
    }

    private static Command.Builder lookup(String name, Handler handler) {
        return Command.of(name, -5, handler)
                .flags(READONLY, FAST)
                .keys(KeySpec.one(1, RO, ACCESS))
                .group("hash");
    }

    // ---- arguments

    /** The condition for setting an expiration time. */
    private enum Condition {
        NONE(""),
        NX("nx"),
        XX("xx"),
        GT("gt"),
        LT("lt");

        private final String word;

        Condition(String word) {
            this.word = word;
        }

        static Condition of(Call call, int index) {
            for (Condition condition : values()) {
                if (condition != NONE && call.is(index, condition.word)) {
                    return condition;
                }
            }
            return NONE;
        }

        boolean isMet(long beforeMillis, long dueMillis) {
            boolean never = beforeMillis == HashEdit.NEVER;
            return switch (this) {
                case NONE -> true;
                case NX -> never;
                case XX -> !never;
                case GT -> !never && dueMillis > beforeMillis;
                case LT -> never || dueMillis < beforeMillis;
            };
        }
    }

    /** The arguments after the time, in any order: a condition and {@code FIELDS count field ...}. */
    private record Targets(Condition condition, List<byte[]> fields) {
        static Targets parse(Call call) {
            Condition condition = Condition.NONE;
            List<byte[]> fields = List.of();
            int at = 3;
            while (at < call.count()) {
                Condition next = Condition.of(call, at);
                if (next != Condition.NONE) {
                    if (condition != Condition.NONE && condition != next) {
                        throw new CommandException("ERR Multiple condition flags specified");
                    }
                    condition = next;
                    at++;
                } else if (call.is(at, "fields")) {
                    if (!fields.isEmpty()) {
                        throw new CommandException("ERR FIELDS keyword specified multiple times");
                    }
                    if (call.count() - at < 3) {
                        throw new CommandException("ERR FIELDS requires at least numfields and one field argument");
                    }
                    long count = Numbers.parseLongOr(call.arg(at + 1), 0);
                    if (count < 1) {
                        throw new CommandException("ERR Parameter `numFields` should be greater than 0");
                    }
                    if (count > call.count() - at - 2) {
                        throw new CommandException("ERR wrong number of arguments");
                    }
                    int from = at + 2;
                    at = from + (int) count;
                    fields = List.of(call.args()).subList(from, at);
                } else {
                    throw new CommandException("ERR unknown argument: " + call.text(at));
                }
            }
            if (fields.isEmpty()) {
                throw new CommandException("ERR missing FIELDS argument");
            }
            return new Targets(condition, fields);
        }
    }

    /** Parses {@code FIELDS count field ...}, which must start at {@code index} and extend to the last argument. */
    private static List<byte[]> fields(Call call, int index, String badCount) {
        if (index >= call.count() || !call.is(index, "fields")) {
            throw new CommandException("ERR Mandatory argument FIELDS is missing or not at the right position");
        }
        long count = index + 1 < call.count() ? Numbers.parseLongOr(call.arg(index + 1), 0) : 0;
        if (count < 1) {
            throw new CommandException(badCount);
        }
        if (count != call.count() - index - 2) {
            throw new CommandException("ERR The `numfields` parameter must match the number of arguments");
        }
        return List.of(call.args()).subList(index + 2, call.count());
    }

    /** Parses the fields of a command that has no other arguments after the key. */
    static List<byte[]> fields(Call call) {
        return fields(call, 2, "ERR Number of fields must be a positive integer");
    }

    /** Parses an expiration time into Unix milliseconds. */
    static long dueMillis(Call call, int index, boolean seconds, boolean absolute, String command) {
        long time = call.integer(index);
        if (time < 0) {
            throw new CommandException("ERR invalid expire time, must be >= 0");
        }
        long maxMillis = call.batch().mode().isStreaming() ? Long.MAX_VALUE : MAX_MILLIS;
        if (seconds && time > maxMillis / MILLIS) {
            throw Expiry.invalid(command);
        }
        long millis = seconds ? time * MILLIS : time;
        long from = absolute ? 0 : call.batch().nowMillis();
        if (millis > maxMillis - from) {
            throw Expiry.invalid(command);
        }
        return millis + from;
    }

    // ---- commands

    private static Reply expire(Call call, boolean seconds, boolean absolute, String command) {
        byte[] row = call.write(1, ValueType.HASH);
        long dueMillis = dueMillis(call, 2, seconds, absolute, command);
        Targets targets = Targets.parse(call);
        List<Reply> replies = new ArrayList<>(targets.fields().size());
        HashEdit hash = Hashes.edit(call.batch(), call.db(), call.arg(1), row);
        List<byte[]> set = new ArrayList<>();
        List<byte[]> deleted = new ArrayList<>();
        boolean passed = call.batch().mode().expiresImmediately(dueMillis);
        for (byte[] field : targets.fields()) {
            Reply reply = isVisible(call, hash, field)
                    ? expire(hash, field, targets.condition(), dueMillis, passed)
                    : NO_FIELD;
            replies.add(reply);
            if (reply == SET) {
                set.add(field);
            } else if (reply == DELETED) {
                deleted.add(field);
            }
        }
        hash.store();
        if (!deleted.isEmpty()) {
            call.propagate(effect(List.of(HDEL, call.arg(1)), deleted));
        }
        if (!set.isEmpty()) {
            propagate(call, dueMillis, set);
        }
        notifyChanges(call, hash, !set.isEmpty(), !deleted.isEmpty());
        return Reply.array(replies);
    }

    private static void notifyChanges(Call call, HashEdit hash, boolean set, boolean deleted) {
        if (deleted) {
            call.notify(Event.HASH, "hdel", call.arg(1));
            if (hash.count() == 0) {
                call.notify(Event.GENERIC, "del", call.arg(1));
            }
        } else if (set) {
            call.notify(Event.HASH, "hexpire", call.arg(1));
        }
    }

    private static Reply expire(HashEdit hash, byte[] field, Condition condition, long dueMillis, boolean passed) {
        if (!condition.isMet(hash.expiry(field), dueMillis)) {
            return NOT_MET;
        }
        if (passed) {
            hash.remove(field);
            return DELETED;
        }
        hash.expiry(field, dueMillis);
        return SET;
    }

    /** Whether the hash has the field, and it has not expired. */
    static boolean isVisible(Call call, HashEdit hash, byte[] field) {
        if (!hash.contains(field)) {
            return false;
        }
        long dueMillis = hash.expiry(field);
        return dueMillis == HashEdit.NEVER || dueMillis > call.batch().mode().expiryClockMillis();
    }

    /** Logs an absolute expiration time for the fields. */
    static void propagate(Call call, long dueMillis, List<byte[]> fields) {
        List<byte[]> prefix =
                List.of(HPEXPIREAT, call.arg(1), Numbers.bytes(dueMillis), FIELDS, Numbers.bytes(fields.size()));
        call.propagate(effect(prefix, fields));
    }

    /** Logs only the fields that have lost their expiration time, because a replay would also find expired ones. */
    static void propagatePersist(Call call, List<byte[]> fields) {
        call.propagate(effect(List.of(HPERSIST, call.arg(1), FIELDS, Numbers.bytes(fields.size())), fields));
    }

    private static byte[][] effect(List<byte[]> prefix, List<byte[]> fields) {
        List<byte[]> effect = new ArrayList<>(prefix);
        effect.addAll(fields);
        return effect.toArray(new byte[0][]);
    }

    private static Reply persist(Call call) {
        byte[] row = call.write(1, ValueType.HASH);
        List<byte[]> fields = fields(call);
        HashEdit hash = Hashes.edit(call.batch(), call.db(), call.arg(1), row);
        List<Reply> replies = new ArrayList<>(fields.size());
        List<byte[]> persisted = new ArrayList<>();
        for (byte[] field : fields) {
            if (!isVisible(call, hash, field)) {
                replies.add(NO_FIELD);
            } else if (hash.expiry(field) == HashEdit.NEVER) {
                replies.add(NO_EXPIRY);
            } else {
                hash.expiry(field, HashEdit.NEVER);
                replies.add(SET);
                persisted.add(field);
            }
        }
        if (!persisted.isEmpty()) {
            hash.store();
            call.notify(Event.HASH, "hpersist", call.arg(1));
            propagatePersist(call, persisted);
        }
        return Reply.array(replies);
    }

    private static Reply left(Call call, boolean seconds, boolean absolute) {
        byte[] row = call.read(1, ValueType.HASH);
        List<byte[]> fields = fields(call);
        List<Reply> replies = new ArrayList<>(fields.size());
        long from = absolute ? 0 : call.batch().nowMillis();
        for (byte[] field : fields) {
            if (row == null || Hashes.valueBytes(call.batch(), row, field) < 0) {
                replies.add(NO_FIELD);
                continue;
            }
            long dueMillis = Hashes.expiry(call.batch(), row, field);
            if (dueMillis == HashEdit.NEVER) {
                replies.add(NO_EXPIRY);
            } else {
                long millis = Math.max(0, dueMillis - from); // an import source also sees expired fields
                replies.add(Reply.integer(seconds ? (millis + MILLIS - 1) / MILLIS : millis));
            }
        }
        return Reply.array(replies);
    }
}
