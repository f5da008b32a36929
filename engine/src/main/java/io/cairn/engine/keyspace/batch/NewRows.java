package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.state.EarlyVersions;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.LiveSize;
import io.cairn.engine.keyspace.state.RowSizes;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowFiles;
import io.cairn.engine.rows.StorageException;
import org.jspecify.annotations.Nullable;

/**
 * The destination for the rows of a new collection that is built all at once. A few rows go into the batch. Many go
 * into SST files, which the store ingests immediately, before the commit that makes the collection reachable.
 *
 * <p>Each row is put once under {@link #newVersion} and is readable after {@link #finish}.
 *
 * <p>Ingested rows exist whether or not the batch commits. Their version is therefore marked as garbage from the start,
 * and the commit removes the mark. {@link EarlyVersions#isGarbage} keeps the collector away from versions that are still
 * being built.
 *
 * <p>A crash may lose the mark but not the files, so at startup every version with rows that the applied state does not
 * know is marked. Deleting those rows with a range deletion instead would need space on a disk that they may have
 * filled.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class NewRows implements AutoCloseable {
    /**
     * For fewer rows, a separate file costs more than sending them through the normal write, flush and compaction path.
     */
    public static final long MIN_INGESTED_ROWS = 1 << 15;

    private final CommandBatch batch;
    private final @Nullable RowFiles files;
    private final RowSizes ingested;
    private long heldBytes;

    /** Creates a destination for about {@code count} rows. */
    public NewRows(CommandBatch batch, long count) {
        this.batch = batch;
        this.files = count >= MIN_INGESTED_ROWS
                        && batch.mayWaitForDisk()
                        && batch.current().store() instanceof DiskStore disk
                ? disk.newFiles()
                : null;
        LiveSize size = files == null ? null : batch.current().liveSize();
        this.ingested = size == null ? new RowSizes() : size.newSizes();
    }

    /** Allocates the version under which the rows are put. */
    public long newVersion() {
        return files == null ? batch.rows().newVersion() : newEarlyVersion();
    }

    private long newEarlyVersion() {
        Keyspace keyspace = batch.current();
        long version = keyspace.earlyVersions().allocate();
        batch.whenEnded(new Outcome() {
            @Override
            public void committed(long offset) {
                keyspace.earlyVersions().ended(version);
            }

            @Override
            public void failed(StorageException failure) {
                keyspace.earlyVersions().ended(version);
            }
        });
        return batch.trash.allocatedEarly(version, ingested);
    }

    /** Returns whether the rows go into SST files, so that the batch does not keep them. */
    public boolean isIngested() {
        return files != null;
    }

    /** Puts a row. */
    public void put(Family family, byte[] key, byte[] value) {
        if (files == null) {
            batch.rows().putNew(family, key, value);
        } else {
            files.put(family, key, value);
            ingested.addRow(family, key, value);
            hold(files.heapBytes());
        }
    }

    private void hold(long bytes) {
        long more = bytes - heldBytes;
        if (more != 0) {
            heldBytes = bytes;
            batch.needs().count(more);
        }
    }

    /** Completes the collection after the last row. */
    public void finish() {
        if (files != null) {
            files.finish();
        }
    }

    @Override
    public void close() {
        hold(0);
    }
}
