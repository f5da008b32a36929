package io.cairn.engine.rows;

import java.nio.file.Path;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The changed rows of one batch that do not fit into the heap, in temporary files.
 *
 * <p>Until the commit only the batch reads them, so a rollback or a crash has nothing to undo. The
 * {@linkplain DiskStore#commit commit} attaches them to a memtable, as its newest rows. They are then read and flushed
 * with that memtable, which makes them atomic like any other rows. {@link Family#SYSTEM} is never spilled.
 *
 * <p>Life cycle: {@link DiskStore#newSpill}, writes by one thread, and then reads by any thread that has
 * {@linkplain #retain retained} it. The last {@link #close} deletes the files.
 *
 * <p><i>Thread-safe.</i>
 */
public interface Spill extends AutoCloseable {
    /** Moves the changes of a batch here, except those of SYSTEM, which stay in it. */
    void take(RowBatch batch);

    /** Returns the row of a full key or {@link RowChanges#DELETED}, or null if it has not been changed. */
    byte @Nullable [] find(Family family, byte[] key);

    /** Returns false only if no row in the range has been changed. */
    boolean mayHave(Family family, byte[] from, byte @Nullable [] to);

    /**
     * Opens a cursor over the changes in a range. A deletion has the value {@link RowChanges#DELETED}.
     *
     * @param isDeleted tests whether a newer layer has deleted a key, which then counts as deleted here
     */
    RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, Predicate<byte[]> isDeleted);

    /** Opens a cursor over all changes of a column family. */
    default RowCursor cursor(Family family) {
        return cursor(family, new byte[0], null, key -> false);
    }

    /** Returns a range that contains all rows of a column family that were put, or null if there are none. */
    @Nullable
    RowRange puts(Family family);

    /** Keeps bytes under a number, for the batch alone. They are no part of the commit. */
    void park(long number, byte[] bytes);

    /** Returns the bytes that were last parked under a number. */
    byte[] parked(long number);

    /** Writes the SST files that the flush will ingest. No change may follow. */
    void finish();

    /** Returns the synced SST file of each column family that has changes, after {@link #finish}. */
    Map<Family, Path> files();

    /** Keeps the rows readable until one more {@link #close}. Returns false if they have been deleted. */
    boolean retain();

    @Override
    void close();
}
