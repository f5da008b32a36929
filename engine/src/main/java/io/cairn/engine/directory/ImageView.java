package io.cairn.engine.directory;

import static io.cairn.engine.types.element.CheckedRows.require;

import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.stream.LongStream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads the rows of an {@link Image} in place, without loading them.
 *
 * <p>The rows of an image are sorted by column family and key. Opening verifies the file and builds a sparse index of
 * row positions, whose size is limited regardless of the size of the file.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class ImageView implements RowView {
    private static final int HEADER_BYTES = 8;
    private static final int TRAILER_BYTES = 13;
    private static final int MAX_INDEXED_ROWS = 1 << 18;
    private static final int BUFFER_BYTES = 2048;
    private static final int MAX_KEY_BYTES = 2 << 20;

    private final FileChannel file;
    private final long rowsEnd;
    private long[] index = {};

    private ImageView(FileChannel file) throws IOException {
        this.file = file;
        this.rowsEnd = file.size() - TRAILER_BYTES;
    }

    /**
     * Verifies and opens an image.
     *
     * @throws CorruptStoreException if it is corrupt
     * @throws StorageException if a later version wrote it
     */
    public static ImageView open(Path path) throws IOException {
        FileChannel file = FileChannel.open(path, StandardOpenOption.READ);
        try {
            ImageView view = new ImageView(file);
            view.verify(path);
            view.buildIndex();
            return view;
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    private void verify(Path path) {
        require(rowsEnd >= HEADER_BYTES, "the file is truncated");
        ByteBuffer header = read(ByteBuffer.allocate(HEADER_BYTES), 0);
        require(header.getInt() == Image.MAGIC, "bad magic number");
        int version = header.getInt();
        if (version != Image.VERSION) {
            throw new StorageException("image " + path + " has version " + version + ", this one reads " + Image.VERSION
                    + ": use the version of Cairn that wrote it");
        }
        long checked = rowsEnd + TRAILER_BYTES - Integer.BYTES;
        CRC32C crc = new CRC32C();
        ByteBuffer chunk = ByteBuffer.allocate(256 << 10);
        for (long at = 0; at < checked; at += chunk.capacity()) {
            crc.update(read(chunk.clear().limit((int) Math.min(chunk.capacity(), checked - at)), at));
        }
        int stored = read(ByteBuffer.allocate(Integer.BYTES), checked).getInt();
        require(stored == (int) crc.getValue(), "the file is truncated or fails its checksum");
    }

    private void buildIndex() {
        long step = Math.max(BUFFER_BYTES / 2, rowsEnd / MAX_INDEXED_ROWS);
        LongStream.Builder positions = LongStream.builder();
        Row row = new Row(256 << 10);
        long count = 0;
        long indexed = -step;
        int family = -1;
        byte[] key = {};
        for (row.load(HEADER_BYTES); row.family != Image.END; row.load(row.end())) {
            require(row.compareTo(family, key) > 0, "rows are out of order at file offset " + row.position);
            if (row.position >= indexed + step) {
                indexed = row.position;
                positions.add(indexed);
            }
            family = row.family;
            key = row.key;
            count++;
        }
        require(read(ByteBuffer.allocate(Long.BYTES), rowsEnd + 1).getLong() == count, "rows are missing");
        index = positions.build().toArray();
    }

    /** Reads until the buffer is full or the file ends, and flips the buffer. */
    private ByteBuffer read(ByteBuffer into, long position) {
        try {
            int read = 0;
            while (into.hasRemaining() && read >= 0) {
                read = file.read(into, position + into.position());
            }
            return into.flip();
        } catch (IOException e) {
            throw new StorageException("cannot read the image: " + e.getMessage(), e);
        }
    }

    @Override
    public byte @Nullable [] get(Family family, byte[] key, ReadMode mode) {
        try (RowCursor cursor = cursor(family, key, Arrays.copyOf(key, key.length + 1), mode)) {
            cursor.seekToFirst();
            return cursor.valid() ? cursor.value() : null;
        }
    }

    @Override
    public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadMode mode) {
        return new Cursor(family.id(), from, to);
    }

    @Override
    public void close() {
        try {
            file.close();
        } catch (IOException e) {
            throw new StorageException("cannot close the image: " + e.getMessage(), e);
        }
    }

    /** The row at a file position. After the last row, the family is {@link Image#END}, which sorts last. */
    private final class Row {
        private final ByteBuffer buffer;
        private long bufferStart;
        long position;
        int family = Image.END;
        byte[] key = {};
        int valueBytes;

        Row(int bufferBytes) {
            buffer = ByteBuffer.allocate(bufferBytes).limit(0);
        }

        void load(long at) {
            position = at;
            family = Image.END;
            if (at < rowsEnd) {
                ByteBuffer head = ByteBuffer.wrap(bytes(at, 1 + Integer.BYTES));
                family = head.get();
                int keyBytes = head.getInt();
                if (family < 0 || family >= Family.VALUES.id() || keyBytes > MAX_KEY_BYTES) {
                    throw malformed();
                }
                key = bytes(at + 1 + Integer.BYTES, keyBytes);
                valueBytes = ByteBuffer.wrap(bytes(valueStart() - Integer.BYTES, Integer.BYTES))
                        .getInt();
                if (valueBytes < 0 || end() > rowsEnd) {
                    throw malformed();
                }
            }
        }

        private CorruptStoreException malformed() {
            return new CorruptStoreException("malformed row at file offset " + position);
        }

        long valueStart() {
            return position + 1 + 2L * Integer.BYTES + key.length;
        }

        long end() {
            return valueStart() + valueBytes;
        }

        int compareTo(int otherFamily, byte[] otherKey) {
            return family != otherFamily ? family - otherFamily : Arrays.compareUnsigned(key, otherKey);
        }

        byte[] bytes(long at, int length) {
            if (length < 0 || at + length > rowsEnd) {
                throw malformed();
            }
            if (length > buffer.capacity()) {
                return read(ByteBuffer.allocate(length), at).array();
            }
            if (at < bufferStart || at + length > bufferStart + buffer.limit()) {
                bufferStart = at;
                read(buffer.clear(), at);
            }
            int from = (int) (at - bufferStart);
            return Arrays.copyOfRange(buffer.array(), from, from + length);
        }
    }

    private final class Cursor implements RowCursor {
        private final Row row = new Row(BUFFER_BYTES);
        private final int family;
        private final byte[] from;
        private final byte @Nullable [] to;

        Cursor(int family, byte[] from, byte @Nullable [] to) {
            this.family = family;
            this.from = from;
            this.to = to;
        }

        /** Moves to the first row at or after a key. Returns the position of the row before it, or the end if none. */
        private long find(int ofFamily, byte[] key) {
            int low = 0;
            int high = index.length;
            while (high - low > 1) {
                int middle = (low + high) >>> 1;
                row.load(index[middle]);
                if (row.compareTo(ofFamily, key) < 0) {
                    low = middle;
                } else {
                    high = middle;
                }
            }
            long previous = rowsEnd;
            for (row.load(high == 0 ? rowsEnd : index[low]); row.compareTo(ofFamily, key) < 0; row.load(row.end())) {
                previous = row.position;
            }
            return previous;
        }

        @Override
        public void seek(byte[] key) {
            find(family, Arrays.compareUnsigned(key, from) < 0 ? from : key);
        }

        @Override
        public void seekToFirst() {
            seek(from);
        }

        @Override
        public void seekToLast() {
            row.load(to == null ? find(family + 1, SystemRows.EMPTY) : find(family, to));
        }

        @Override
        public void seekForPrev(byte[] key) {
            if (to != null && Arrays.compareUnsigned(key, to) >= 0) {
                seekToLast();
            } else {
                row.load(find(family, Arrays.copyOf(key, key.length + 1)));
            }
        }

        @Override
        public boolean valid() {
            return row.family == family
                    && row.compareTo(family, from) >= 0
                    && (to == null || row.compareTo(family, to) < 0);
        }

        @Override
        public void next() {
            row.load(row.end());
        }

        @Override
        public void prev() {
            row.load(find(family, row.key));
        }

        @Override
        public byte[] key() {
            return row.key;
        }

        @Override
        public byte[] value() {
            return valuePrefix(row.valueBytes);
        }

        @Override
        public int valueBytes() {
            return row.valueBytes;
        }

        @Override
        public byte[] valuePrefix(int bytes) {
            return row.bytes(row.valueStart(), bytes);
        }

        @Override
        public void close() {
            // The file belongs to the view.
        }
    }
}
