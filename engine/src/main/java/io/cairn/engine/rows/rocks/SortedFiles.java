package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowLimits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * Writes rows that arrive in key order directly to SST files, and ingests those. Unlike a table that must be sorted, it
 * holds only a small group of rows in memory.
 *
 * <p>A file starts without compression if its first rows would not shrink, and ends as soon as later ones would.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class SortedFiles implements AutoCloseable {
    private static final int GROUP_BYTES = 512 << 10;
    private static final long FILE_BYTES = 64 << 20;

    private record Row(byte[] key, byte[] value) {}

    private final RocksDatabase database;
    private final RocksWriter writer;
    private final SstIngester ingester;
    private final Family family;
    private final List<Row> group = new ArrayList<>();
    private long groupBytes;
    private @Nullable SstFile file;
    private boolean isCompressed;

    public SortedFiles(RocksDatabase database, RocksWriter writer, SstIngester ingester, Family family) {
        this.database = database;
        this.writer = writer;
        this.ingester = ingester;
        this.family = family;
    }

    /** Adds a row whose key is greater than all previous ones. */
    public void put(int namespace, byte[] key, byte[] value) {
        RowLimits.requireKey(key);
        group.add(new Row(family.fullKey(namespace, key), value));
        groupBytes += (long) key.length + value.length;
        if (groupBytes >= GROUP_BYTES) {
            database.work("write an SST file", db -> writeGroup());
        }
    }

    /** Makes all rows durable. */
    public void flush() {
        database.work("write an SST file", db -> {
            if (!group.isEmpty()) {
                writeGroup();
            }
            ingestFile();
        });
    }

    private void writeGroup() throws RocksDBException, IOException {
        if (file != null && file.bytes() >= FILE_BYTES) {
            ingestFile();
        }
        if ((file == null || !isCompressed) && isGroupCompressible() != isCompressed) {
            ingestFile();
            isCompressed = !isCompressed;
        }
        writer.requireSpace("write an SST file", groupBytes);
        SstFile out = file;
        if (out == null) {
            out = new SstFile(
                    database.tuning(), family, RocksTuning.Placement.bottommost(isCompressed), ingester.nextFile());
            file = out;
        }
        for (Row row : group) {
            out.put(row.key, row.value);
        }
        group.clear();
        groupBytes = 0;
    }

    private boolean isGroupCompressible() {
        if (!database.tuning().compressesWithLz4(family)) {
            return true;
        }
        CompressionSample sample = new CompressionSample(database.tuning().blockBytes(family));
        for (int i = 0; i < group.size() && !sample.isFull(); i++) {
            sample.add(group.get(i).key.length, group.get(i).value);
        }
        return sample.shrinks();
    }

    private void ingestFile() throws RocksDBException, IOException {
        try (SstFile complete = file) {
            file = null;
            if (complete != null) {
                complete.finish();
                ingester.ingest(family, complete.path());
            }
        }
    }

    /** Discards the rows since the last flush that are not durable yet. It may follow the closing of the database. */
    @Override
    public void close() throws IOException {
        SstFile open = file;
        file = null;
        if (open != null) {
            open.close();
        }
    }
}
