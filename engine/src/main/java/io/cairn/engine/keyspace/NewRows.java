package io.cairn.engine.keyspace;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowFiles;
import io.cairn.engine.rows.StorageException;
import org.jspecify.annotations.Nullable;

/**
 * Where the rows of a new collection go that is built as a whole: into the batch, or, if they are many, into files that the store
 * takes in at once, before the commit that makes the collection reachable.
 *
 * <p>Rows are put under {@link #newVersion}, each once, and are readable after {@link #finish}.
 *
 * <p>Rows in files are there whatever becomes of the batch. So their version is marked as garbage from the start, and the commit takes the mark
 * back. {@link Keyspace#isGarbage} tells the collector of versions that are still under way.
 *
 * <p>A start marks all versions with rows that the applied state does not know: a crash may take the mark, but not the files. (Rejected:
 * deleting these rows in one range, which needs room on a disk that they may have filled.)
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class NewRows implements AutoCloseable {
    /** A file for fewer costs more than their share of what is written, flushed and merged together. */
    public static final long FILED_ROWS_LEAST = 1 << 15;

    private final CommandBatch batch;
    private final @Nullable RowFiles files;
    private long heldBytes;

    /** For about so many rows. */
    public NewRows(CommandBatch batch, long count) {
        this.batch = batch;
        this.files = count >= FILED_ROWS_LEAST && batch.mayWaitForDisk()
                ? batch.current().store().newFiles()
                : null;
    }

    /** A version to put rows under. */
    public long newVersion() {
        return files == null ? batch.newVersion() : newEarlyVersion();
    }

    private long newEarlyVersion() {
        Keyspace keyspace = batch.current();
        long version = keyspace.newEarlyVersion();
        batch.whenEnded(new Outcome() {
            @Override
            public void committed(long offset) {
                keyspace.ended(version);
            }

            @Override
            public void failed(StorageException failure) {
                keyspace.ended(version);
            }
        });
        return batch.trash.allocatedEarly(version);
    }

    /** Puts a row. */
    public void put(Family family, byte[] key, byte[] value) {
        if (files == null) {
            batch.putNewRow(family, key, value);
        } else {
            files.put(family, key, value);
            hold(files.heapBytes());
        }
    }

    private void hold(long bytes) {
        long more = bytes - heldBytes;
        if (more != 0) {
            heldBytes = bytes;
            batch.wants().count(more);
        }
    }

    /** Says that all rows were put. */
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
