package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.StateKeys;
import io.cairn.engine.rows.StorageException;
import io.cairn.platform.SystemError;
import io.cairn.platform.files.StateFile;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a second copy of the {@linkplain StateKeys state rows} of an open database, so that a salvage does not depend
 * on one block.
 *
 * <pre>
 *   STATE := "STA1" sequence(8) length(4) applied row length(4) layout row crc32c(4)
 * </pre>
 *
 * <p>The copy is valid only while the database has the recorded sequence number and no incomplete flush. It is not
 * synced, because a stale or torn copy is detected and ignored.
 *
 * <p><i>Thread-safe.</i>
 */
public final class StateCopy {
    private static final Logger LOG = LoggerFactory.getLogger(StateCopy.class);
    private static final String FILE = "STATE";
    private static final int MAGIC = 0x53544131;
    private static final List<byte[]> KEYS = List.of(StateKeys.APPLIED, StateKeys.LAYOUT);

    private final RocksDatabase database;
    private final Path directory;

    // Guarded by this.
    private long sequence = -1;
    private Map<byte[], byte[]> rows = Map.of();
    private boolean isFailing;

    public StateCopy(RocksDatabase database, Path directory) {
        this.database = database;
        this.directory = directory;
    }

    /** Rewrites the copy if the database has changed. No flush may run concurrently. */
    public synchronized void update() {
        long latest = latestSequence(database);
        try {
            if (latest != sequence && database.get(Family.SYSTEM, SstIngester.INTENT, ReadMode.DISK) == null) {
                rows = currentRows();
                if (rows.size() == KEYS.size()) {
                    write(latest);
                }
                sequence = latest;
            }
            isFailing = false;
        } catch (IOException | StorageException e) {
            if (!isFailing) {
                LOG.warn("cannot update the copy of the applied state; will retry reason=\"{}\"", e.toString());
            }
            isFailing = true;
        }
    }

    private Map<byte[], byte[]> currentRows() {
        Map<byte[], byte[]> current = new TreeMap<>(Arrays::compareUnsigned);
        for (byte[] key : KEYS) {
            byte[] row;
            try {
                row = database.get(Family.SYSTEM, key, ReadMode.DISK);
            } catch (CorruptStoreException e) {
                // The last flush has not changed the layout if the lookup reaches an older file.
                row = Arrays.equals(key, StateKeys.LAYOUT) && !isFailing && isInOlderFile(e) ? rows.get(key) : null;
                if (row == null) {
                    throw e;
                }
            }
            if (row != null) {
                current.put(key, row);
            }
        }
        return current;
    }

    /** Whether the corrupt file has only rows that the last copy had seen. */
    private boolean isInOlderFile(CorruptStoreException e) {
        return database.sstFiles(Family.SYSTEM).stream()
                .anyMatch(file -> file.lastSequence() <= sequence
                        && String.valueOf(e.getMessage()).contains("/" + file.name()));
    }

    private void write(long atSequence) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeInt(MAGIC);
        out.writeLong(atSequence);
        for (byte[] row : rows.values()) {
            out.writeInt(row.length);
            out.write(row);
        }
        out.writeInt(StateFile.checksum(bytes.toByteArray(), 0, bytes.size()));
        Files.write(directory.resolve(FILE), bytes.toByteArray());
    }

    /** Returns the copied rows of a stopped store if they are those of the database, and otherwise no rows. */
    static Map<byte[], byte[]> read(Path store, RocksDatabase database) throws IOException {
        Map<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);
        ByteBuffer bytes;
        try {
            bytes = ByteBuffer.wrap(Files.readAllBytes(store.resolve(FILE)));
        } catch (IOException e) {
            if (SystemError.isDataLoss(e)) {
                return rows;
            }
            throw e;
        }
        int checked = bytes.limit() - Integer.BYTES;
        if (checked >= Integer.BYTES + Long.BYTES
                && bytes.getInt(checked) == StateFile.checksum(bytes.array(), 0, checked)
                && bytes.getInt() == MAGIC
                && bytes.getLong() == latestSequence(database)) {
            for (byte[] key : KEYS) {
                byte[] row = new byte[bytes.getInt()];
                bytes.get(row);
                rows.put(key, row);
            }
        }
        return rows;
    }

    private static long latestSequence(RocksDatabase database) {
        long[] latest = new long[1];
        database.work("read its statistics", db -> latest[0] = db.getLatestSequenceNumber());
        return latest[0];
    }
}
