package io.cairn.engine.types.string;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.types.element.CanonicalInteger;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Operations on strings. A small value is stored in the meta row, and a larger one in rows as fixed-size chunks.
 *
 * <pre>
 *   inline   meta payload = the bytes, also for integers (the encoding records whether they are canonical)
 *   chunked  meta payload = version(8) length(8)
 *            ROWS: version(8) chunk index(8) = at most {@value #CHUNK_BYTES} bytes
 * </pre>
 *
 * <p>Integers are big-endian. A chunk may be short or absent, and the missing bytes are zeros, so setting a bit at a
 * large offset costs one row. Chunks of zeros are omitted when a value is set, extended or loaded. A value that is set as a whole is chunked above {@value #INLINE_MAX_BYTES} bytes. A value
 * that is partially modified is chunked as soon as it exceeds one chunk. From then on, until it is set as a whole
 * again, a change rewrites only the chunks that it touches.
 *
 * <p>Operations take the meta row that the batch returned, or null if the key does not exist. A reader of a chunked
 * value must hold the key's stripe.
 *
 * <p><i>Immutable.</i>
 */
public final class Strings {
    /** The longest value that is kept in the meta row when it is set as a whole. */
    public static final int INLINE_MAX_BYTES = 64 << 10;

    /** Bytes of a chunk. */
    public static final int CHUNK_BYTES = 8 << 10;

    private static final byte[] ZERO_CHUNK = new byte[CHUNK_BYTES];

    /** Longest value in the embstr encoding. */
    private static final int EMBSTR_MAX_BYTES = 44;

    private static final int CHUNKED_PAYLOAD_BYTES = 16;
    private static final int POINT_READS_MAX = 2;
    private static final int COMPOSED_CHUNKS = 64;

    /** A scan of a longer value would evict too much from the row cache. */
    private static final int CACHED_MAX_BYTES = 2 << 20;

    private Strings() {}

    /** Visits a value part by part. */
    @FunctionalInterface
    public interface PartVisitor {
        /**
         * Visits {@code bytes[from, to)}, which starts at byte {@code offset} of the value. The array must not be
         * modified.
         *
         * @return whether to continue
         */
        boolean visit(long offset, byte[] bytes, int from, int to);
    }

    /** Computes a value part by part. */
    @FunctionalInterface
    public interface PartSource {
        /**
         * Returns {@code length} bytes of the value starting at byte {@code from}. The caller takes ownership of the
         * array.
         */
        byte[] part(long from, int length);
    }

    /**
     * Returns the encoding of a newly set value: int for a canonical 64-bit integer, embstr up to 44 bytes, otherwise
     * raw.
     */
    public static Encoding encodingOf(byte[] value) {
        if (CanonicalInteger.isCanonical(value)) {
            return Encoding.INT;
        }
        return value.length <= EMBSTR_MAX_BYTES ? Encoding.EMBSTR : Encoding.RAW;
    }

    // ---- complete values

    /** Sets a key to a value. */
    public static void set(CommandBatch batch, int db, byte[] key, byte[] value, long expireAtMillis) {
        set(batch, db, key, value, encodingOf(value), expireAtMillis);
    }

    /** Like {@link #set(CommandBatch, int, byte[], byte[], long)}, under the rules of {@link CommandBatch#overwrite}. */
    public static void overwrite(CommandBatch batch, int db, byte[] key, byte[] value, long expireAtMillis) {
        batch.overwrite(db, key, newRow(batch, value, encodingOf(value), expireAtMillis));
    }

    /** Sets a key to a value with an encoding chosen by the command. */
    public static void set(
            CommandBatch batch, int db, byte[] key, byte[] value, Encoding encoding, long expireAtMillis) {
        batch.set(db, key, newRow(batch, value, encoding, expireAtMillis));
    }

    /** Writes the chunks of a value, if it needs any, and returns its meta row. */
    private static byte[] newRow(CommandBatch batch, byte[] value, Encoding encoding, long expireAtMillis) {
        if (value.length <= INLINE_MAX_BYTES) {
            return MetaRow.of(ValueType.STRING, encoding, false, expireAtMillis, value);
        }
        long version = batch.rows().newVersion();
        putChunks(version, value, (chunkKey, chunk) -> batch.rows().putNew(Family.ROWS, chunkKey, chunk));
        return chunkedRow(version, value.length, expireAtMillis);
    }

    /**
     * Sets a key to a raw value without a TTL that is computed part by part, in order. An inline value is a single
     * part. All-zero chunks are not stored.
     */
    public static void compose(CommandBatch batch, int db, byte[] key, long length, PartSource source) {
        if (length <= INLINE_MAX_BYTES) {
            byte[] value = source.part(0, (int) length);
            batch.set(db, key, MetaRow.of(ValueType.STRING, Encoding.RAW, false, MetaRow.NO_EXPIRY, value));
            return;
        }
        batch.needs().expectChanges(length / CHUNK_BYTES, length);
        boolean isReplayed = batch.mode().isStreaming();
        if (!isReplayed) {
            batch.needs().requireHeap(length); // A primary may have to log the value.
        }
        long heldBytes = batch.needs().heldBytes();
        long version = batch.rows().newVersion();
        for (long at = 0; at < length; at += COMPOSED_CHUNKS * CHUNK_BYTES) {
            byte[] part = source.part(at, (int) Math.min(length - at, COMPOSED_CHUNKS * CHUNK_BYTES));
            for (int from = 0; from < part.length; from += CHUNK_BYTES) {
                int to = Math.min(part.length, from + CHUNK_BYTES);
                if (!isZero(part, from, to)) {
                    batch.rows()
                            .putNew(
                                    Family.ROWS,
                                    chunkKey(version, (at + from) / CHUNK_BYTES),
                                    Arrays.copyOfRange(part, from, to));
                }
            }
            batch.needs().heldBytes(heldBytes); // The sources of this part are no longer needed.
            if (isReplayed) {
                batch.spillIfLarge();
            }
        }
        batch.set(db, key, chunkedRow(version, length, MetaRow.NO_EXPIRY));
    }

    /** Returns the meta row of the same inline value with the raw encoding. Chunked values are always raw. */
    public static byte[] raw(byte[] row) {
        return MetaRow.of(ValueType.STRING, Encoding.RAW, false, MetaRow.expireAtMillis(row), MetaRow.payload(row));
    }

    /** Returns the offset in the value at which the chunk with this key starts. */
    public static long offset(byte[] chunkKey) {
        return ByteBuffer.wrap(chunkKey).getLong(8) * CHUNK_BYTES;
    }

    /** Length of a stored value in bytes. The row may be a head. */
    public static long length(byte[] row) {
        return MetaRow.inRows(row) ? MetaRow.payloadLong(row, 8) : SplitRow.payloadBytes(row);
    }

    /** A copy of a stored value. */
    public static byte[] value(CommandBatch batch, byte[] row) {
        return MetaRow.inRows(row) ? readRange(batch, row, 0, Math.toIntExact(length(row))) : MetaRow.payload(row);
    }

    // ---- parts of values

    /** The {@code length} bytes from {@code from}, which must lie within the value. */
    public static byte[] readRange(CommandBatch batch, byte[] row, long from, int length) {
        if (!MetaRow.inRows(row)) {
            int start = MetaRow.payloadStart(row) + Math.toIntExact(from);
            return Arrays.copyOfRange(row, start, start + length);
        }
        batch.needs().requireHeap(length);
        byte[] range = new byte[length];
        if (length == 0) {
            return range;
        }
        long version = MetaRow.version(row);
        long first = from / CHUNK_BYTES;
        long last = (from + length - 1) / CHUNK_BYTES;
        if (last - first < POINT_READS_MAX) {
            for (long index = first; index <= last; index++) {
                byte[] chunk = batch.rows().get(Family.ROWS, chunkKey(version, index));
                if (chunk != null) {
                    copy(chunk, index, from, range);
                }
            }
            return range;
        }
        scan(batch, row, from, from + length, (offset, bytes, start, end) -> {
            System.arraycopy(bytes, start, range, (int) (offset - from), end - start);
            return true;
        });
        return range;
    }

    /**
     * Visits the bytes in {@code [from, to)}, which must lie within the value, in order and with one chunk on the heap
     * at a time. Ranges that are not visited are zeros.
     */
    public static void scan(CommandBatch batch, byte[] row, long from, long to, PartVisitor visitor) {
        if (from >= to) {
            return;
        }
        if (!MetaRow.inRows(row)) {
            int start = MetaRow.payloadStart(row);
            visitor.visit(from, row, start + (int) from, start + (int) to);
            return;
        }
        long version = MetaRow.version(row);
        long first = from / CHUNK_BYTES;
        long end = (to - 1) / CHUNK_BYTES + 1;
        BiPredicate<byte[], byte[]> ofChunk = (key, chunk) -> {
            long chunkStart = offset(key);
            int partFrom = (int) Math.max(from - chunkStart, 0);
            int partTo = (int) Math.min(to - chunkStart, chunk.length);
            return partFrom >= partTo || visitor.visit(chunkStart + partFrom, chunk, partFrom, partTo);
        };
        if (length(row) <= CACHED_MAX_BYTES) {
            batch.rows()
                    .visitAdjacent(
                            LongStream.range(first, end)
                                    .mapToObj(index -> chunkKey(version, index))
                                    .toList(),
                            ofChunk);
        } else {
            batch.rows().visit(chunkKey(version, first), chunkKey(version, end), ofChunk);
        }
    }

    /**
     * Writes {@code bytes} at {@code offset}, creating the key and growing the value as needed. A gap is filled with
     * zeros. With empty {@code bytes}, the value is only extended if necessary and becomes raw.
     *
     * @param row the key's meta row, or null
     */
    public static void writeRange(
            CommandBatch batch, int db, byte[] key, byte @Nullable [] row, long offset, byte[] bytes) {
        long end = offset + bytes.length;
        long expireAtMillis = row == null ? MetaRow.NO_EXPIRY : MetaRow.expireAtMillis(row);
        if (row != null && MetaRow.inRows(row)) {
            long version = MetaRow.version(row);
            writeChunks(batch, version, length(row), offset, bytes);
            if (end > length(row)) {
                batch.set(db, key, chunkedRow(version, end, expireAtMillis));
            } else {
                batch.touch(db, key);
            }
            return;
        }
        int start = row == null ? 0 : MetaRow.payloadStart(row);
        int before = row == null ? 0 : row.length - start;
        long after = Math.max(before, end);
        if (after <= CHUNK_BYTES) {
            byte[] changed = MetaRow.allocate(ValueType.STRING, Encoding.RAW, false, expireAtMillis, (int) after);
            int changedStart = MetaRow.payloadStart(changed);
            if (row != null) {
                System.arraycopy(row, start, changed, changedStart, before);
            }
            System.arraycopy(bytes, 0, changed, changedStart + (int) offset, bytes.length);
            batch.set(db, key, changed);
            return;
        }
        long version = batch.rows().newVersion();
        if (row != null) {
            putChunks(
                    version,
                    MetaRow.payload(row),
                    (chunkKey, chunk) -> batch.rows().put(Family.ROWS, chunkKey, chunk));
        }
        writeChunks(batch, version, before, offset, bytes);
        batch.set(db, key, chunkedRow(version, after, expireAtMillis));
    }

    private static void writeChunks(CommandBatch batch, long version, long oldLength, long offset, byte[] bytes) {
        int done = 0;
        while (done < bytes.length) {
            long index = (offset + done) / CHUNK_BYTES;
            int at = (int) ((offset + done) % CHUNK_BYTES);
            int part = Math.min(bytes.length - done, CHUNK_BYTES - at);
            if (offset + done < oldLength || !isZero(bytes, done, done + part)) {
                byte[] chunkKey = chunkKey(version, index);
                byte[] before = part == CHUNK_BYTES ? null : batch.rows().get(Family.ROWS, chunkKey);
                byte[] chunk = before == null
                        ? new byte[at + part]
                        : Arrays.copyOf(before, Math.max(before.length, at + part));
                System.arraycopy(bytes, done, chunk, at, part);
                batch.rows().put(Family.ROWS, chunkKey, chunk);
            }
            done += part;
        }
    }

    // ---- draining and bulk loading

    /** Sends a stored string to a sink. */
    static void drain(int db, byte[] key, byte[] row, RowView view, EntrySink sink) throws IOException {
        long expireAtMillis = MetaRow.expireAtMillis(row);
        if (!MetaRow.inRows(row)) {
            sink.string(db, key, expireAtMillis, MetaRow.payload(row));
            return;
        }
        byte[] first = SystemRows.versionStart(MetaRow.version(row));
        byte[] end = SystemRows.versionStart(MetaRow.version(row) + 1);
        int length = Math.toIntExact(length(row));
        if (length > EntrySink.LONG_STRING_BYTES) {
            try (RowCursor chunks = view.cursor(Family.ROWS, first, end, ReadMode.DISK)) {
                sink.longString(db, key, expireAtMillis, length, new StringStream(chunks, length));
            }
            return;
        }
        LargeRows.reading(length);
        byte[] value = new byte[length];
        copyChunks(() -> view.cursor(Family.ROWS, first, end, ReadMode.DISK), 0, value);
        sink.string(db, key, expireAtMillis, value);
    }

    /** The meta row of a string in a bulk load; the chunks of a large one go to the batch. */
    public static byte[] load(RowBatch rowBatch, LongSupplier versions, long expireAtMillis, byte[] value) {
        if (value.length <= INLINE_MAX_BYTES) {
            return MetaRow.of(ValueType.STRING, encodingOf(value), false, expireAtMillis, value);
        }
        long version = versions.getAsLong();
        putChunks(version, value, (chunkKey, chunk) -> rowBatch.put(Family.ROWS, chunkKey, chunk));
        return chunkedRow(version, value.length, expireAtMillis);
    }

    /** Bulk-loads a string that is read in parts, passing each stored chunk and its key to {@code chunks}. */
    public static byte[] load(
            long version, int length, InputStream value, long expireAtMillis, BiConsumer<byte[], byte[]> chunks)
            throws IOException {
        for (int from = 0; from < length; from += CHUNK_BYTES) {
            byte[] chunk = value.readNBytes(Math.min(CHUNK_BYTES, length - from));
            if (chunk.length < Math.min(CHUNK_BYTES, length - from)) {
                throw new EOFException("string is shorter than its declared length");
            }
            if (!isZero(chunk, 0, chunk.length)) {
                chunks.accept(chunkKey(version, from / CHUNK_BYTES), chunk);
            }
        }
        return chunkedRow(version, length, expireAtMillis);
    }

    // ---- chunks

    private interface ChunkTarget {
        void put(byte[] chunkKey, byte[] chunk);
    }

    static byte[] chunkKey(long version, long index) {
        return ByteBuffer.allocate(16).putLong(version).putLong(index).array();
    }

    private static byte[] chunkedRow(long version, long length, long expireAtMillis) {
        byte[] row = MetaRow.allocate(ValueType.STRING, Encoding.RAW, true, expireAtMillis, CHUNKED_PAYLOAD_BYTES);
        MetaRow.payloadLong(row, 0, version);
        MetaRow.payloadLong(row, 8, length);
        return row;
    }

    private static void putChunks(long version, byte[] value, ChunkTarget target) {
        for (int from = 0; from < value.length; from += CHUNK_BYTES) {
            int to = Math.min(value.length, from + CHUNK_BYTES);
            if (!isZero(value, from, to)) {
                target.put(chunkKey(version, from / CHUNK_BYTES), Arrays.copyOfRange(value, from, to));
            }
        }
    }

    /** Whether a range of at most one chunk has only zeros. */
    private static boolean isZero(byte[] bytes, int from, int to) {
        return Arrays.equals(bytes, from, to, ZERO_CHUNK, 0, to - from);
    }

    /** Copies from the chunks under a cursor into {@code range}, which starts at byte {@code from} of the value. */
    private static void copyChunks(Supplier<RowCursor> chunks, long from, byte[] range) {
        try (RowCursor cursor = chunks.get()) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                long index = ByteBuffer.wrap(cursor.key()).getLong(8);
                copy(cursor.value(), index, from, range);
            }
        }
    }

    private static void copy(byte[] chunk, long index, long from, byte[] range) {
        long chunkStart = index * CHUNK_BYTES;
        long start = Math.max(chunkStart, from);
        long end = Math.min(chunkStart + chunk.length, from + range.length);
        if (start < end) {
            System.arraycopy(chunk, (int) (start - chunkStart), range, (int) (start - from), (int) (end - start));
        }
    }
}
