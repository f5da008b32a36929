package io.cairn.wal;

import io.cairn.platform.files.Directory;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * What a node commits to: a {@link Wal}, or {@link NoWal} if the WAL is disabled. It has the operations that make sense
 * for both. Reading and copying exist only in {@link Wal}. A feature that needs them is given a {@code Wal} where it is
 * created, and is not created without one.
 *
 * <p><i>Thread-safe.</i>
 */
public interface CommitLog extends Closeable {
    /** Whether this is a {@link Wal}. */
    boolean isEnabled();

    /** Whether this log was created empty, instead of being recovered from an earlier one. */
    boolean isNew();

    /** The oldest retained position. */
    long start();

    /** The position after the last appended byte. */
    long end();

    /** The position up to which all bytes are known to be on stable storage, or -1 without a WAL. */
    long durable();

    /**
     * The position up to which data may be sent to replicas, or -1 without a WAL. That data is {@linkplain #release
     * released}, and under {@link SyncPolicy#ALWAYS} also durable.
     */
    long replicable();

    /** The current sync policy. */
    SyncPolicy policy();

    /** Changes the sync policy. {@link GroupSync} applies it from its next iteration. */
    void policy(SyncPolicy next) throws IOException;

    /** Changes the retention size and time; see {@link WalOptions}. */
    void retention(long bytes, long millis);

    /** Passes the sync policy and the retention settings to a log that replaces this one. */
    void copySettingsTo(CommitLog next) throws IOException;

    /**
     * Retains all data after {@code position} for a replica, until the pin is advanced or closed.
     *
     * @throws WalTruncatedException if the position is below {@link #start}
     */
    default Pin pin(long position) throws WalTruncatedException {
        return pin(position, true);
    }

    /**
     * Like {@link #pin(long)}, but also for readers that are not replicas.
     *
     * @param isReplica whether the reader could replace this node once it has caught up
     */
    Pin pin(long position, boolean isReplica) throws WalTruncatedException;

    /** A snapshot of the current pins. */
    List<Pin> pins();

    /** The current and former replication ids. */
    WalIdentity identity();

    /**
     * Changes the replication ids. On return, the change and all previous appends are durable. Former ids that end
     * before the start of the WAL are dropped.
     */
    void identity(WalIdentity next) throws IOException;

    /**
     * Appends a prefix and parts as one record, without first copying them into one buffer, and returns the new end. The
     * record is withheld from replicas until it is {@linkplain #release released}.
     */
    long append(ByteBuffer prefix, List<ByteBuffer> parts, int streamDb, long recordMillis) throws IOException;

    /** Lets replicas receive all records up to a position that an append has returned. Lower values are ignored. */
    void release(long position);

    /**
     * Whether syncing lags too far behind appending. Appends still succeed, because appenders hold locks. A caller that
     * is about to append and holds no lock should wait until this returns false.
     */
    boolean isBehind();

    /**
     * Makes all previous appends durable. Callers that arrive while a sync is in progress share the next one.
     *
     * @throws WalFailedException if this or an earlier sync failed; the state on disk is then unknown, and a successful
     *     retry would prove nothing
     */
    void sync() throws IOException;

    /** Whether a sync is in progress. */
    boolean isSyncing();

    /** The storage failure that stopped the WAL, or null if there was none. */
    @Nullable
    IOException failure();

    /** Calls {@code listener} on the syncing thread with each new durable position, in order; it must not block. */
    Subscription onDurable(LongConsumer listener);

    /** Calls {@code listener} once when the WAL fails, on the thread that detected the failure. */
    Subscription onFailure(Consumer<IOException> listener);

    /**
     * The position from which no corruption is known. A replica that needs earlier bytes must not be served from the
     * WAL.
     */
    long intactFrom();

    /** The base positions of the segments, in ascending order. */
    List<Long> bases();

    /**
     * Verifies both files of a segment, even if it has been verified before, and returns the size of its records.
     *
     * @param files this WAL's directory, through which the caller can bypass the page cache
     * @throws CorruptWalException if the segment is corrupt or unreadable; {@link #intactFrom} then moves past it
     */
    long scrubSegment(long base, Directory files) throws IOException;

    /**
     * Verifies the identity file, and rewrites it from memory if it is corrupt. Returns whether it was intact.
     *
     * @param files this WAL's directory, through which the caller can bypass the page cache
     */
    boolean scrubIdentity(Directory files) throws IOException;
}
