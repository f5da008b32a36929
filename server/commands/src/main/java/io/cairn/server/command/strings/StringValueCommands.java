package io.cairn.server.command.strings;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.string.Strings;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Expiry;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Parts;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.List;

/**
 * Commands that set and get whole values.
 *
 * <p><i>Immutable.</i>
 */
final class StringValueCommands {
    private static final byte[] SET = ascii("SET");
    private static final byte[] PXAT = ascii("PXAT");
    private static final byte[] KEEPTTL = ascii("KEEPTTL");
    private static final byte[] DEL = ascii("DEL");
    private static final byte[] PEXPIREAT = ascii("PEXPIREAT");
    private static final byte[] PERSIST = ascii("PERSIST");

    private StringValueCommands() {}

    static Reply set(Call call) {
        if (call.count() == 3) {
            overwrite(call, call.arg(1), call.arg(2), MetaRow.NO_EXPIRY);
            call.notify(Event.STRING, "set", call.arg(1));
            call.changed();
            return Reply.OK;
        }
        SetOptions options = SetOptions.ofSet(call);
        long dueMillis = options.dueMillis(call, "set");
        byte[] key = call.arg(1);
        if (SetOptions.isUnconditional(call.args())) {
            return setExpiring(call, call.arg(2), dueMillis);
        }
        Comparison comparison = options.comparison();
        byte[] before = options.get()
                ? call.source(key)
                : comparison == null
                        ? call.batch().writeHead(call.db(), key)
                        : call.batch().write(call.db(), key);
        if (options.get() || comparison != null) {
            Call.require(before, ValueType.STRING);
        }
        Reply reply = options.get() ? StringCalls.reply(call, before) : Reply.OK;
        // A replicated SET XX found a key on the primary. In Redis before 7.0 that may be an empty hash, which no
        // replica has.
        boolean isMissing = before == null && !call.batch().mode().isStreaming();
        boolean isRefused = comparison != null && !comparison.isMet(call, before, call.arg(options.compared()));
        if (isRefused || (options.nx() && before != null) || (options.xx() && isMissing)) {
            return options.get() ? reply : Reply.NULL;
        }
        if (options.keepTtl() && before != null) {
            dueMillis = MetaRow.expireAtMillis(before);
        }
        store(call, key, call.arg(2), dueMillis);
        call.notify(Event.STRING, "set", key);
        if (options.unit() != Expiry.Unit.NONE) {
            call.notify(Event.GENERIC, "expire", key);
            call.propagate(SET, key, call.arg(2), PXAT, Numbers.bytes(dueMillis));
        } else if (comparison != null) {
            call.propagate(
                    options.keepTtl()
                            ? new byte[][] {SET, key, call.arg(2), KEEPTTL}
                            : new byte[][] {SET, key, call.arg(2)});
        } else if (options.get()) {
            call.propagate(withoutGet(call));
        } else {
            call.changed();
        }
        return reply;
    }

    private static void store(Call call, byte[] key, byte[] value, long dueMillis) {
        call.notifyOverwriting(key, ValueType.STRING);
        Strings.set(call.batch(), call.db(), key, value, dueMillis);
    }

    /** Like {@link #store}, for the commands that declare that they only overwrite their key. */
    private static void overwrite(Call call, byte[] key, byte[] value, long dueMillis) {
        call.notifyOverwriting(key, ValueType.STRING);
        Strings.overwrite(call.batch(), call.db(), key, value, dueMillis);
    }

    /** SET is logged without GET, because a replica does not need the old value. */
    private static byte[][] withoutGet(Call call) {
        List<byte[]> args = new ArrayList<>(List.of(call.args()).subList(0, 3));
        for (int at = 3; at < call.count(); at++) {
            if (!call.is(at, "get")) {
                args.add(call.arg(at));
            }
        }
        return args.toArray(new byte[0][]);
    }

    static Reply setnx(Call call) {
        if (call.batch().writeHead(call.db(), call.arg(1)) != null) {
            return Reply.ZERO;
        }
        store(call, call.arg(1), call.arg(2), MetaRow.NO_EXPIRY);
        call.notify(Event.STRING, "set", call.arg(1));
        call.changed();
        return Reply.ONE;
    }

    static Reply setex(Call call) {
        return setExpiring(call, call.arg(3), Expiry.Unit.EX.dueMillis(call, 2, "setex"));
    }

    static Reply psetex(Call call) {
        return setExpiring(call, call.arg(3), Expiry.Unit.PX.dueMillis(call, 2, "psetex"));
    }

    private static Reply setExpiring(Call call, byte[] value, long dueMillis) {
        overwrite(call, call.arg(1), value, dueMillis);
        call.notify(Event.STRING, "set", call.arg(1));
        call.notify(Event.GENERIC, "expire", call.arg(1));
        call.propagate(SET, call.arg(1), value, PXAT, Numbers.bytes(dueMillis));
        return Reply.OK;
    }

    static Reply get(Call call) {
        return StringCalls.reply(call, call.read(1, ValueType.STRING));
    }

    static Reply getset(Call call) {
        Reply before = StringCalls.reply(call, call.source(1, ValueType.STRING));
        store(call, call.arg(1), call.arg(2), MetaRow.NO_EXPIRY);
        call.notify(Event.STRING, "set", call.arg(1));
        call.propagate(SET, call.arg(1), call.arg(2));
        return before;
    }

    static Reply getdel(Call call) {
        byte[] row = call.source(1, ValueType.STRING);
        if (row == null) {
            return Reply.NULL;
        }
        Reply reply = StringCalls.reply(call, row);
        call.batch().set(call.db(), call.arg(1), null);
        call.notifyDeleted(call.arg(1));
        call.propagate(DEL, call.arg(1));
        return reply;
    }

    static Reply getex(Call call) {
        SetOptions options = SetOptions.ofGetex(call);
        byte[] key = call.arg(1);
        byte[] row = call.source(1, ValueType.STRING);
        if (row == null) {
            return Reply.NULL;
        }
        long dueMillis = options.dueMillis(call, "getex");
        Reply reply = StringCalls.reply(call, row);
        if (options.unit().isAbsolute() && call.batch().mode().expiresImmediately(dueMillis)) {
            call.batch().set(call.db(), key, null);
            call.notifyDeleted(key);
            call.propagate(call.batch().settings().expireCommand(), key);
        } else if (options.unit() != Expiry.Unit.NONE) {
            call.batch().set(call.db(), key, MetaRow.withExpiry(row, dueMillis));
            call.notify(Event.GENERIC, "expire", key);
            call.propagate(PEXPIREAT, key, Numbers.bytes(dueMillis));
        } else if (options.persist() && MetaRow.expireAtMillis(row) != MetaRow.NO_EXPIRY) {
            call.batch().set(call.db(), key, MetaRow.withExpiry(row, MetaRow.NO_EXPIRY));
            call.notify(Event.GENERIC, "persist", key);
            call.propagate(PERSIST, key);
        }
        return reply;
    }

    static Reply mget(Call call) {
        Parts values = call.parts(call.count() - 1);
        for (int at = 1; at < call.count(); at++) {
            byte[] row = call.batch().read(call.db(), call.arg(at));
            boolean string = row != null && MetaRow.type(row) == ValueType.STRING;
            values.add(string ? StringCalls.reply(call, row) : Reply.NULL);
        }
        return Reply.array(values.list());
    }

    static Reply mset(Call call) {
        requirePairs(call, "mset");
        setAll(call);
        return Reply.OK;
    }

    static Reply msetnx(Call call) {
        requirePairs(call, "msetnx");
        for (int at = 1; at < call.count(); at += 2) {
            if (call.batch().writeHead(call.db(), call.arg(at)) != null) {
                return Reply.ZERO;
            }
        }
        setAll(call);
        return Reply.ONE;
    }

    /** MSETEX numkeys key value ... [NX | XX] [EX time | PX time | EXAT time | PXAT time | KEEPTTL]. */
    static Reply msetex(Call call) {
        long keys = Numbers.parseLongOr(call.arg(1), 0);
        if (keys < 1 || keys > Integer.MAX_VALUE) {
            throw new CommandException("ERR invalid numkeys value");
        }
        if (keys * 2 > call.count() - 2) {
            throw new CommandException("ERR wrong number of key-value pairs");
        }
        int end = 2 + 2 * (int) keys;
        SetOptions options = SetOptions.parse(call, end, true);
        if (options.get() || options.comparison() != null) {
            throw CommandException.syntax();
        }
        long dueMillis = options.dueMillis(call, "msetex");
        long[] dueOfKey = new long[(int) keys];
        int existing = 0;
        for (int at = 2; at < end; at += 2) {
            byte[] row = call.batch().writeHead(call.db(), call.arg(at));
            existing += row == null ? 0 : 1;
            dueOfKey[at / 2 - 1] = options.keepTtl() && row != null ? MetaRow.expireAtMillis(row) : dueMillis;
        }
        if ((options.nx() && existing > 0) || (options.xx() && existing < keys)) {
            return Reply.ZERO;
        }
        for (int at = 2; at < end; at += 2) {
            byte[] key = call.arg(at);
            long due = dueOfKey[at / 2 - 1];
            store(call, key, call.arg(at + 1), due);
            if (options.unit() != Expiry.Unit.NONE) {
                call.notify(Event.GENERIC, "expire", key);
            }
            call.notify(Event.STRING, "set", key);
            if (due == MetaRow.NO_EXPIRY) {
                call.propagate(SET, key, call.arg(at + 1));
            } else {
                call.propagate(SET, key, call.arg(at + 1), PXAT, Numbers.bytes(due));
            }
        }
        return Reply.ONE;
    }

    /** DELEX key [IFEQ value | IFNE value | IFDEQ digest | IFDNE digest]. */
    static Reply delex(Call call) {
        if (call.count() == 3 || call.count() > 4) {
            throw CommandException.arity("delex");
        }
        byte[] row = call.batch().write(call.db(), call.arg(1));
        if (row == null) {
            return Reply.ZERO;
        }
        if (call.count() == 4) {
            if (MetaRow.type(row) != ValueType.STRING) {
                throw new CommandException("ERR Key should be of string type if conditions are specified");
            }
            Comparison comparison = Comparison.of(call.arg(2));
            if (comparison == null) {
                throw new CommandException("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
            }
            if (!comparison.isMet(call, row, call.arg(3))) {
                return Reply.ZERO;
            }
        }
        return delete(call);
    }

    /** DELIFEQ key value, a Valkey command. */
    static Reply delifeq(Call call) {
        byte[] row = call.source(1, ValueType.STRING);
        return row != null && Comparison.IFEQ.isMet(call, row, call.arg(2)) ? delete(call) : Reply.ZERO;
    }

    private static Reply delete(Call call) {
        call.batch().set(call.db(), call.arg(1), null);
        call.notifyDeleted(call.arg(1));
        call.propagate(DEL, call.arg(1));
        return Reply.ONE;
    }

    static Reply digest(Call call) {
        byte[] row = call.read(1, ValueType.STRING);
        return row == null ? Reply.NULL : Reply.bulk(ascii(Comparison.digest(Strings.value(call.batch(), row))));
    }

    private static void requirePairs(Call call, String command) {
        if (call.count() % 2 == 0) {
            throw CommandException.arity(command);
        }
    }

    private static void setAll(Call call) {
        for (int at = 1; at < call.count(); at += 2) {
            store(call, call.arg(at), call.arg(at + 1), MetaRow.NO_EXPIRY);
            call.notify(Event.STRING, "set", call.arg(at));
        }
        call.changed(call.count() / 2);
    }
}
