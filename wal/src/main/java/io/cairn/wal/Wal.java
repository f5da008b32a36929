package io.cairn.wal;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The write-ahead log: an append-only, segmented log of bytes whose positions are replication offsets.
 *
 * <p>A <i>position</i> is the number of stream bytes before it: position N lies after byte N, like replication offset
 * N. A <i>record</i> is the data of one append: one or more complete commands. Invariants:
 *
 * <ul>
 *   <li>{@code start <= floor}, {@code start <= every pin}, {@code start <= durable <= end}.
 *   <li>A record is visible to readers, and survives a process crash, once its append returns. It is never partly
 *       visible.
 *   <li>Bytes below {@link #durable()} survive a power failure. {@code durable} advances only after the segment files,
 *       the side files and the directory have been synced.
 *   <li>Readers never get a record that fails its checksum. Sealed segments are verified on first use, not on open.
 *   <li>After a failed sync, or a failed append that could not be rolled back, the WAL is permanently <i>failed</i>:
 *       every later append and sync throws {@link LogFailedException}, but reads still work.
 * </ul>
 *
 * <p>Life cycle: {@link #open} runs {@link Recovery}, and {@link #close} records a clean shutdown and the end position.
 * In between, the identity file holds the kernel's boot id, which helps to distinguish a torn tail from corruption.
 * Opening keeps the replication ids. Other nodes may have seen bytes that were lost, so a writer must
 * {@link #identity(LogIdentity) start a new history} before it appends.
 *
 * <p>{@link SideFormat} and {@link LogState} define the file formats; {@code docs/formats.md} has an example.
 *
 * <pre>
 *   what                        guard
 *   append, parts, roll         the caller: one append at a time
 *   segments                    SegmentList
 *   sync, seal, durable         Wal.syncLock
 *   identity file, retention    Wal.stateLock; taken before syncLock, never after
 *   start, pins, floor          Pins
 *   end, durable                volatile
 *   failure                     FailureLatch
 * </pre>
 *
 * <p>The caller must serialize appends; all other methods may be called at any time.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Wal implements Closeable {
    private static final Logger logger = LoggerFactory.getLogger(Wal.class);
    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);
    private static final String LOCK = "lock";
    private static final int RECORD_BYTES_MAX = Integer.MAX_VALUE - 8;

    /** The number of full, unsynced segments at which writers should stall. */
    private static final int MAX_ROLLED = 4;

    private final Directory directory;
    private final Closeable lock;
    private final long segmentBytes;
    private final String bootId;
    private final RecoveryReport recovery;
    private final SegmentList segments;
    private final Pins pins;
    private final Retention retention;
    private final Lookup lookup;
    private final SegmentChecks checks;
    private final SideFormat.EntryWriter entryWriter = new SideFormat.EntryWriter();
    private final Listeners<Runnable> onAppend = new Listeners<>();
    private final Listeners<LongConsumer> onDurable = new Listeners<>();
    private final FailureLatch failure = new FailureLatch();

    private final Object syncLock = new Object();
    private final Object stateLock = new Object();

    private volatile long end;
    private volatile long durable;
    private volatile boolean directoryDirty;
    private volatile boolean closed;
    private volatile LogIdentity identity;
    private volatile SyncPolicy policy;

    private final LongAdder records = new LongAdder();
    private boolean rollPending; // a roll failed, so the full segment must not receive more records
    private long recordedStart; // the start stored in the identity file; guarded by stateLock
    private final LongAdder syncs = new LongAdder();

    Wal(
            Directory directory,
            Closeable lock,
            WalOptions options,
            String bootId,
            RecoveryReport report,
            List<Segment> found) {
        this.directory = directory;
        this.lock = lock;
        this.segmentBytes = options.segmentBytes();
        this.bootId = bootId;
        this.recovery = report;
        this.segments = new SegmentList(found);
        this.end = report.end();
        this.durable = report.end();
        this.identity = report.identity();
        this.policy = options.policy();
        this.pins = new Pins(found.get(0).base());
        this.recordedStart = found.get(0).base();
        this.retention = new Retention(directory, options.retentionBytes(), options.retentionMillis());
        this.lookup = new Lookup(this);
        this.checks = new SegmentChecks(lookup);
    }

    /**
     * Opens the WAL in a directory, or creates one.
     *
     * @param millis wall clock
     * @param basePosition the start position of a new WAL; an existing WAL must hold all data after this position, but
     *     older segments may have been deleted
     * @param newId supplies the replication id of a new WAL
     * @throws CorruptLogException if the WAL is corrupt in a way that a crash cannot explain; no file is modified
     * @throws LogTooNewException if a later release wrote it
     */
    public static Wal open(
            Directory directory, WalOptions options, LongSupplier millis, long basePosition, Supplier<String> newId)
            throws IOException {
        return open(directory, options, millis, basePosition, -1, newId);
    }

    /**
     * Opens or creates a WAL that continues a stream in which a database is already selected.
     *
     * @param baseDb database selected in the stream at {@code basePosition}, or -1 if none
     */
    public static Wal open(
            Directory directory,
            WalOptions options,
            LongSupplier millis,
            long basePosition,
            int baseDb,
            Supplier<String> newId)
            throws IOException {
        if (basePosition < 0) {
            throw new IllegalArgumentException("basePosition " + basePosition + " is negative");
        }
        Closeable lock = directory.lock(LOCK);
        try {
            return new LogOpener(directory, lock, options, newId).open(basePosition, baseDb, millis.getAsLong());
        } catch (IOException | RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    // ---- state

    /** The result of recovery when this WAL was opened. */
    public RecoveryReport recovery() {
        return recovery;
    }

    /** The current and former replication ids. */
    public LogIdentity identity() {
        return identity;
    }

    /**
     * Changes the replication ids. On return, the change and all previous appends are durable. Former ids that end
     * before the start of the WAL are dropped.
     */
    public void identity(LogIdentity next) throws IOException {
        synchronized (stateLock) {
            sync();
            requireUsable();
            writeState(LogState.Status.OPEN, policy, next);
        }
        logger.info(
                "WAL replication id changed, id={} previous={} previousEnd={}",
                next.id(),
                next.previousId(),
                next.previousEnd());
    }

    /** The current sync policy. */
    public SyncPolicy policy() {
        return policy;
    }

    /** Changes the sync policy. {@link GroupSync} applies it from its next iteration. */
    public void policy(SyncPolicy next) throws IOException {
        synchronized (stateLock) {
            if (next == policy) {
                return;
            }
            sync();
            requireUsable();
            writeState(LogState.Status.OPEN, next, identity);
            policy = next;
            sync(); // covers concurrent appends under the old policy
        }
    }

    /** The oldest retained position. */
    public long start() {
        return pins.start();
    }

    /** The position after the last appended byte. */
    public long end() {
        return end;
    }

    /** The position up to which all bytes are known to be on stable storage. */
    public long durable() {
        return durable;
    }

    /** The position up to which data may be sent to replicas under the current sync policy. */
    public long replicable() {
        return policy == SyncPolicy.ALWAYS ? durable : end;
    }

    /** The number of segments. */
    public int segments() {
        return segments.all().length;
    }

    /** The number of records appended since the WAL was opened. */
    public long records() {
        return records.sum();
    }

    /** The number of group syncs since the WAL was opened. */
    public long syncs() {
        return syncs.sum();
    }

    // ---- appending

    /**
     * Appends all remaining bytes of {@code bytes} as one record and returns the new end.
     *
     * @param streamDb database selected in the stream after the record, or -1 if none is selected yet
     * @param recordMillis the record's timestamp, used for lag and retention
     * @throws LogFailedException if an earlier failure stopped the WAL
     * @throws RecordInDoubtException if the write failed and could not be rolled back; the WAL is then failed
     * @throws IOException if the write failed, for example on a full disk; it is rolled back, as it is after an
     *     {@link Error}
     */
    public long append(ByteBuffer bytes, int streamDb, long recordMillis) throws IOException {
        return append(EMPTY, bytes, streamDb, recordMillis);
    }

    /** Appends two buffers as one record, as {@link #append(ByteBuffer, int, long)} does. */
    public long append(ByteBuffer prefix, ByteBuffer bytes, int streamDb, long recordMillis) throws IOException {
        requireUsable();
        long length = (long) prefix.remaining() + bytes.remaining();
        if (length == 0 || length > RECORD_BYTES_MAX) {
            throw new IllegalArgumentException("invalid record length: " + length + " bytes");
        }
        dropParts();
        Segment active = segmentFor(length);
        int prefixPosition = prefix.position();
        int bytesPosition = bytes.position();
        try {
            active.append(entryWriter, prefix, bytes, streamDb, recordMillis, durable);
        } catch (IOException | RuntimeException | Error e) {
            prefix.position(prefixPosition);
            bytes.position(bytesPosition);
            undo(active, e);
            throw e;
        }
        return added(active);
    }

    private long added(Segment active) {
        records.increment();
        long after = active.end();
        end = after;
        onAppend.each(Runnable::run);
        return after;
    }

    private Segment segmentFor(long length) throws IOException {
        Segment active = segments.active();
        // A corrupt segment counts as full, because records appended to it could not be read.
        boolean isFull = active.bytes() + length > segmentBytes || active.base() < soundFrom();
        return rollPending || (active.bytes() > 0 && isFull) ? roll(active) : active;
    }

    /**
     * Writes part of a record that is too large to buffer in memory. The record is invisible until
     * {@link #completeParts}; before that, a crash, an {@link #append} or {@link #dropParts} discards it.
     *
     * @param minRemainingBytes a lower bound on the number of bytes that follow this part
     * @throws IOException if the write failed; the entire record is discarded
     */
    public void appendPart(ByteBuffer part, long minRemainingBytes) throws IOException {
        requireUsable();
        Segment active = segments.active();
        if (active.parts() + part.remaining() > RECORD_BYTES_MAX) {
            dropParts();
            throw new IOException("record is longer than " + RECORD_BYTES_MAX + " bytes");
        }
        if (active.parts() == 0) {
            active = segmentFor(part.remaining() + minRemainingBytes);
        }
        try {
            active.appendPart(part);
        } catch (IOException | RuntimeException | Error e) {
            undo(active, e);
            throw e;
        }
    }

    /** Publishes the written parts as one record, as {@link #append(ByteBuffer, int, long)} does. */
    public long completeParts(int streamDb, long recordMillis) throws IOException {
        requireUsable();
        Segment active = segments.active();
        if (active.parts() == 0) {
            throw new IllegalStateException("no part was appended");
        }
        try {
            active.completeParts(entryWriter, streamDb, recordMillis, durable);
        } catch (IOException | RuntimeException | Error e) {
            undo(active, e);
            throw e;
        }
        return added(active);
    }

    /** Discards the parts of an incomplete record, if there are any. */
    public void dropParts() throws IOException {
        Segment active = segments.active();
        if (active.parts() > 0) {
            try {
                active.rollback();
            } catch (IOException e) {
                throw fail(e);
            }
        }
    }

    private void undo(Segment active, Throwable cause) throws RecordInDoubtException {
        try {
            active.rollback();
        } catch (IOException | RuntimeException | Error e) {
            e.addSuppressed(cause);
            fail(e);
            throw new RecordInDoubtException(e);
        }
    }

    private Segment roll(Segment full) throws IOException {
        // Files left by a failed creation are named after the full segment's end, so that end must not move.
        rollPending = true;
        Segment next = Segment.create(directory, new SideFormat.Header(full.end(), full.millis(), full.db()));
        directoryDirty = true;
        segments.add(next);
        rollPending = false;
        return next;
    }

    /**
     * Whether syncing lags too far behind appending. Appends still succeed, because appenders hold locks. A caller that
     * is about to append and holds no lock should wait until this returns false.
     */
    public boolean isBehind() {
        return rolled() >= MAX_ROLLED && failure.first() == null && !closed;
    }

    /** The number of full segments that are not yet sealed; {@link #sync} seals them. */
    public int rolled() {
        return segments.rolled();
    }

    // ---- durability

    /**
     * Makes all previous appends durable. Callers that arrive while a sync is in progress share the next one.
     *
     * @throws LogFailedException if this or an earlier sync failed; the state on disk is then unknown, and a successful
     *     retry would prove nothing
     */
    public void sync() throws IOException {
        long target = end;
        if (durable >= target && rolled() == 0) {
            return;
        }
        synchronized (syncLock) {
            requireUsable();
            if (durable >= target && rolled() == 0) {
                return;
            }
            syncAll();
        }
    }

    private void syncAll() throws IOException {
        long target = end;
        Segment[] all = segments.all(); // read after end, so it covers all data up to target
        try {
            if (directoryDirty) {
                directoryDirty = false;
                directory.sync();
            }
            for (int i = all.length - 1 - SegmentList.rolled(all); i < all.length; i++) {
                all[i].sync();
                if (i < all.length - 1) {
                    seal(all[i]);
                }
            }
            // An Error or RuntimeException may be hiding a failed sync.
        } catch (IOException | RuntimeException | Error e) {
            throw fail(e);
        }
        durable = target;
        syncs.increment();
        onDurable.each(listener -> listener.accept(target));
    }

    /** Writes the footer. A full disk only postpones this, because the segment's data is already durable. */
    private void seal(Segment segment) throws IOException {
        try {
            segment.writeFooter();
        } catch (IOException e) {
            logger.warn("cannot seal WAL segment, base={} reason={}", segment.base(), e.toString());
            return;
        }
        segment.seal();
    }

    private LogFailedException fail(Throwable cause) {
        IOException first = cause instanceof IOException failed ? failed : new IOException(cause.toString(), cause);
        return failure.fail(first, end, durable);
    }

    private void requireUsable() throws IOException {
        failure.requireNone();
        if (closed) {
            throw new IOException("The WAL is closed");
        }
    }

    /** The storage failure that stopped the WAL, or null if there was none. */
    public @Nullable IOException failure() {
        return failure.first();
    }

    /** Calls {@code listener} on the appending thread after each append; it must be cheap and must not append. */
    public Subscription onAppend(Runnable listener) {
        return onAppend.add(listener);
    }

    /** Calls {@code listener} on the syncing thread with each new durable position, in order; it must not block. */
    public Subscription onDurable(LongConsumer listener) {
        return onDurable.add(listener);
    }

    /** Calls {@code listener} once when the WAL fails, on the thread that detected the failure. */
    public Subscription onFailure(Consumer<IOException> listener) {
        return failure.add(listener);
    }

    // ---- reading

    /**
     * Opens a reader of all bytes from {@code position} onwards.
     *
     * @throws LogTruncatedException if the position is below {@link #start}
     * @throws IllegalArgumentException if it is beyond {@link #end}
     */
    public WalReader reader(long position) throws IOException {
        return new WalReader(this, position, this::end);
    }

    /** Like {@link #reader}, but reads only up to {@link #replicable}. */
    public WalReader replicaReader(long position) throws IOException {
        return new WalReader(this, position, this::replicable);
    }

    /**
     * Verifies the checksums from the record that contains the byte after {@code position} to the current end, skipping
     * records that are already verified.
     *
     * @throws CorruptLogException at the first corrupt record
     */
    public void verify(long position) throws IOException {
        checks.checkAll(position, end);
    }

    /**
     * Like {@link #verify}, but stops at the end of the segment. It may read the entire segment.
     *
     * @throws CorruptLogException if a record is corrupt; {@link #soundFrom} then moves past the segment
     */
    public void verifySegment(long position) throws IOException {
        checks.check(position);
    }

    /**
     * The position from which no corruption is known. A replica that needs earlier bytes must not be served from the
     * WAL.
     */
    public long soundFrom() {
        return checks.soundFrom();
    }

    /** The database selected in the stream at the last record boundary at or before {@code position}, or -1 if none. */
    public int streamDbAt(long position) throws IOException {
        return lookup.boundaryBefore(position).db();
    }

    /**
     * The timestamp of the record that contains or ends at {@code position}. At {@link #start} it is the timestamp of
     * the preceding record, or 0 if there never was one.
     */
    public long millisAt(long position) throws IOException {
        return lookup.millisAt(position);
    }

    /** Creates a cursor that answers {@link #millisAt} efficiently for increasing positions. */
    public RecordClock clock() {
        return new RecordClock(this);
    }

    /** The last record boundary at or before {@code position}, or the start of the WAL if there is none. */
    public long boundaryBefore(long position) throws IOException {
        return lookup.boundaryBefore(position).position();
    }

    Lookup lookup() {
        return lookup;
    }

    SegmentChecks checks() {
        return checks;
    }

    SegmentList segmentList() {
        return segments;
    }

    // ---- retention

    /**
     * Retains all data after {@code position} for a replica, until the pin is advanced or closed.
     *
     * @throws LogTruncatedException if the position is below {@link #start}
     */
    public Pin pin(long position) throws LogTruncatedException {
        return pin(position, true);
    }

    /**
     * Like {@link #pin(long)}, but also for readers that are not replicas.
     *
     * @param isReplica whether the reader could replace this node once it has caught up
     */
    public Pin pin(long position, boolean isReplica) throws LogTruncatedException {
        if (position > end) {
            throw new IllegalArgumentException("pin position " + position + " is beyond the end " + end);
        }
        return pins.add(position, isReplica);
    }

    /** A snapshot of the current pins. */
    public List<Pin> pins() {
        return pins.all();
    }

    /**
     * Raises the floor: recovery needs no data before {@code position}. Lower values are ignored. Until the first call,
     * all data is needed.
     */
    public void floor(long position) {
        pins.floor(Math.min(position, end));
    }

    /** The position before which recovery needs no data. */
    public long floor() {
        return pins.floor();
    }

    /** Changes the retention size and time; see {@link WalOptions}. */
    public void retention(long bytes, long millis) {
        retention.change(bytes, millis);
    }

    /** Adopts the sync policy and retention settings of another WAL, which this one replaces. */
    public void behaveAs(Wal other) throws IOException {
        policy(other.policy());
        retention.changeTo(other.retention);
    }

    /** The retention size in bytes; 0 means unlimited. */
    public long retentionBytes() {
        return retention.bytes();
    }

    /** Deletes the oldest sealed segments that are not protected by the retention settings, the floor or a pin. */
    public void retain(long nowMillis) throws IOException {
        retain(nowMillis, 0);
    }

    /**
     * Like {@link #retain(long)}, but overrides the retention settings, oldest segment first, until
     * {@code missingBytes} of disk space are freed. The floor and the pins are still respected.
     */
    public void retain(long nowMillis, long missingBytes) throws IOException {
        synchronized (stateLock) {
            requireUsable();
            long proven = durable; // a segment is sealed shortly before durable advances
            long next = pins.raiseStart(
                    limit -> retention.choose(segments.all(), end, Math.min(limit, proven), nowMillis, missingBytes));
            if (next > recordedStart) {
                logger.info("deleting old WAL segments, from={} to={} end={}", recordedStart, next, end);
                writeState(LogState.Status.OPEN, policy, identity);
            }
            retention.delete(segments.removeBefore(next));
        }
    }

    private void writeState(LogState.Status status, SyncPolicy nextPolicy, LogIdentity nextIdentity)
            throws IOException {
        long start = pins.start();
        LogIdentity kept = nextIdentity.reachingTo(start);
        LogState next = new LogState(status, nextPolicy, start, durable, kept, bootId);
        next.prepare(directory);
        try {
            LogState.publish(directory);
        } catch (IOException e) {
            throw fail(e); // either version of the identity file may be on disk
        }
        recordedStart = start;
        identity = kept;
    }

    /**
     * Copies this WAL up to a position, which may lie within a record, into an empty directory. Complete segments are
     * hard-linked. No append may run concurrently. If this WAL has failed, data that is not known to be durable is read
     * and written again; opening the copy verifies it.
     *
     * @param dbAtEnd database selected in the stream at {@code to}
     * @throws IOException if the copy failed; the target then holds no valid WAL
     */
    public void copyTo(Directory target, long to, int dbAtEnd, LogIdentity next) throws IOException {
        lookup.check(to);
        synchronized (stateLock) {
            if (failure.first() == null) {
                sync();
                requireUsable();
            }
            long start = pins.start();
            LogPrefix.copy(directory, segments.all(), to, dbAtEnd, target);
            new LogState(LogState.Status.CLOSED, policy, start, to, next.reachingTo(start), bootId).write(target);
        }
    }

    // ---- closing

    /**
     * Syncs and records a clean shutdown; no append may be in progress. A failed WAL instead records that the next
     * recovery must not trust the page cache.
     */
    @Override
    public void close() throws IOException {
        synchronized (stateLock) {
            if (closed) {
                return;
            }
            try {
                if (failure.first() == null) {
                    synchronized (syncLock) {
                        dropParts();
                        directoryDirty |= rollPending && Segment.removeUnfinished(directory, end);
                        syncAll(); // even if all is durable: a failed append may have been rolled back since
                        closed = true;
                    }
                    writeState(LogState.Status.CLOSED, policy, identity);
                } else {
                    LogState.distrustPageCache(directory, policy, pins.start(), durable, identity);
                }
            } finally {
                closed = true;
                for (Segment segment : segments.all()) {
                    segment.closeWriters();
                }
                lock.close();
            }
        }
        logger.info("WAL closed, id={} start={} end={} durable={}", identity.id(), start(), end, durable);
    }
}
