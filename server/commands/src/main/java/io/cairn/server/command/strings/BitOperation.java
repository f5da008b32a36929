package io.cairn.server.command.strings;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.string.Strings;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Reply;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * BITOP: combines values bit by bit, padding shorter ones with zeros. Large values are processed in chunks.
 *
 * <p><i>Immutable.</i>
 */
enum BitOperation {
    AND,
    OR,
    XOR,
    NOT,
    /** Bits set in the first value and in no other. */
    DIFF,
    /** Bits set in any other value but not in the first. */
    DIFF1,
    /** Bits set in the first value and in any other. */
    ANDOR,
    /** Bits set in exactly one value. */
    ONE;

    private static final int FIRST_SOURCE = 3;
    private static final int LOGGED_BYTES = 1 << 20;
    private static final byte[] SET = "SET".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] APPEND = "APPEND".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] DEL = "DEL".getBytes(StandardCharsets.US_ASCII);

    private final String word = name().toLowerCase(Locale.ROOT);

    /** Whether the first value is combined with the OR of all others. */
    private boolean joinsOthersFirst() {
        return this == DIFF1 || this == ANDOR;
    }

    static Reply bitop(Call call) {
        BitOperation operation = operation(call);
        if (operation == NOT && call.count() != FIRST_SOURCE + 1) {
            throw new CommandException("ERR BITOP NOT must be called with a single source key.");
        }
        if ((operation == DIFF || operation.joinsOthersFirst()) && call.count() == FIRST_SOURCE + 1) {
            throw new CommandException("ERR BITOP " + operation + " must be called with at least two source keys.");
        }
        List<byte @Nullable []> rows = new ArrayList<>();
        long length = 0;
        for (int at = FIRST_SOURCE; at < call.count(); at++) {
            byte[] row = call.read(at, ValueType.STRING);
            rows.add(call.keep(row));
            length = Math.max(length, row == null ? 0 : Strings.length(row));
        }
        byte[] destination = call.arg(2);
        if (length > 0) {
            call.notifyOverwriting(destination, ValueType.STRING);
            Strings.compose(
                    call.batch(),
                    call.db(),
                    destination,
                    length,
                    (from, partLength) -> operation.part(call, rows, from, partLength));
            call.notify(Event.STRING, "set", destination);
            operation.log(call, destination, length);
        } else if (call.batch().write(call.db(), destination) != null) {
            call.batch().set(call.db(), destination, null);
            call.notifyDeleted(destination);
            operation.log(call, destination, 0);
        }
        return Reply.integer(length);
    }

    /** Logs the resulting value for the operations that older replicas do not support. */
    private void log(Call call, byte[] destination, long length) {
        if (compareTo(NOT) <= 0 || call.batch().mode().isStreaming()) {
            call.changed();
            return;
        }
        if (length == 0) {
            call.propagate(DEL, destination);
        }
        byte[] row = call.batch().write(call.db(), destination);
        for (long from = 0; from < length; from += LOGGED_BYTES) {
            byte[] part = Bits.read(call, row, from, (int) Math.min(LOGGED_BYTES, length - from));
            call.propagate(from == 0 ? SET : APPEND, destination, part);
        }
    }

    private static BitOperation operation(Call call) {
        for (BitOperation operation : values()) {
            if (call.is(1, operation.word)) {
                return operation;
            }
        }
        throw CommandException.syntax();
    }

    private byte[] part(Call call, List<byte @Nullable []> rows, long from, int length) {
        byte[] part = Bits.read(call, rows.get(0), from, length);
        if (this == NOT) {
            combineInto(part, part);
        }
        List<byte @Nullable []> others = rows.subList(1, rows.size());
        if (this == ONE) {
            return bitsOfOne(call, part, others, from);
        }
        if (joinsOthersFirst()) {
            byte[] joined = new byte[length];
            for (byte[] row : others) {
                OR.combineInto(joined, Bits.read(call, row, from, length));
            }
            combineInto(part, joined);
            return part;
        }
        for (byte[] row : others) {
            combineInto(part, Bits.read(call, row, from, length));
        }
        return part;
    }

    private static byte[] bitsOfOne(Call call, byte[] first, List<byte @Nullable []> others, long from) {
        byte[] several = new byte[first.length];
        for (byte[] row : others) {
            byte[] next = Bits.read(call, row, from, first.length);
            for (int i = 0; i < first.length; i++) {
                several[i] |= (byte) (first[i] & next[i]);
                first[i] |= next[i];
            }
        }
        DIFF.combineInto(first, several);
        return first;
    }

    /** Each operator has its own loop, which the compiler can vectorize. */
    void combineInto(byte[] part, byte[] other) {
        switch (this) {
            case AND, ANDOR -> {
                for (int i = 0; i < part.length; i++) {
                    part[i] &= other[i];
                }
            }
            case OR -> {
                for (int i = 0; i < part.length; i++) {
                    part[i] |= other[i];
                }
            }
            case XOR -> {
                for (int i = 0; i < part.length; i++) {
                    part[i] ^= other[i];
                }
            }
            case NOT -> {
                for (int i = 0; i < part.length; i++) {
                    part[i] = (byte) ~part[i];
                }
            }
            case DIFF -> {
                for (int i = 0; i < part.length; i++) {
                    part[i] &= (byte) ~other[i];
                }
            }
            case DIFF1 -> {
                for (int i = 0; i < part.length; i++) {
                    part[i] = (byte) (~part[i] & other[i]);
                }
            }
            case ONE -> throw new IllegalStateException("ONE cannot be computed pairwise");
        }
    }
}
