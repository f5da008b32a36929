package io.cairn.engine.directory;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.JoinedCursor;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowSink;
import io.cairn.engine.rows.RowView;
import io.cairn.platform.files.FsDirectory;
import io.cairn.platform.files.LocalFiles;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;

/**
 * The file from which the memory engine restarts: all rows of the keyspace at one WAL offset.
 *
 * <pre>
 *   image = magic:u32=43524E52 version:u32=1 row* end
 *   row   = family:u8 key:bytes value:bytes        ; bytes = length:u32 BYTE*
 *   end   = FF rows:u64 crc:u32                    ; crc32c of all before it
 * </pre>
 *
 * <p>The applied state is one of the rows, so an image records its own offset. Invariants:
 *
 * <ul>
 *   <li>A generation has exactly one image, written before the generation becomes current and replaced by renaming.
 *   <li>The WAL is durable up to an image's offset before the image is renamed into place.
 *   <li>The WAL reaches back to the image: only the part before its offset may be deleted.
 * </ul>
 *
 * <p>An image is written whenever the WAL has grown by {@code wal-retention-bytes} or its oldest part has expired, and at
 * each save, which shortens the next start.
 *
 * <p>The rows are those of the disk store, but none is split. The file is not compressed, and is always written in
 * full.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Image implements Closeable {
    public static final String FILE = "image";

    static final int MAGIC = 0x43524E52;
    static final int VERSION = 1;
    static final int END = 0xFF;

    /** An image has complete meta rows, and therefore lacks the last column family. */
    private static final Family[] FAMILIES = Arrays.copyOf(Family.values(), Family.VALUES.ordinal());

    private static final int BUFFER_BYTES = 1 << 20;
    private static final int BATCH_ROWS = 2048;

    /** The file is synced at this interval, so that one large final sync does not stall other I/O. */
    private static final long SYNC_STEP_BYTES = 32L << 20;

    private final Path directory;
    private final Path temporary;
    private volatile long offset;
    private volatile boolean closed;

    /**
     * @param directory the generation's directory
     * @param temporary the path at which a new image is written, on the same file system
     * @param offset the offset of the existing image, or -1 if there is none
     */
    Image(Path directory, Path temporary, long offset) {
        this.directory = directory;
        this.temporary = temporary;
        this.offset = offset;
    }

    /** Returns the WAL offset from which a restart replays. */
    public long offset() {
        return offset;
    }

    /** Persists whatever must be durable before a new image takes effect. */
    @FunctionalInterface
    interface Before {
        void run() throws IOException;
    }

    /**
     * Durably replaces the image with an immutable view of the rows. Does nothing if the existing image is newer or
     * this object is closed meanwhile.
     *
     * @throws IOException if the write fails; the old image remains
     */
    synchronized void write(RowView rows, long atOffset, Before before) throws IOException {
        if (atOffset < offset) {
            return;
        }
        try {
            if (writeFile(rows)) {
                before.run();
                Path file = directory.resolve(FILE);
                Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
                Files.move(ImageParity.of(temporary), ImageParity.of(file), StandardCopyOption.ATOMIC_MOVE);
                LocalFiles.sync(directory);
                offset = atOffset;
            }
        } finally {
            Files.deleteIfExists(temporary);
            Files.deleteIfExists(ImageParity.of(temporary));
        }
    }

    /** Durably deletes the image in a generation's directory, if it has one. */
    public static void delete(Path directory) throws IOException {
        Path file = directory.resolve(FILE);
        Files.deleteIfExists(ImageParity.of(file));
        if (Files.deleteIfExists(file)) {
            LocalFiles.sync(directory);
        }
    }

    /** Waits for a write that is in progress. */
    synchronized void awaitWrite() {
        // Acquiring the monitor means that the writer has finished.
    }

    /** Hard-links the image into another generation's directory if it is at or before {@code position}. */
    synchronized boolean link(Path other, long position) throws IOException {
        if (offset > position) {
            return false;
        }
        FsDirectory.open(directory).link(FILE, FsDirectory.open(other));
        Path parity = ImageParity.of(directory.resolve(FILE));
        if (Files.exists(parity)) {
            FsDirectory.open(directory).link(parity.getFileName().toString(), FsDirectory.open(other));
        }
        return true;
    }

    private boolean writeFile(RowView rows) throws IOException {
        CRC32C crc = new CRC32C();
        try (FileOutputStream disk = new FileOutputStream(temporary.toFile());
                OutputStream parityFile = Files.newOutputStream(ImageParity.of(temporary));
                ImageParity parity = new ImageParity(disk, parityFile);
                DataOutputStream out = new DataOutputStream(
                        new CheckedOutputStream(new BufferedOutputStream(parity, BUFFER_BYTES), crc))) {
            out.writeInt(MAGIC);
            out.writeInt(VERSION);
            long count = 0;
            long unsynced = 0;
            for (Family family : FAMILIES) {
                try (RowCursor cursor = family == Family.META
                        ? JoinedCursor.over(rows, SystemRows.EMPTY, null, ReadMode.DISK)
                        : rows.cursor(family, SystemRows.EMPTY, null, ReadMode.DISK)) {
                    for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                        if (closed) {
                            return false;
                        }
                        out.writeByte(family.id());
                        unsynced += write(out, cursor.key()) + write(out, cursor.value());
                        count++;
                        if (unsynced > SYNC_STEP_BYTES) {
                            out.flush();
                            disk.getChannel().force(false);
                            unsynced = 0;
                        }
                    }
                }
            }
            out.writeByte(END);
            out.writeLong(count);
            out.writeInt((int) crc.getValue());
            out.flush();
            parity.endGroup();
            disk.getChannel().force(true);
            return true;
        }
    }

    private static long write(DataOutputStream out, byte[] bytes) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
        return bytes.length + 5L;
    }

    /**
     * Verifies the checksum of an image, without the page cache where the file system allows it, and returns its size.
     *
     * @throws CorruptStoreException if the file is corrupt
     */
    public static long verify(Path file) throws IOException {
        CRC32C crc = new CRC32C();
        byte[] chunk = new byte[BUFFER_BYTES];
        long bytes = 0;
        try (InputStream in = LocalFiles.readUncached(file)) {
            int kept = 0; // the last bytes so far, which may be the checksum
            for (int read; (read = in.read(chunk, kept, chunk.length - kept)) >= 0; bytes += read) {
                int checked = Math.max(0, kept + read - Integer.BYTES);
                crc.update(chunk, 0, checked);
                kept += read - checked;
                System.arraycopy(chunk, checked, chunk, 0, kept);
            }
        }
        require(bytes > Integer.BYTES, file, "unexpected end of file");
        require(ByteBuffer.wrap(chunk).getInt() == (int) crc.getValue(), file, "checksum mismatch");
        return bytes;
    }

    /**
     * Loads an image into an empty store.
     *
     * @throws CorruptStoreException if the file is corrupt or from a later version
     */
    public static void load(Path file, RowSink store) throws IOException {
        CRC32C crc = new CRC32C();
        long size = Files.size(file);
        try (DataInputStream in = new DataInputStream(
                new CheckedInputStream(new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES), crc))) {
            require(in.readInt() == MAGIC, file, "bad magic number");
            int version = in.readInt();
            if (version != VERSION) {
                throw new CorruptStoreException(
                        "image " + file + " has version " + version + ", this one reads " + VERSION
                                + ": use the version of Cairn that wrote it. If there is none, the file is corrupt: run cairn salvage DIR NEW");
            }
            RowBatch batch = store.newBatch();
            long count = 0;
            for (int family = in.readUnsignedByte(); family != END; family = in.readUnsignedByte()) {
                require(family < FAMILIES.length, file, "unknown column family " + family);
                put(batch, FAMILIES[family], bytes(in, file, size), bytes(in, file, size));
                count++;
                if (batch.size() >= BATCH_ROWS) {
                    store.write(batch);
                    batch.clear();
                }
            }
            store.write(batch);
            require(in.readLong() == count, file, "rows are missing");
            int expected = (int) crc.getValue();
            require(in.readInt() == expected, file, "checksum mismatch");
        } catch (EOFException e) {
            throw new CorruptStoreException(corruptionMessage(file, "unexpected end of file"), e);
        } catch (BufferUnderflowException | IndexOutOfBoundsException | IllegalArgumentException e) {
            throw new CorruptStoreException(corruptionMessage(file, "malformed row"), e);
        }
    }

    private static void put(RowBatch batch, Family family, byte[] key, byte[] value) {
        if (family == Family.META) {
            int namespace = ByteBuffer.wrap(key).getInt();
            byte[] name = Arrays.copyOfRange(key, Integer.BYTES, key.length);
            batch.putMeta(KeyHash.of(namespace, name), namespace, name, value);
        } else {
            batch.put(family, key, value);
        }
    }

    private static byte[] bytes(DataInputStream in, Path file, long size) throws IOException {
        int length = in.readInt();
        require(length >= 0 && length < size, file, "invalid length " + length);
        byte[] bytes = new byte[length];
        in.readFully(bytes);
        return bytes;
    }

    private static void require(boolean holds, Path file, String found) {
        if (!holds) {
            throw new CorruptStoreException(corruptionMessage(file, found));
        }
    }

    private static String corruptionMessage(Path file, String found) {
        return "image " + file + " of the in-memory data is corrupt (" + found + "): restore it from a backup, or move "
                + "the data directory away and resynchronize from another node, or reconstruct it with cairn salvage DIR NEW";
    }

    /** Cancels a write in progress and waits for it to stop. */
    @Override
    public void close() {
        closed = true;
        awaitWrite();
    }
}
