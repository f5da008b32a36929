package io.cairn.server.command;

import io.cairn.engine.types.ElementToucher;

/**
 * The arguments of a command that are elements it looks up in the set, hash or sorted set at its only key: every
 * {@code step}-th argument from {@code first} to {@code last}.
 *
 * <p>This is only a hint to touch the rows of these elements before the command runs. It may therefore include too
 * many arguments, such as options that precede the elements.
 *
 * <p><i>Immutable.</i>
 */
public record ElementSpec(int first, int last, int step) {
    /** Elements of one command beyond this number are not touched. */
    private static final int MAX_TOUCHED = 64;

    /** The single argument at {@code index}. */
    public static ElementSpec at(int index) {
        return new ElementSpec(index, index, 1);
    }

    /** All arguments from {@code index} on. */
    public static ElementSpec from(int index) {
        return every(1, index);
    }

    /** Every {@code step}-th argument from {@code index} on. */
    public static ElementSpec every(int step, int index) {
        return new ElementSpec(index, Integer.MAX_VALUE, step);
    }

    /** Adds the elements of a command, whose key is the argument at {@code key}, to those that are touched. */
    public void touch(byte[][] args, int key, ElementToucher into) {
        long end = Math.min(last, first + (long) MAX_TOUCHED * step);
        for (int at = first; at < args.length && at <= end; at += step) {
            into.add(args[key], args[at]);
        }
    }
}
