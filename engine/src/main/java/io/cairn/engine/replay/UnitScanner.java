package io.cairn.engine.replay;

import io.cairn.engine.entry.JsonDialect;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.resp.RequestDecoder;
import java.nio.ByteBuffer;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Finds the boundaries of atomic units (a command, or MULTI ... EXEC) in a stream and the database selected at each. It
 * buffers only the first bytes of each argument.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class UnitScanner {
    /** More than the longest control command and any database index, and enough for {@link ValueType#ofCommand}. */
    private static final int WORD_BYTES = 11;

    /** A JSON command with more arguments counts as ambiguous without a look at the others. */
    private static final int MAX_ARGS = 4096;

    private final RequestDecoder decoder = RequestDecoder.ofStream(MAX_ARGS, WORD_BYTES, UnitScanner::keptBytes);
    private final boolean stopsAtMessages;
    private final StreamState stream;
    private int unitDb;
    private int unitEnd;
    private boolean isUnitAmbiguous;
    private boolean isCompletedAmbiguous;

    /** @param stopsAtMessages whether a scan stops {@linkplain #isAtMessage at a message} instead of rejecting it */
    public UnitScanner(int db, boolean stopsAtMessages) {
        this.stopsAtMessages = stopsAtMessages;
        this.stream = new StreamState(db);
        this.unitDb = db;
    }

    private static IntUnaryOperator keptBytes(byte[] name) {
        return ValueType.ofCommand(name) == ValueType.JSON
                ? index -> JsonDialect.isReadAtLength(name, index) ? JsonDialect.ARGUMENT_BYTES : WORD_BYTES
                : index -> WORD_BYTES;
    }

    /**
     * Scans a buffer. The remaining bytes, less than a line, must be at the start of the next call's buffer.
     *
     * @throws ProtocolException if the bytes are not valid commands; {@link #unitEnd()} gives the end of the valid
     *     units
     */
    public void scan(ByteBuffer buffer) {
        unitEnd = -1;
        for (byte[][] args = next(buffer); args != null; args = next(buffer)) {
            if (stream.advance(args) == ControlCommand.OTHER) {
                isUnitAmbiguous |= ValueType.ofCommand(args[0]) == ValueType.JSON
                        && (args.length == MAX_ARGS || JsonDialect.mayAffect(args));
            }
            if (!stream.isWithinUnit()) {
                unitEnd = buffer.position();
                unitDb = stream.db();
                isCompletedAmbiguous |= isUnitAmbiguous;
                isUnitAmbiguous = false;
            }
        }
    }

    private byte @Nullable [][] next(ByteBuffer buffer) {
        return isAtMessage(buffer) ? null : decoder.next(buffer);
    }

    /**
     * Returns whether a scanned buffer continues with a message from the primary that is not part of the stream: a line
     * that starts with '+', between two units. The caller must remove it.
     */
    public boolean isAtMessage(ByteBuffer buffer) {
        return stopsAtMessages
                && !stream.isWithinUnit()
                && !decoder.isWithinRequest()
                && buffer.hasRemaining()
                && buffer.get(buffer.position()) == '+';
    }

    /** Returns the buffer position after the last unit that the last scan completed, or -1 if it completed none. */
    public int unitEnd() {
        return unitEnd;
    }

    /** Returns whether the JSON dialect may affect the units that were completed since the last call. */
    public boolean takeIsAmbiguous() {
        boolean isAmbiguous = isCompletedAmbiguous;
        isCompletedAmbiguous = false;
        return isAmbiguous;
    }

    /** Returns the database selected at the end of the last unit. */
    public int db() {
        return unitDb;
    }

    /** Returns a lower bound on the bytes still missing from the current unit. */
    public int minRemaining() {
        return decoder.missingBytes();
    }
}
