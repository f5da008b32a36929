package io.cairn.engine.rows.disk;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.cairn.engine.rows.rocks.SstIngester;
import io.cairn.platform.files.LocalFiles;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The saved {@link KeyFilter}: a copy of its bits, and a log of the hashes that flushes have added since.
 *
 * <pre>
 *   file    header bits crc:u32 record*           this checksum covers the header and the bits
 *   header  "KEY1" bytes:u64 entries:u64 salt:u64
 *   record  flushId:u64 count:u32 hash:u64* crc:u32
 * </pre>
 *
 * <p>A record with a {@linkplain SstIngester#flushId flush ID} states that the file up to there has every key that RocksDB
 * has while it has that ID. The checksum of a record covers the header and all records up to it, without their checksums.
 * So neither an outdated file, nor one of another store, nor one that has lost a write is ever accepted, and no sync or
 * deletion is needed for safety.
 *
 * <p>Life cycle: {@link #load}, or {@link #create} and {@link #complete}; then close.
 *
 * <p><i>Guarded by the monitor of the key filter,</i> except for {@link #complete}.
 */
final class KeyFilterFile {
    static final String NAME = "KEY_FILTER";

    private static final Logger LOG = LoggerFactory.getLogger(KeyFilterFile.class);
    private static final String PARTIAL_NAME = NAME + ".new";
    private static final int MAGIC = 0x4B455931; // KEY1
    private static final int HEADER_BYTES = Integer.BYTES + 3 * Long.BYTES;
    private static final int RECORD_HEADER_BYTES = Long.BYTES + Integer.BYTES;
    private static final int COPY_BYTES = 64 << 10;

    /** A filter, and its file, which is open for further records. */
    record Loaded(BloomBits bits, KeyFilterFile file) {}

    private final Path directory;
    private final FileChannel channel;
    private final byte[] header;
    private final long filterBytes;
    private final CRC32C logChecksum = new CRC32C();
    private final ByteBuffer record =
            ByteBuffer.allocate(RECORD_HEADER_BYTES + BloomBits.BATCH_HASHES * Long.BYTES + Integer.BYTES);
    private long logBytes;

    private KeyFilterFile(Path directory, FileChannel channel, ByteBuffer header) {
        this.directory = directory;
        this.channel = channel;
        this.header = header.array();
        this.filterBytes = header.getLong(Integer.BYTES);
        logChecksum.update(this.header);
    }

    long filterBytes() {
        return filterBytes;
    }

    long logBytes() {
        return logBytes;
    }

    private long end() {
        return HEADER_BYTES + filterBytes + Integer.BYTES + logBytes;
    }

    // ---- writing

    /** Starts a file under a temporary name. It accepts records at once. */
    static KeyFilterFile create(Path directory, BloomBits bits, long salt) throws IOException {
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
        header.putInt(MAGIC).putLong(bits.bytes()).putLong(bits.entries()).putLong(salt);
        deletePartial(directory);
        return new KeyFilterFile(
                directory, FileChannel.open(directory.resolve(PARTIAL_NAME), CREATE_NEW, WRITE), header);
    }

    /**
     * Writes the bits and replaces the previous file. Flushes continue meanwhile: a bit that this copy misses belongs to
     * a hash in the log.
     */
    void complete(BloomBits bits) throws IOException {
        CRC32C checksum = new CRC32C();
        checksum.update(header);
        long position = write(ByteBuffer.wrap(header), 0);
        byte[] copy = new byte[COPY_BYTES]; // the bits could change between the checksum and the write
        for (ByteBuffer segment : bits.segments()) {
            while (segment.hasRemaining()) {
                int length = Math.min(copy.length, segment.remaining());
                segment.get(copy, 0, length);
                checksum.update(copy, 0, length);
                position = write(ByteBuffer.wrap(copy, 0, length), position);
            }
            sync(); // many dirty pages would delay the syncs of the WAL
        }
        write(ByteBuffer.allocate(Integer.BYTES).putInt(0, (int) checksum.getValue()), position);
        sync();
        Files.move(directory.resolve(PARTIAL_NAME), directory.resolve(NAME), StandardCopyOption.ATOMIC_MOVE);
        LocalFiles.sync(directory);
    }

    /** Appends a record. Only the last one of a flush has its ID, and the others have {@link SstIngester#NO_FLUSH_ID}. */
    void append(long flushId, long[] hashes, int count) throws IOException {
        record.clear().putLong(flushId).putInt(count);
        for (int i = 0; i < count; i++) {
            record.putLong(hashes[i]);
        }
        logChecksum.update(record.array(), 0, record.position());
        write(record.putInt((int) logChecksum.getValue()).flip(), end());
        logBytes += record.limit();
    }

    void sync() throws IOException {
        channel.force(false);
    }

    private long write(ByteBuffer bytes, long position) throws IOException {
        long at = position;
        while (bytes.hasRemaining()) {
            at += channel.write(bytes, at);
        }
        return at;
    }

    // ---- reading

    /**
     * Reads the filter for the state of RocksDB with the given flush ID, and removes the records of later flushes.
     *
     * @throws IOException if the file is missing, corrupt, of another version, too large or not valid for that state
     */
    static Loaded load(Path directory, long flushId, long maxBytes) throws IOException {
        if (flushId == SstIngester.NO_FLUSH_ID) {
            throw new IOException("an earlier release has written to the store");
        }
        FileChannel channel = FileChannel.open(directory.resolve(NAME), READ, WRITE);
        try {
            ByteBuffer header = read(channel, ByteBuffer.allocate(HEADER_BYTES));
            require(header.getInt() == MAGIC, "has an unknown format");
            long bytes = header.getLong();
            require(bytes > 0 && bytes % BloomBits.BLOCK_BYTES == 0 && bytes < channel.size(), "has a wrong size");
            require(bytes <= maxBytes, "is too large for the memory budget");
            BloomBits bits = new BloomBits(bytes, header.getLong());
            KeyFilterFile file = new KeyFilterFile(directory, channel, header);
            try {
                file.readBits(bits);
                file.readLog(bits, flushId);
                channel.truncate(file.end());
            } catch (IOException | RuntimeException e) {
                bits.free();
                throw e;
            }
            return new Loaded(bits, file);
        } catch (IOException | RuntimeException | Error e) {
            try (channel) {
                throw e;
            }
        }
    }

    private void readBits(BloomBits bits) throws IOException {
        CRC32C checksum = new CRC32C();
        checksum.update(header);
        for (ByteBuffer segment : bits.segments()) {
            checksum.update(read(channel, segment));
        }
        verify(checksum);
    }

    private void readLog(BloomBits bits, long flushId) throws IOException {
        long[] hashes = new long[BloomBits.BATCH_HASHES];
        long id;
        do {
            logChecksum.update(read(channel, record.clear().limit(RECORD_HEADER_BYTES)));
            id = record.getLong(0);
            int count = record.getInt(Long.BYTES);
            require(count >= 0 && count <= hashes.length, "has a record of a wrong size");
            read(channel, record.clear().limit(count * Long.BYTES))
                    .asLongBuffer()
                    .get(hashes, 0, count);
            logChecksum.update(record);
            verify(logChecksum);
            bits.add(hashes, count);
            logBytes += RECORD_HEADER_BYTES + (long) count * Long.BYTES + Integer.BYTES;
        } while (id != flushId);
    }

    private void verify(CRC32C checksum) throws IOException {
        int stored = read(channel, record.clear().limit(Integer.BYTES)).getInt();
        require(stored == (int) checksum.getValue(), "has a wrong checksum");
    }

    private static ByteBuffer read(FileChannel channel, ByteBuffer into) throws IOException {
        while (into.hasRemaining()) {
            if (channel.read(into) < 0) {
                throw new EOFException("the file does not include the last flush of the store");
            }
        }
        return into.flip();
    }

    private static void require(boolean holds, String problem) throws IOException {
        if (!holds) {
            throw new IOException("the file " + problem);
        }
    }

    // ---- closing and deleting, whose failures only waste resources

    void close() {
        try {
            channel.close();
        } catch (IOException e) {
            LOG.warn("cannot close the saved key filter reason=\"{}\"", e.toString());
        }
    }

    static void delete(Path directory) {
        deleteOrLog(directory.resolve(NAME));
    }

    static void deletePartial(Path directory) {
        deleteOrLog(directory.resolve(PARTIAL_NAME));
    }

    private static void deleteOrLog(Path file) {
        try {
            if (Files.exists(file)) {
                Files.delete(file);
            }
        } catch (IOException e) {
            LOG.warn("cannot delete an outdated key filter file={} reason=\"{}\"", file, e.toString());
        }
    }
}
