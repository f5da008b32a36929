package io.cairn.engine.keyspace.state;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowStore;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Manages the <em>early</em> versions, whose rows are written before the commit that makes them reachable. Until then
 * such a version is marked as garbage. After a crash, the recovered state either has the mark or does not know the
 * version at all (see {@link #markUnknown}).
 *
 * <p><i>Thread-safe.</i>
 */
public final class EarlyVersions {
    private final RowStore store;
    private final Versions versions;
    private final StateRows stateRows;
    private final WriteStatus status;
    private final CommitLock commitLock;

    EarlyVersions(RowStore store, Versions versions, StateRows stateRows, WriteStatus status, CommitLock commitLock) {
        this.store = store;
        this.versions = versions;
        this.stateRows = stateRows;
        this.status = status;
        this.commitLock = commitLock;
    }

    /** Allocates an early version, and marks it as garbage. */
    public long allocate() {
        RowBatch rowBatch = store.newBatch();
        commitLock.lock();
        try {
            status.requireWritable();
            long version = versions.nextEarly();
            rowBatch.put(Family.SYSTEM, SystemRows.trashedVersion(version), SystemRows.EMPTY);
            stateRows.write(rowBatch);
            return version;
        } finally {
            commitLock.unlock();
        }
    }

    /** Records that an early version has been committed or abandoned. */
    public void ended(long earlyVersion) {
        versions.ended(earlyVersion);
    }

    /** Returns whether a version that was found marked as garbage really is garbage. */
    public boolean isGarbage(long version) {
        // The order matters: a commit first removes the mark and then ends the early version.
        return !versions.isEarly(version)
                && store.get(Family.SYSTEM, SystemRows.trashedVersion(version), ReadMode.DISK) != null;
    }

    /**
     * Marks as garbage the rows of early versions whose mark and version number were lost in a crash, and ensures that
     * those numbers are not reused.
     */
    void markUnknown() {
        byte[] from = SystemRows.versionStart(versions.last() + 1);
        byte[] to = SystemRows.versionStart(Long.MAX_VALUE);
        RowBatch marks = store.newBatch();
        for (Family family : List.of(Family.ROWS, Family.SCORES)) {
            try (RowCursor rows = store.cursor(family, from, to, ReadMode.DISK)) {
                rows.seekToFirst();
                while (rows.valid()) {
                    long version = ByteBuffer.wrap(rows.key()).getLong();
                    versions.taken(version);
                    marks.put(Family.SYSTEM, SystemRows.trashedVersion(version), SystemRows.EMPTY);
                    rows.seek(SystemRows.versionStart(version + 1));
                }
            }
        }
        if (marks.size() > 0) {
            stateRows.write(marks); // includes the version counter, so a marked version is never allocated again
        }
    }
}
