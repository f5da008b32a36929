package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.platform.SystemError;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * Translates RocksDB errors into exceptions whose messages tell the operator what to do.
 *
 * <p><i>Immutable.</i>
 */
public final class RocksFailures {
    private RocksFailures() {}

    /**
     * The exception for a failed read: {@link WouldBlockException} if the read needed disk I/O that was not allowed.
     */
    public static RuntimeException ofRead(RocksDBException e) {
        return code(e) == Status.Code.Incomplete ? WouldBlockException.INSTANCE : of("read", e);
    }

    /** The exception for a RocksDB failure in the operation {@code what}. */
    public static StorageException of(String what, RocksDBException e) {
        String message = "row store could not " + what + ": " + e.getMessage();
        Status status = e.getStatus();
        if (code(e) == Status.Code.Corruption) {
            return corrupt(what, e);
        }
        if (status != null && status.getSubCode() == Status.SubCode.NoSpace) {
            return new StoreFullException(message + ": free some disk space", e);
        }
        return new StorageException(message, e);
    }

    /** The exception for a database that cannot be opened. */
    static StorageException ofOpen(Path directory, RocksDBException e) {
        return SystemError.isDataLoss(e) ? corrupt("open " + directory, e) : of("open " + directory, e);
    }

    static CorruptStoreException corrupt(String what, RocksDBException e) {
        return new CorruptStoreException(
                "row store could not " + what + ": " + e.getMessage() + CorruptStoreException.ADVICE, e);
    }

    /** The exception for a file system failure in the operation {@code what} on the database's files. */
    public static StorageException of(String what, IOException e) {
        String message = "row store could not " + what + ": " + e;
        return SystemError.NO_SPACE.isReportedBy(e)
                ? new StoreFullException(message + ": free some disk space", e)
                : new StorageException(message, e);
    }

    /** Whether an operation was cancelled or has reached a limit. */
    static boolean isIncomplete(RocksDBException e) {
        return code(e) == Status.Code.Incomplete;
    }

    /** Whether a system call has failed. */
    static boolean isIoError(RocksDBException e) {
        return code(e) == Status.Code.IOError;
    }

    /** Whether RocksDB rejected a request as invalid, as it does if a column family does not exist. */
    static boolean isInvalidArgument(RocksDBException e) {
        return code(e) == Status.Code.InvalidArgument;
    }

    /** Whether a compaction of given files was refused or stopped, and left the database as it was. */
    static boolean isDeclined(RocksDBException e) {
        Status.Code code = code(e);
        return code == Status.Code.InvalidArgument || code == Status.Code.Aborted || code == Status.Code.Incomplete;
    }

    private static Status.@Nullable Code code(RocksDBException e) {
        Status status = e.getStatus();
        return status == null ? null : status.getCode();
    }
}
