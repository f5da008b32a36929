package io.cairn.engine;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.SystemRows;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowSink;
import io.cairn.engine.rows.RowView;
import io.cairn.wal.FsDirectory;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;

/**
 * The file that a keyspace in memory begins from after a restart: all its rows as of one position of its log.
 *
 * <pre>
 *   image = magic:u32=43524E52 version:u32=1 row* end
 *   row   = family:u8 key:bytes value:bytes        ; bytes = length:u32 BYTE*
 *   end   = FF rows:u64 crc:u32                    ; crc32c of all before it
 * </pre>
 *
 * The applied state is among the rows, so an image says itself where it stands. These hold at any time:
 *
 * <ul>
 *   <li>A generation has exactly one, from before it becomes current; a newer one takes its place by renaming.
 *   <li>The log is durable up to an image before that has its name.
 *   <li>The log goes back to the image: only what lies before it may be deleted.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
final class Image implements Closeable {
    static final String FILE = "image";

    private static final int MAGIC = 0x43524E52;
    private static final int VERSION = 1;
    private static final int END = 0xFF;
    private static final Family[] FAMILIES = Family.values();
    private static final int BUFFER_BYTES = 1 << 20;
    private static final int BATCH_ROWS = 2048;

    /** Written bytes are pushed to the disk in steps, so that the sync at the end does not hold up everything else. */
    private static final long SYNC_STEP_BYTES = 32L << 20;

    private final Path directory;
    private final Path temporary;
    private volatile long offset;
    private volatile boolean closed;

    /**
     * @param directory that of the generation
     * @param temporary where a new one is written, in the same file system
     * @param offset position at which the file stands; -1 if there is none yet
     */
    Image(Path directory, Path temporary, long offset) {
        this.directory = directory;
        this.temporary = temporary;
        this.offset = offset;
    }

    /** Log position that a restart begins from. */
    long offset() {
        return offset;
    }

    /** What must be durable before a new image counts. */
    @FunctionalInterface
    interface Before {
        void run() throws IOException;
    }

    /**
     * Puts rows that nobody changes in the place of those that are there, unless these stand further on or the image is closed
     * meanwhile; durable when it returns.
     *
     * @throws IOException if they could not be written: the old ones stay
     */
    synchronized void write(RowView rows, long atOffset, Before before) throws IOException {
        if (atOffset < offset) {
            return;
        }
        try {
            if (writeFile(rows)) {
                before.run();
                Files.move(temporary, directory.resolve(FILE), StandardCopyOption.ATOMIC_MOVE);
                DataDirectory.syncDirectory(directory);
                offset = atOffset;
            }
        } finally {
            Files.deleteIfExists(temporary);
        }
    }

    /** Gives the file a name in another generation's directory, if it stands at or before a position. */
    synchronized boolean link(Path other, long position) throws IOException {
        if (offset > position) {
            return false;
        }
        FsDirectory.open(directory).link(FILE, FsDirectory.open(other));
        return true;
    }

    private boolean writeFile(RowView rows) throws IOException {
        CRC32C crc = new CRC32C();
        try (FileOutputStream disk = new FileOutputStream(temporary.toFile());
                DataOutputStream out = new DataOutputStream(
                        new CheckedOutputStream(new BufferedOutputStream(disk, BUFFER_BYTES), crc))) {
            out.writeInt(MAGIC);
            out.writeInt(VERSION);
            long count = 0;
            long unsynced = 0;
            for (Family family : FAMILIES) {
                try (RowCursor cursor = rows.cursor(family, SystemRows.EMPTY, null, ReadOptions.DISK)) {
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
     * Loads a file into an empty store.
     *
     * @throws CorruptStoreException if it is damaged, or of a later version
     */
    static void load(Path file, RowSink store) throws IOException {
        CRC32C crc = new CRC32C();
        long size = Files.size(file);
        try (DataInputStream in = new DataInputStream(
                new CheckedInputStream(new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES), crc))) {
            require(in.readInt() == MAGIC, file, "it is none");
            int version = in.readInt();
            if (version != VERSION) {
                throw new CorruptStoreException("image " + file + " has version " + version + ", this one reads "
                        + VERSION + ": use the version of Cairn that wrote it");
            }
            RowBatch batch = store.newBatch();
            long count = 0;
            for (int family = in.readUnsignedByte(); family != END; family = in.readUnsignedByte()) {
                require(family < FAMILIES.length, file, "family " + family);
                put(batch, FAMILIES[family], bytes(in, file, size), bytes(in, file, size));
                count++;
                if (batch.size() == BATCH_ROWS) {
                    store.write(batch);
                    batch.clear();
                }
            }
            store.write(batch);
            require(in.readLong() == count, file, "rows are missing");
            int expected = (int) crc.getValue();
            require(in.readInt() == expected, file, "its checksum is wrong");
        } catch (EOFException e) {
            throw new CorruptStoreException(damaged(file, "it ends too early"), e);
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
        require(length >= 0 && length < size, file, "a length of " + length);
        byte[] bytes = new byte[length];
        in.readFully(bytes);
        return bytes;
    }

    private static void require(boolean holds, Path file, String found) {
        if (!holds) {
            throw new CorruptStoreException(damaged(file, found));
        }
    }

    private static String damaged(Path file, String found) {
        return "image " + file + " of the rows in memory is damaged (" + found + "): restore it from a backup, or move "
                + "the data directory away and resynchronize from another node";
    }

    /** Gives up what is being written, and waits for that. */
    @Override
    public void close() {
        closed = true;
        synchronized (this) {
            // the thread that was writing has left
        }
    }
}
