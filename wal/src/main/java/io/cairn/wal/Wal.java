package io.cairn.wal;

import io.cairn.platform.files.Directory;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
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
 *   <li>Replicas get only the records that are {@linkplain #release released}. The record of a commit is released by its
 *       writer, and every other record by its append.
 *   <li>Bytes below {@link #durable()} survive a power failure. {@code durable} advances only after the segment files,
 *       the side files and the directory have been synced.
 *   <li>Readers never get a record that fails its checksum. Sealed segments are verified on first use, not on open.
 *   <li>After a failed sync, or a failed append that could not be rolled back, the WAL is permanently <i>failed</i>:
 *       every later append and sync throws {@link WalFailedException}, but reads still work.
 * </ul>
 *
 * <p>Life cycle: {@link #open} runs {@link Recovery}, and {@link #close} records a clean shutdown and the end position.
 * In between, the identity file holds the kernel's boot id, which helps to distinguish a torn tail from corruption.
 * Opening keeps the replication ids. Other nodes may have seen bytes that were lost, so a writer must
 * {@link #identity(WalIdentity) start a new history} before it appends.
 *
 * <p>{@link SideFormat} and {@link WalState} define the file formats; the test resource {@code files.txt} has an example.
 *
 * <pre>
 *   what                        guard
 *   append, parts, roll         Appender; the caller runs one append at a time
 *   segments                    SegmentList
 *   sync, seal, durable         Syncer.lock
 *   identity file, retention    Wal.stateLock; taken before Syncer.lock, never after
 *   start, pins, floor          Pins
 *   end, durable, failure       WalStatus
 * </pre>
 *
 * <p>The caller must serialize appends; all other methods may be called at any time.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Wal implements CommitLog {
    private static final Logger logger = LoggerFactory.getLogger(Wal.class);
    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);
    private static final String LOCK = "lock";

    /** The number of full, unsynced segments at which writers should stall. */
    private static final int MAX_ROLLED = 4;

    /** The end of the WAL that is probably still in the page cache. */
    private static final long CACHED_BYTES = 256 << 20;

    private final Directory directory;
    private final Closeable lock;
    private final String bootId;
    private final RecoveryReport recovery;
    private final SegmentList segments;
    private final Pins pins;
    private final Retention retention;
    private final Lookup lookup;
    private final SegmentChecks checks;
    private final WalStatus status;
    private final Syncer syncer;
    private final Appender appender;

    private final AtomicLong released;
    private final Listeners<Runnable> onRelease = new Listeners<>();

    private final Object stateLock = new Object();

    private volatile WalIdentity identity;
    private volatile SyncPolicy policy;

    private long recordedStart; // the start stored in the identity file; guarded by stateLock
    private long recordedDurable; // likewise

    Wal(
            Directory directory,
            Closeable lock,
            WalOptions options,
            String bootId,
            RecoveryReport report,
            List<Segment> found) {
        this.directory = directory;
        this.lock = lock;
        this.bootId = bootId;
        this.recovery = report;
        this.segments = new SegmentList(found);
        this.status = new WalStatus(report.end());
        this.released = new AtomicLong(report.end());
        this.identity = report.identity();
        this.policy = options.policy();
        this.pins = new Pins(found.get(0).base());
        this.recordedStart = found.get(0).base();
        this.recordedDurable = report.end();
        this.retention = new Retention(directory, options.retentionBytes(), options.retentionMillis());
        this.lookup = new Lookup(segments, pins, status);
        this.checks = new SegmentChecks(lookup);
        this.syncer = new Syncer(directory, segments, status);
        this.appender = new Appender(directory, options.segmentBytes(), segments, checks, status, syncer);
    }

    /**
     * Opens the WAL in a directory, or creates one.
     *
     * @param millis wall clock
     * @param basePosition the start position of a new WAL; an existing WAL must hold all data after this position, but
     *     older segments may have been deleted or be corrupt
     * @param newId supplies the replication id of a new WAL
     * @throws CorruptWalException if the WAL is corrupt in a way that a crash cannot explain; no file is modified
     * @throws WalTooNewException if a later release wrote it
     */
    public static Wal open(
            Directory directory, WalOptions options, LongSupplier millis, long basePosition, Supplier<String> newId)
            throws IOException {
        return open(directory, options, millis, basePosition, -1, newId, TornBytes.DISCARD);
    }

    /**
     * Opens or creates a WAL that continues a stream in which a database is already selected.
     *
     * @param baseDb database selected in the stream at {@code basePosition}, or -1 if none
     * @param torn receives the bytes of a torn tail
     */
    public static Wal open(
            Directory directory,
            WalOptions options,
            LongSupplier millis,
            long basePosition,
            int baseDb,
            Supplier<String> newId,
            TornBytes torn)
            throws IOException {
        if (basePosition < 0) {
            throw new IllegalArgumentException("basePosition " + basePosition + " is negative");
        }
        Closeable lock = directory.lock(LOCK);
        try {
            return new WalOpener(directory, lock, options, newId).open(basePosition, baseDb, millis.getAsLong(), torn);
        } catch (IOException | RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    /** Returns the log as a WAL, for a caller that cannot be reached if the WAL is disabled. */
    public static Wal require(CommitLog log) {
        if (log instanceof Wal wal) {
            return wal;
        }
        throw new IllegalStateException("WAL is required");
    }

    // ---- state

    @Override
    public boolean isEnabled() {
        return true;
    }

    @Override
    public boolean isNew() {
        return recovery.created();
    }

    /** The result of recovery when this WAL was opened. */
    public RecoveryReport recovery() {
        return recovery;
    }

    @Override
    public WalIdentity identity() {
        return identity;
    }

    @Override
    public void identity(WalIdentity next) throws IOException {
        synchronized (stateLock) {
            sync();
            status.requireUsable();
            writeState(WalState.Status.OPEN, policy, next);
        }
        logger.info(
                "WAL replication ID changed id={} previous={} previousEnd={}",
                next.id(),
                next.previousId(),
                next.previousEnd());
    }

    @Override
    public SyncPolicy policy() {
        return policy;
    }

    @Override
    public void policy(SyncPolicy next) throws IOException {
        synchronized (stateLock) {
            if (next == policy) {
                return;
            }
            sync();
            status.requireUsable();
            writeState(WalState.Status.OPEN, next, identity);
            policy = next;
            sync(); // covers concurrent appends under the old policy
        }
    }

    @Override
    public long start() {
        return pins.start();
    }

    @Override
    public long end() {
        return status.end();
    }

    @Override
    public long durable() {
        return status.durable();
    }

    @Override
    public long replicable() {
        return policy == SyncPolicy.ALWAYS ? Math.min(durable(), released.get()) : released.get();
    }

    /** The number of segments. */
    public int segments() {
        return segments.all().length;
    }

    /** The number of records appended since the WAL was opened. */
    public long records() {
        return appender.records();
    }

    /** The number of group syncs since the WAL was opened. */
    public long syncs() {
        return syncer.syncs();
    }

    @Override
    public boolean isSyncing() {
        return syncer.isSyncing();
    }

    // ---- appending

    /**
     * Appends all remaining bytes of {@code bytes} as one record and returns the new end.
     *
     * @param streamDb database selected in the stream after the record, or -1 if none is selected yet
     * @param recordMillis the record's timestamp, used for lag and retention
     * @throws WalFailedException if an earlier failure stopped the WAL
     * @throws RecordInDoubtException if the write failed and could not be rolled back; the WAL is then failed
     * @throws IOException if the write failed, for example on a full disk; it is rolled back, as it is after an
     *     {@link Error}
     */
    public long append(ByteBuffer bytes, int streamDb, long recordMillis) throws IOException {
        return append(EMPTY, bytes, streamDb, recordMillis);
    }

    /** Appends two buffers as one record, as {@link #append(ByteBuffer, int, long)} does. */
    public long append(ByteBuffer prefix, ByteBuffer bytes, int streamDb, long recordMillis) throws IOException {
        long end = appender.append(prefix, bytes, streamDb, recordMillis);
        release(end);
        return end;
    }

    @Override
    public long append(ByteBuffer prefix, List<ByteBuffer> parts, int streamDb, long recordMillis) throws IOException {
        if (parts.size() == 1) {
            return appender.append(prefix, parts.get(0), streamDb, recordMillis);
        }
        dropParts();
        long rest = parts.stream().mapToLong(ByteBuffer::remaining).sum();
        appendPart(prefix, rest);
        for (ByteBuffer part : parts) {
            rest -= part.remaining();
            appendPart(part, rest);
        }
        return appender.completeParts(streamDb, recordMillis);
    }

    @Override
    public void release(long position) {
        if (released.getAndAccumulate(position, Math::max) < position) {
            onRelease.each(Runnable::run);
        }
    }

    /**
     * Writes part of a record that is too large to buffer in memory. The record is invisible until
     * {@link #completeParts}; before that, a crash, an {@link #append} or {@link #dropParts} discards it.
     *
     * @param minRemainingBytes a lower bound on the number of bytes that follow this part
     * @throws IOException if the write failed; the entire record is discarded
     */
    public void appendPart(ByteBuffer part, long minRemainingBytes) throws IOException {
        appender.appendPart(part, minRemainingBytes);
    }

    /** Publishes the written parts as one record, as {@link #append(ByteBuffer, int, long)} does. */
    public long completeParts(int streamDb, long recordMillis) throws IOException {
        long end = appender.completeParts(streamDb, recordMillis);
        release(end);
        return end;
    }

    /** Discards the parts of an incomplete record, if there are any. */
    public void dropParts() throws IOException {
        appender.dropParts();
    }

    @Override
    public boolean isBehind() {
        return rolled() >= MAX_ROLLED && status.failure() == null && !status.isClosed();
    }

    /** The number of full segments that are not yet sealed; {@link #sync} seals them. */
    public int rolled() {
        return segments.rolled();
    }

    // ---- durability

    @Override
    public void sync() throws IOException {
        syncer.sync();
    }

    /**
     * Stores the durable position in the identity file, unless it is there already. Otherwise only a later record proves a
     * sync, and recovery would take corruption of the last records for a torn tail. No append or sync waits for this.
     */
    public void recordDurable() throws IOException {
        synchronized (stateLock) {
            if (durable() > recordedDurable) {
                status.requireUsable();
                writeState(WalState.Status.OPEN, policy, identity);
            }
        }
    }

    @Override
    public @Nullable IOException failure() {
        return status.failure();
    }

    /** Calls {@code listener} on the appending thread after each append; it must be cheap and must not append. */
    public Subscription onAppend(Runnable listener) {
        return appender.onAppend(listener);
    }

    /** Calls {@code listener} on the releasing thread after each {@link #release} of new records; it must be cheap. */
    public Subscription onRelease(Runnable listener) {
        return onRelease.add(listener);
    }

    @Override
    public Subscription onDurable(LongConsumer listener) {
        return syncer.onDurable(listener);
    }

    @Override
    public Subscription onFailure(Consumer<IOException> listener) {
        return status.onFailure(listener);
    }

    // ---- reading

    /**
     * Opens a reader of all bytes from {@code position} onwards.
     *
     * @throws WalTruncatedException if the position is below {@link #start}
     * @throws IllegalArgumentException if it is beyond {@link #end}
     */
    public WalReader reader(long position) throws IOException {
        return reader(position, this::end);
    }

    /** Like {@link #reader(long)}, but reads only up to a limit such as {@link #replicable}. */
    public WalReader reader(long position, LongSupplier limit) throws IOException {
        return new WalReader(this, position, limit);
    }

    /**
     * Opens a cursor before the record that contains the byte after {@code position}. It pins nothing. Far behind the end it
     * bypasses the page cache, from which it would displace data that is read more than once.
     *
     * @throws WalTruncatedException if the position is below {@link #start}
     */
    public WalCursor cursor(long position) throws IOException {
        Lookup.Boundary boundary = lookup.boundaryBefore(position);
        long backlog = end() - boundary.position();
        return WalCursor.at(backlog > CACHED_BYTES ? directory.withoutCache() : directory, boundary, backlog);
    }

    /**
     * Verifies the checksums from the record that contains the byte after {@code position} to the current end, skipping
     * records that are already verified.
     *
     * @throws CorruptWalException at the first corrupt record
     */
    public void verify(long position) throws IOException {
        checks.checkAll(position, end());
    }

    /**
     * Like {@link #verify}, but stops at the end of the segment. It may read the entire segment.
     *
     * @throws CorruptWalException if a record is corrupt; {@link #intactFrom} then moves past the segment
     */
    public void verifySegment(long position) throws IOException {
        checks.check(position);
    }

    @Override
    public long intactFrom() {
        return checks.intactFrom();
    }

    @Override
    public List<Long> bases() {
        return Arrays.stream(segments.all()).map(Segment::base).toList();
    }

    @Override
    public long scrubSegment(long base, Directory files) throws IOException {
        Segment segment = segments.containing(base);
        return segment == null ? 0 : checks.scrub(segment, files);
    }

    @Override
    public boolean scrubIdentity(Directory files) throws IOException {
        synchronized (stateLock) {
            status.requireUsable();
            try {
                if (WalState.read(files) != null) {
                    return true;
                }
            } catch (IOException e) {
                if (!SegmentChecks.meansCorruption(e)) {
                    throw e;
                }
            }
            writeState(WalState.Status.OPEN, policy, identity);
            return false;
        }
    }

    /**
     * Starts a new segment if the active one is corrupt, so that recovery can do without it. The caller serializes this
     * with appends. Returns false if it must be repeated, because a record is partly written.
     */
    public boolean rollIfCorrupt() throws IOException {
        return appender.rollIfCorrupt();
    }

    /**
     * Starts a new segment unless the active one is empty, so that retention can delete all previous records after the
     * next sync. The caller serializes this with appends. Returns false if a record is partly written.
     */
    public boolean roll() throws IOException {
        return appender.roll();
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

    @Override
    public Pin pin(long position, boolean isReplica) throws WalTruncatedException {
        if (position > end()) {
            throw new IllegalArgumentException("pin position " + position + " is beyond the end " + end());
        }
        return pins.add(position, isReplica);
    }

    @Override
    public List<Pin> pins() {
        return pins.all();
    }

    /**
     * Raises the floor: recovery needs no data before {@code position}. Lower values are ignored. Until the first call,
     * all data is needed.
     */
    public void floor(long position) {
        pins.floor(Math.min(position, end()));
    }

    /** The position before which recovery needs no data. */
    public long floor() {
        return pins.floor();
    }

    @Override
    public void retention(long bytes, long millis) {
        retention.change(bytes, millis);
    }

    @Override
    public void copySettingsTo(CommitLog next) throws IOException {
        next.policy(policy());
        next.retention(retention.bytes(), retention.millis());
    }

    /** The retention size in bytes; 0 means unlimited. */
    public long retentionBytes() {
        return retention.bytes();
    }

    /** The retention time; 0 means unlimited. */
    public long retentionMillis() {
        return retention.millis();
    }

    /** Lets the segments that end at or before {@code position} expire at once. This is not persistent. */
    public void discardBefore(long position) {
        retention.discardBefore(position);
    }

    /**
     * The position before which all segments are older than the retention time or have been discarded. The floor and the
     * pins should move past it, even if little has been written.
     */
    public long expiredEnd(long nowMillis) {
        return retention.expiredEnd(segments.all(), nowMillis);
    }

    /** The position at which the active segment starts. */
    public long activeBase() {
        return segments.active().base();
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
        retain(nowMillis, missingBytes, Long.MAX_VALUE);
    }

    /** Like {@link #retain(long, long)}, but keeps the expired segments that end after {@code committed}. */
    public void retain(long nowMillis, long missingBytes, long committed) throws IOException {
        deleteSegments(limit -> retention.choose(segments.all(), end(), limit, committed, nowMillis, missingBytes));
    }

    /**
     * Deletes the sealed segments that end at or before {@code position}, whatever the retention settings. The floor and the
     * pins are still respected, and unlike after {@link #discardBefore}, what they protect now is retained as usual.
     */
    public void deleteBefore(long position) throws IOException {
        deleteSegments(limit -> Retention.sealedEnd(segments.all(), Math.min(limit, position)));
    }

    /** @param choose receives the highest start that is allowed, and returns the new start */
    private void deleteSegments(LongUnaryOperator choose) throws IOException {
        synchronized (stateLock) {
            status.requireUsable();
            long proven = durable(); // a segment is sealed shortly before durable advances
            long next = pins.raiseStart(limit -> choose.applyAsLong(Math.min(limit, proven)));
            if (next > recordedStart) {
                logger.info("deleting old WAL segments from={} to={} end={}", recordedStart, next, end());
                writeState(WalState.Status.OPEN, policy, identity);
            }
            retention.delete(segments.removeBefore(next));
        }
    }

    private void writeState(WalState.Status nextStatus, SyncPolicy nextPolicy, WalIdentity nextIdentity)
            throws IOException {
        long start = pins.start();
        WalIdentity kept = nextIdentity.reachingTo(start);
        WalState next = new WalState(nextStatus, nextPolicy, start, durable(), kept, bootId);
        next.prepare(directory);
        try {
            WalState.publish(directory);
        } catch (IOException e) {
            throw status.fail(e); // either version of the identity file may be on disk
        }
        recordedStart = start;
        recordedDurable = next.durable();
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
    public void copyTo(Directory target, long to, int dbAtEnd, WalIdentity next) throws IOException {
        lookup.check(to);
        synchronized (stateLock) {
            if (status.failure() == null) {
                sync();
                status.requireUsable();
            }
            long start = pins.start();
            WalPrefix.copy(directory, segments.all(), to, dbAtEnd, target);
            new WalState(WalState.Status.CLOSED, policy, start, to, next.reachingTo(start), bootId).write(target);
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
            if (status.isClosed()) {
                return;
            }
            try {
                if (status.failure() == null) {
                    syncer.close(appender::dropUnfinished);
                    writeState(WalState.Status.CLOSED, policy, identity);
                } else {
                    WalState.distrustPageCache(directory, policy, pins.start(), durable(), identity);
                }
            } finally {
                status.close();
                for (Segment segment : segments.all()) {
                    segment.closeWriters();
                }
                lock.close();
            }
        }
        logger.info("WAL closed id={} start={} end={} durable={}", identity.id(), start(), end(), durable());
    }
}
