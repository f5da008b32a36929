package io.cairn.server.command.strings;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.string.Strings;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Expiry;
import io.cairn.server.command.LongDouble;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import java.math.BigInteger;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * INCREX, which increments a number within bounds and can change its expiry. It is logged as SET or DEL.
 *
 * <p>A result outside the bounds leaves the key unchanged, unless SATURATE replaces it with the nearer bound. The
 * default bounds are the limits of the number type.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class BoundedIncrement {
    private static final byte[] ONE = {'1'};

    private final Call call;
    private byte @Nullable [] increment;
    private boolean isFloat;
    private byte @Nullable [] lower;
    private byte @Nullable [] upper;
    private boolean saturates;
    private Expiry.Unit unit = Expiry.Unit.NONE;
    private int timeAt;
    private boolean persists;
    private boolean onlyWithoutTtl;

    private BoundedIncrement(Call call) {
        this.call = call;
        for (int at = 2; at < call.count(); at++) {
            boolean more = at + 1 < call.count();
            boolean keepsTtl = unit == Expiry.Unit.NONE && !persists;
            if ((call.is(at, "byint") || call.is(at, "byfloat")) && more && increment == null) {
                isFloat = call.is(at, "byfloat");
                increment = checkedIncrement(call.arg(++at));
            } else if (call.is(at, "lbound") && more && lower == null) {
                lower = call.arg(++at);
            } else if (call.is(at, "ubound") && more && upper == null) {
                upper = call.arg(++at);
            } else if (call.is(at, "saturate") && !saturates) {
                saturates = true;
            } else if (call.is(at, "enx") && !onlyWithoutTtl && !persists) {
                onlyWithoutTtl = true;
            } else if (call.is(at, "persist") && keepsTtl && !onlyWithoutTtl) {
                persists = true;
            } else if (Expiry.Unit.of(call, at) != Expiry.Unit.NONE && more && keepsTtl) {
                unit = Expiry.Unit.of(call, at);
                timeAt = ++at;
            } else {
                throw CommandException.syntax();
            }
        }
    }

    static Reply increx(Call call) {
        BoundedIncrement command = new BoundedIncrement(call);
        return command.isFloat ? command.byFloat() : command.byInteger();
    }

    private byte[] checkedIncrement(byte[] text) {
        if (!isFloat) {
            integer(text, "Increment");
        } else if (LongDouble.isInfinite(text)) {
            throw new CommandException("ERR BYFLOAT increment cannot be Infinity");
        } else {
            decimal(text, "Increment");
        }
        return text;
    }

    private static BigInteger integer(byte[] text, String what) {
        try {
            return BigInteger.valueOf(Numbers.parseLong(text));
        } catch (CommandException e) {
            throw new CommandException("ERR " + what + " is not an integer or out of range");
        }
    }

    private static LongDouble decimal(byte[] text, String what) {
        return LongDouble.of(text, "ERR " + what + " is not a valid float");
    }

    private Reply byInteger() {
        BigInteger min = lower == null ? BigInteger.valueOf(Long.MIN_VALUE) : integer(lower, "LBOUND");
        BigInteger max = upper == null ? BigInteger.valueOf(Long.MAX_VALUE) : integer(upper, "UBOUND");
        long dueMillis = checkedOptions(min.compareTo(max));
        byte[] row = call.write(1, ValueType.STRING);
        BigInteger before = integer(Increments.number(row), "value");
        BigInteger after = bounded(
                before.add(integer(increment == null ? ONE : increment, "Increment")), min, max, BigInteger::compareTo);
        if (after == null) {
            return Reply.array(List.of(Reply.integer(before.longValue()), Reply.ZERO));
        }
        BigInteger applied = after.subtract(before);
        if (applied.bitLength() >= Long.SIZE) {
            throw new CommandException("ERR applied increment would overflow");
        }
        store(row, Numbers.bytes(after.longValue()), Encoding.INT, dueMillis);
        return Reply.array(List.of(Reply.integer(after.longValue()), Reply.integer(applied.longValue())));
    }

    private Reply byFloat() {
        LongDouble min = lower == null ? LongDouble.MAX.negated() : decimal(lower, "LBOUND");
        LongDouble max = upper == null ? LongDouble.MAX : decimal(upper, "UBOUND");
        long dueMillis = checkedOptions(LongDouble.compare(min, max));
        byte[] row = call.write(1, ValueType.STRING);
        LongDouble before = decimal(Increments.number(row), "value");
        if (before.isTooLarge()) {
            throw new CommandException("ERR value cannot be Infinity");
        }
        LongDouble after = bounded(
                before.plus(decimal(increment == null ? ONE : increment, "Increment")), min, max, LongDouble::compare);
        if (after == null) {
            return Reply.array(List.of(new Reply.Decimal(before.format()), new Reply.Decimal(new byte[] {'0'})));
        }
        LongDouble applied = after.plus(before.negated());
        if (after.isTooLarge() || applied.isTooLarge()) {
            throw new CommandException("ERR applied increment would be Infinity");
        }
        byte[] text = after.format();
        store(row, text, Increments.encodingOfFloat(text), dueMillis);
        return Reply.array(List.of(new Reply.Decimal(text), new Reply.Decimal(applied.format())));
    }

    /** Checks the bounds and the expiry options, and returns the expiry time if one is given. */
    private long checkedOptions(int minToMax) {
        if (minToMax > 0) {
            throw new CommandException("ERR LBOUND can't be greater than UBOUND");
        }
        if (onlyWithoutTtl && unit == Expiry.Unit.NONE) {
            throw new CommandException("ERR ENX flag requires an expiration");
        }
        return unit == Expiry.Unit.NONE ? MetaRow.NO_EXPIRY : unit.dueMillis(call, timeAt, "increx");
    }

    /** Returns the new value, or null if the bounds prevent the change. */
    private <T> @Nullable T bounded(T sum, T min, T max, Comparator<T> order) {
        T bound = order.compare(sum, min) < 0 ? min : order.compare(sum, max) > 0 ? max : null;
        return bound == null ? sum : saturates ? bound : null;
    }

    private void store(byte @Nullable [] row, byte[] number, Encoding encoding, long dueMillis) {
        byte[] key = call.arg(1);
        long before = row == null ? MetaRow.NO_EXPIRY : MetaRow.expireAtMillis(row);
        boolean expires = dueMillis != MetaRow.NO_EXPIRY && (!onlyWithoutTtl || before == MetaRow.NO_EXPIRY);
        if (expires && call.batch().mode().expiresImmediately(dueMillis)) {
            if (row != null) {
                call.batch().set(call.db(), key, null);
                call.notifyDeleted(key);
                call.propagate(ascii("DEL"), key);
            }
            return;
        }
        long after = expires ? dueMillis : persists ? MetaRow.NO_EXPIRY : before;
        Strings.set(call.batch(), call.db(), key, number, encoding, after);
        call.notify(Event.STRING, isFloat ? "incrbyfloat" : "incrby", key);
        if (expires) {
            call.notify(Event.GENERIC, "expire", key);
            call.propagate(ascii("SET"), key, number, ascii("PXAT"), Numbers.bytes(dueMillis));
        } else if (persists) {
            if (before != MetaRow.NO_EXPIRY) {
                call.notify(Event.GENERIC, "persist", key);
            }
            call.propagate(ascii("SET"), key, number);
        } else {
            call.propagate(ascii("SET"), key, number, ascii("KEEPTTL"));
        }
    }
}
