package io.cairn.engine.replay;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a command or transaction from the WAL or a replication stream cannot be executed. None of it is applied,
 * and everything before it is.
 *
 * <p><i>Immutable.</i>
 */
public final class UnitFailedException extends RuntimeException {
    private static final long serialVersionUID = 1;
    private static final int NAME_BYTES_MAX = 64;

    private final long position;
    private final String command;
    private final boolean isTooLarge;

    UnitFailedException(long position, byte[] @Nullable [] args, Throwable cause) {
        super(cause instanceof UnexecutableException ? cause.getMessage() : cause.toString(), cause);
        this.position = position;
        this.command = args == null ? "" : printable(args[0]);
        this.isTooLarge = false;
    }

    /** Creates an exception for a unit that needs more than {@code maxBytes} of heap. */
    UnitFailedException(long position, byte[] command, long maxBytes) {
        super("the command or transaction needs more than " + (maxBytes >> 20) + " MB of heap: raise memory-budget");
        this.position = position;
        this.command = printable(command);
        this.isTooLarge = true;
    }

    /** Returns whether the unit is valid, and could be executed with a larger heap. */
    public boolean isTooLarge() {
        return isTooLarge;
    }

    /** Returns the position of the unit's start, which is the applied offset. */
    public long position() {
        return position;
    }

    /** Returns the name of the failed command, reduced to printable characters. */
    public String command() {
        return command;
    }

    static String printable(byte[] name) {
        byte[] text = java.util.Arrays.copyOf(name, Math.min(name.length, NAME_BYTES_MAX));
        for (int i = 0; i < text.length; i++) {
            text[i] = text[i] > ' ' && text[i] < 0x7F ? text[i] : (byte) '?';
        }
        return new String(text, StandardCharsets.US_ASCII);
    }
}
