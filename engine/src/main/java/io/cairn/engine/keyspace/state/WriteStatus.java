package io.cairn.engine.keyspace.state;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Refusal;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.StorageException;
import io.cairn.wal.CommitLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether a {@link Keyspace} accepts writes, and the error reply if it does not.
 *
 * <ul>
 *   <li>A failure of a commit, the row store or the WAL stops all writes until the storage is reopened.
 *   <li>A repair freezes the keyspace while it copies the rows.
 *   <li>A refusal, as on a full disk, affects only one commit, and the next one may succeed.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
public final class WriteStatus {
    private static final Logger LOG = LoggerFactory.getLogger(WriteStatus.class);
    private static final String RENEWABLE =
            ". Reads continue, and writes resume automatically once the cause is fixed.";
    private static final String CORRUPT = ". Reads continue.";
    private static final String PERMANENT = ". Reads continue. Check the server log and the disk, then restart.";

    private final RowStore store;
    private final CommitLog wal;
    private final AppliedState state;
    private volatile @Nullable StorageException failure;
    private volatile @Nullable Throwable walClosed; // why the closed WAL has not been replaced
    private volatile @Nullable StorageException refused; // why the last commit was refused, if the next may succeed
    private volatile boolean isFrozen;

    WriteStatus(RowStore store, CommitLog wal, AppliedState state) {
        this.store = store;
        this.wal = wal;
        this.state = state;
    }

    /** Why nothing can be written to this keyspace any more, as an error reply, or null. */
    public @Nullable String failure() {
        Throwable cause = failure;
        cause = cause == null ? store.failure() : cause;
        cause = cause == null ? wal.failure() : cause;
        cause = cause == null ? walClosed : cause;
        if (isFrozen || cause == null) {
            return isFrozen ? Refusal.REPAIRING.text() : null;
        }
        String outlook = cause instanceof CorruptStoreException ? CORRUPT : isRenewable() ? RENEWABLE : PERMANENT;
        return Refusal.STORAGE_FAILURE.text() + ": " + cause.getMessage() + outlook;
    }

    /** Refuses all writes until the storage is reopened. */
    public void stopWrites(String what, Throwable cause) {
        if (failure == null) {
            latch(what, cause);
        }
    }

    /** Refuses all writes, because the WAL was closed and its replacement could not be opened. The rows stay intact. */
    public void walClosed(Throwable cause) {
        if (walClosed == null) {
            LOG.error(
                    "writes stopped reason={} what=\"the WAL could not be replaced\" offset={}",
                    Refusal.STORAGE_FAILURE.code(),
                    state.offset(),
                    cause);
        }
        walClosed = cause;
    }

    /** Returns whether writes are refused for a repair. */
    public boolean isFrozen() {
        return isFrozen;
    }

    /** Why the last write was refused, as an error reply, or null if it was not; the next one may succeed. */
    public @Nullable String refusal() {
        StorageException last = refused;
        return last == null || isFrozen ? failure() : last.getMessage();
    }

    /** Returns whether the rows reflect the last commit, regardless of the WAL's state. */
    public boolean hasIntactRows() {
        return failure == null && store.failure() == null;
    }

    /**
     * Returns whether reopening the store and the WAL, as a restart would, may clear the failure that stopped writes.
     */
    public boolean isRenewable() {
        Throwable cause = failure;
        cause = cause == null ? store.failure() : cause;
        return !isFrozen
                && (cause == null || (store instanceof DiskStore && !(cause instanceof CorruptStoreException)));
    }

    /** Takes over the latched failure of a keyspace that has the same rows. */
    void inherit(WriteStatus former) {
        failure = former.failure;
    }

    void freeze(boolean frozen) {
        isFrozen = frozen;
    }

    /** Records that a commit was refused before it had any effect. */
    void refused(StorageException cause) {
        refused = cause;
    }

    /** Records that a commit was appended to the WAL. */
    void accepted() {
        if (refused != null) {
            refused = null;
        }
    }

    /** Returns whether a failure has been {@linkplain #latch latched}. */
    boolean isLatched() {
        return failure != null;
    }

    /** Throws the error reply if writes are stopped. */
    void requireWritable() {
        String reason = failure();
        if (reason != null) {
            throw new StorageException(reason);
        }
    }

    /** Stops all writes, and returns the exception to throw. */
    StorageException latch(String what, Throwable cause) {
        LOG.error(
                "writes stopped reason={} what=\"{}\" offset={}",
                Refusal.STORAGE_FAILURE.code(),
                what,
                state.offset(),
                cause);
        failure = cause instanceof StorageException known ? known : new StorageException(what + ": " + cause, cause);
        return new StorageException(String.valueOf(failure()), cause);
    }
}
