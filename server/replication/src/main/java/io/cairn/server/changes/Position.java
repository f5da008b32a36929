package io.cairn.server.changes;

import io.cairn.platform.files.StateFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * A place in the change feed. Consumers see only its text, which is unpadded Base64 for URLs:
 *
 * <pre>
 *    0  u8   version 1
 *    1  u8   1 within a transaction, otherwise 0
 *    2  u64  history
 *   10  u64  offset
 *   18  u32  db
 *   22  u64  earlier
 *   30  i64  earlierEnd
 *   38  u32  crc32c of the preceding bytes
 * </pre>
 *
 * <p>Reading starts at the offset without looking back, so the position carries the state of the stream. The checksum keeps
 * a damaged position from naming another offset.
 *
 * <p>{@code CommittedWal} uses the former ID to tell a lagging node from a break.
 *
 * <p><i>Immutable.</i>
 *
 * @param history the hash of a replication ID under which the offset is valid
 * @param offset the WAL offset of the next command
 * @param db the database that the stream has selected there
 * @param isInTransaction whether the consumer has received the first parts of a transaction, but not the last
 * @param earlier the hash of a former ID of that history, by which a node that has missed a failover can judge the position
 * @param earlierEnd the last offset that is valid under that ID, or -1 if there is none
 */
public record Position(long history, long offset, int db, boolean isInTransaction, long earlier, long earlierEnd) {
    private static final byte VERSION = 1;
    private static final int CHECKED_BYTES = 38;
    private static final int BYTES = CHECKED_BYTES + Integer.BYTES;

    /** The length of the text. */
    public static final int TEXT_BYTES = BYTES / 3 * 4;

    /** Parses a position, or returns null if the text is none. */
    public static @Nullable Position parse(byte[] text) {
        if (text.length != TEXT_BYTES) {
            return null;
        }
        ByteBuffer bytes;
        try {
            bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text));
        } catch (IllegalArgumentException e) {
            return null;
        }
        if (bytes.remaining() != BYTES || bytes.get() != VERSION) {
            return null;
        }
        boolean isInTransaction = bytes.get() != 0;
        Position position = new Position(
                bytes.getLong(), bytes.getLong(), bytes.getInt(), isInTransaction, bytes.getLong(), bytes.getLong());
        boolean isInRange = position.offset >= 0 && position.db >= 0 && position.earlierEnd >= -1;
        return isInRange && Arrays.equals(position.encode(), text) ? position : null;
    }

    /** Like {@link #parse(byte[])}. */
    public static @Nullable Position parse(String text) {
        return parse(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the text in ASCII. */
    byte[] encode() {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES)
                .put(VERSION)
                .put((byte) (isInTransaction ? 1 : 0))
                .putLong(history)
                .putLong(offset)
                .putInt(db)
                .putLong(earlier)
                .putLong(earlierEnd);
        bytes.putInt(StateFile.checksum(bytes.array(), 0, CHECKED_BYTES));
        return Base64.getUrlEncoder().encode(bytes.array());
    }

    @Override
    public String toString() {
        return new String(encode(), StandardCharsets.US_ASCII);
    }
}
