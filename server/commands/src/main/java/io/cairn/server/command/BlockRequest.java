package io.cairn.server.command;

import io.cairn.engine.entry.ValueType;
import java.util.Arrays;
import java.util.List;

/**
 * The condition that a blocked command waits for: one of its keys holds a value of the given type.
 *
 * <p>The batch that makes a key ready runs the command again, over all its keys. The client stays blocked if the
 * command blocks again.
 *
 * <p><i>Immutable.</i>
 *
 * @param millis the timeout, 0 for none
 * @param noticesLoss whether the command also runs again when one of the keys is deleted or changes its type
 * @param args the command to run again
 */
public record BlockRequest(ValueType type, List<byte[]> keys, long millis, boolean noticesLoss, byte[][] args) {
    /** Blocks the call until one of the keys has that type. */
    public static BlockRequest of(Call call, ValueType type, List<byte[]> keys, long millis) {
        return new BlockRequest(type, keys, millis, false, call.args());
    }

    /** Pops from a key that exists. */
    @FunctionalInterface
    public interface Pop {
        /** Pops from the value with that meta row, and returns the reply. */
        Reply from(byte[] key, byte[] row);
    }

    /**
     * Pops from the first key that exists, or blocks if none does. The keys are all arguments but the last, which is
     * the timeout.
     */
    public static Reply popFirst(Call call, ValueType type, long millis, Pop pop) {
        int last = call.count() - 1;
        for (int index = 1; index < last; index++) {
            byte[] row = call.write(index, type);
            if (row != null) {
                return pop.from(call.arg(index), row);
            }
        }
        return call.await(of(call, type, Arrays.asList(call.args()).subList(1, last), millis), Reply.NULL_ARRAY);
    }
}
