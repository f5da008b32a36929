package io.cairn.server.backup;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.DialectHistory;
import io.cairn.engine.keyspace.state.DialectUsage;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.platform.threads.PeriodicTask;
import io.cairn.platform.time.Clock;
import io.cairn.server.backup.archive.Archive;
import io.cairn.server.backup.archive.ArchiveKeyException;
import io.cairn.server.backup.archive.CorruptBackupException;
import io.cairn.server.backup.archive.LogPart;
import io.cairn.server.backup.archive.Manifest;
import io.cairn.server.backup.archive.Moments;
import io.cairn.server.backup.storage.Cancellation;
import io.cairn.server.backup.storage.IoErrors;
import io.cairn.wal.CorruptWalException;
import io.cairn.wal.Pin;
import io.cairn.wal.Wal;
import io.cairn.wal.WalTruncatedException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the WAL to an archive, part by part, on the thread {@code archiver}. The {@link PartBuilder} builds the parts.
 *
 * <pre>
 *   archive/progress     the {@link Progress}
 *   archive/owner        the tokens of its {@link Ownership}
 *   archive/running      the {@link RunMark}
 *   archive/heartbeat    the heartbeat that is being sent
 *   archive/encrypted/   the encrypted copies of the files that are being sent
 *   archive/settings     the sequence of the {@link SettingsArchiver}
 * </pre>
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>The parts of a history are consecutive, each names the checksum of its predecessor, and they hold only bytes
 *       that are durable locally.
 *   <li>Unarchived WAL is retained up to a limit, and while the disk has free space. Beyond that, and whenever the WAL
 *       is replaced, a new history starts, which needs a new base backup.
 *   <li>It sends nothing unless it owns the archive. Only {@link #claim} takes an archive from another server.
 *   <li>A heartbeat states only a time up to which the archived WAL holds all writes, by the node's {@link Coverage}.
 *   <li>Once it has encrypted for an archive, it sends nothing there without a key. A new key continues the history.
 *   <li>After a crash the next process sends either the same part again or the next one.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
final class Archiver {
    private static final Logger LOG = LoggerFactory.getLogger(Archiver.class);
    private static final long POLL_MILLIS = 250;
    private static final long MAX_RETRY_MILLIS = 15_000;
    private static final String NO_DATA = "there is nothing to archive: this replica has not received any data yet";

    /** Segments that are retained even if disk space is low: one is being filled, another one sent. */
    private static final int MIN_SEGMENTS = 4;

    /**
     * The settings, which can change at run time.
     *
     * @param timeoutMillis the time after which a part is sent although it is not full, and a heartbeat; 0 for never
     * @param maxBytes the amount of unarchived WAL that is retained
     * @param stallMillis the time after which a transfer that is still in progress is reported as a failure
     */
    record Settings(long timeoutMillis, long maxBytes, long stallMillis) {}

    private final Engine engine;
    private final Supplier<Wal> currentWal;
    private final Clock clock;
    private final Destination destination;
    private final Path progressFile;
    private final PartBuilder parts;
    private final SettingsArchiver sharedSettings;
    private final NodeState node;
    private final HeartbeatSender heartbeats;
    private final RunMark runMark;
    private final Supplier<Settings> settings;
    private final PeriodicTask task; // never interrupted, which would close the WAL files that it reads and syncs
    private final PeriodicTask probes; // on a thread of its own, because a transfer can take long
    private volatile boolean closed;
    private boolean isAbandoned; // its thread may still be blocked, and must not change anything
    private volatile @Nullable Progress progress;
    private volatile @Nullable Pin pin;
    private volatile boolean isReleased; // the WAL was released, so the current transfer is cancelled
    private volatile @Nullable String failure;
    private volatile boolean isRefused; // whether that failure is an ownership refusal
    private volatile boolean lacksKey; // whether it is a missing or unreadable key
    private final LongAdder gaps = new LongAdder();
    private final LongAdder sentBytes = new LongAdder();
    private long sentNanos;
    private @Nullable Wal pinned;
    private long retryMillis = POLL_MILLIS;
    private volatile boolean isOwner;
    private boolean isArchiveChecked;
    private volatile boolean isBusy;
    private volatile long busySinceNanos;

    // Flush requests are numbered; guarded by this.
    private long flushRequested;
    private long flushDone;
    private long flushFailed;
    private volatile boolean isClaimRequested;

    /**
     * @param currentWal supplies the engine's WAL, which a full resync or a rewind replaces
     * @param workDir the directory for its own files
     * @param sharedSettings supplies the group's users and directives, or null if there are none to archive
     */
    Archiver(
            Engine engine,
            Supplier<Wal> currentWal,
            NodeState node,
            Destination destination,
            Path workDir,
            Supplier<Settings> settings,
            Supplier<@Nullable String> sharedSettings) {
        this.engine = engine;
        this.currentWal = currentWal;
        this.clock = engine.clock();
        this.sentNanos = clock.monotonicNanos();
        this.destination = destination;
        this.progressFile = workDir.resolve("progress");
        this.parts = new PartBuilder(engine.options(), node, workDir);
        this.settings = settings;
        this.node = node;
        this.heartbeats = new HeartbeatSender(destination, workDir.resolve("heartbeat"), clock);
        this.runMark = new RunMark(workDir, engine.options().wal().bootId().get());
        this.probes = engine.context().scheduler().task("archive-owner", Ownership.ANSWER_MILLIS, this::answerProbe);
        this.sharedSettings = new SettingsArchiver(sharedSettings, destination, workDir.resolve("settings"), clock);
        this.task = engine.context().scheduler().task("archiver", () -> retryMillis, () -> {
            attempt();
            return false;
        });
    }

    void start() throws IOException {
        Progress known = null;
        try {
            known = Progress.read(progressFile);
        } catch (CorruptBackupException e) {
            LOG.warn("the archiver's progress file is corrupt; starting a new archive history", e);
        }
        progress = known != null && known.place().equals(destination.place()) ? known : null;
        hold(currentWal.get());
        task.start();
        probes.startDelayed();
    }

    private void answerProbe() {
        try {
            if (isOwner) {
                destination.answerProbe();
            }
        } catch (IOException e) { // the next transfer reports an archive that is unreachable
            LOG.debug("could not check the archive for a probe", e);
        }
    }

    /** Pins the unarchived WAL. This precedes any transfer, because the destination may block for a long time. */
    private void hold(Wal wal) {
        Progress known = progress;
        if (known != null && known.continuesIn(wal)) {
            isPinned(wal, known.position());
        }
    }

    // ---- called by other threads

    /** The progress; null until a history has started. */
    @Nullable
    Progress progress() {
        return progress;
    }

    /** Why archiving is failing or stalled, or null. */
    @Nullable
    String failure() {
        String stall = stall();
        return stall != null ? stall : failure;
    }

    /** Whether the last attempt failed because this server does not own the archive. */
    boolean isRefused() {
        return isRefused;
    }

    /** Whether the last attempt failed for lack of a key. */
    boolean lacksKey() {
        return lacksKey;
    }

    /** Describes a transfer that takes too long, or returns null. */
    @Nullable
    String stall() {
        long millis = settings.get().stallMillis();
        return isBusy && clock.monotonicNanos() - busySinceNanos >= TimeUnit.MILLISECONDS.toNanos(millis)
                ? "the archive has not responded for " + millis / 1000 + " seconds"
                : null;
    }

    /** The number of gaps in the archived WAL since the start of the process. */
    long gaps() {
        return gaps.sum();
    }

    /** The WAL bytes archived since the start of the process. */
    long sentBytes() {
        return sentBytes.sum();
    }

    /**
     * Archives everything that has been written so far, and waits for that.
     *
     * @param failsOnStall whether to stop waiting when the destination is reported as stalled
     * @param cancellation ends the wait
     * @throws IOException if the attempt fails
     */
    synchronized Progress flush(boolean failsOnStall, Cancellation cancellation) throws IOException {
        long request = ++flushRequested;
        task.wake();
        while (flushDone < request) {
            if (closed || cancellation.isCancelled()) {
                throw new InterruptedIOException("the server is shutting down");
            }
            String reason = flushFailed >= request ? failure : failsOnStall ? stall() : null;
            if (reason != null) {
                throw new IOException("the WAL could not be archived: " + reason);
            }
            try {
                wait(POLL_MILLIS);
            } catch (InterruptedException e) {
                throw new IOException("interrupted while waiting for the archive", e);
            }
        }
        Progress known = progress;
        if (known == null) {
            throw new IOException(NO_DATA);
        }
        return known;
    }

    /** Has everything that has been written so far archived, without waiting for that or hastening a retry. */
    synchronized void flushSoon() {
        if (flushRequested == flushDone) {
            flushRequested++;
            task.wake();
        }
    }

    /** Whether WAL before an offset is retained for the archive. */
    boolean pinsBefore(long offset) {
        Pin held = pin;
        return held != null && held.position() < offset;
    }

    /** Repeats {@link #flush} until it succeeds, the caller stops waiting, or it is refused or lacks a key. */
    synchronized Progress flushWithRetries(Cancellation cancellation) throws IOException {
        while (true) {
            try {
                return flush(false, cancellation);
            } catch (IOException e) {
                if (isRefused
                        || lacksKey
                        || closed
                        || cancellation.isCancelled()
                        || e.getCause() instanceof InterruptedException) {
                    throw e;
                }
            }
            try {
                wait(POLL_MILLIS);
            } catch (InterruptedException e) {
                throw new IOException("interrupted while waiting for the archive", e);
            }
        }
    }

    /** Makes this server the owner of the archive and starts a new history, which still needs its base backup. */
    synchronized void claim(Cancellation cancellation) throws IOException {
        isClaimRequested = true;
        try {
            flush(true, cancellation);
        } finally {
            isClaimRequested = false; // a request that has failed must not take effect later
        }
    }

    /** Archives the WAL up to a checkpoint, so that its base backup can be tied to the checksum of a part. */
    Manifest.Lineage anchor(Checkpoint checkpoint, Cancellation cancellation) throws IOException {
        requireContinued(checkpoint, progress);
        Progress known = requireContinued(checkpoint, flush(false, cancellation));
        if (known.position() < checkpoint.state().offset()) {
            throw notArchivedYet();
        }
        long sequence = sequenceAfter(known.sequence(), clock);
        sharedSettings.send(Moments.ofFileName(known.history()), sequence, cancellation);
        return new Manifest.Lineage(
                known.history(),
                known.end(),
                known.baseMillis() == 0 ? "" : Moments.fileName(known.baseMillis()),
                sequence);
    }

    /**
     * The next value of the logical clock that orders histories and base backups, even if the wall clock was set back.
     */
    static long sequenceAfter(long previous, Clock clock) {
        return Math.max(clock.wallMillis(), previous + 1);
    }

    /** Fails unless the history passes through the checkpoint. */
    private Progress requireContinued(Checkpoint checkpoint, @Nullable Progress known) throws IOException {
        AppliedState state = checkpoint.state();
        Wal wal = currentWal.get();
        if (known == null
                || known.start() > state.offset()
                || !known.continuesIn(wal)
                || !wal.identity().isValid(state.identity().id(), state.offset())) {
            throw notArchivedYet();
        }
        return known;
    }

    private IOException notArchivedYet() {
        String reason = failure();
        return new IOException(
                "the WAL of this base backup is not archived yet: " + (reason == null ? "try again later" : reason));
    }

    /** Records that a history has a new base backup. */
    synchronized void hasBase(Manifest base) throws IOException {
        Progress known = progress;
        if (known != null && known.history().equals(base.history())) {
            progress(known.with(base));
        }
    }

    private synchronized void progress(Progress next) throws IOException {
        if (isAbandoned) {
            throw new InterruptedIOException("the server has shut down");
        }
        next.write(progressFile);
        progress = next;
    }

    /**
     * Releases the WAL if the archive lags too far. The archiver thread may be blocked on its destination meanwhile.
     */
    synchronized void limit() {
        Pin held = pin;
        Wal wal = currentWal.get();
        if (held == null || pinned != wal) { // the offsets of different WALs are not comparable
            return;
        }
        long bytes = wal.end() - held.position();
        if (bytes > settings.get().maxBytes() || (bytes > minBytes() && isDiskShort())) {
            isReleased = true;
            held.close();
            pin = null;
            LOG.error(
                    "archive lag exceeds the limit; releasing the WAL and starting a new base backup archived={}"
                            + " log_end={} disk_spare_bytes={} reason=\"{}\"",
                    held.position(),
                    wal.end(),
                    engine.janitor().freeSpace().spareBytes(),
                    failure);
        }
    }

    private long minBytes() {
        return MIN_SEGMENTS * engine.options().wal().segmentBytes();
    }

    /** Whether writes will soon be refused unless old WAL is deleted. */
    private boolean isDiskShort() {
        return engine.janitor().freeSpace().spareBytes()
                < engine.janitor().freeSpace().minFreeBytes() / 8;
    }

    /** Preserves the unarchived rest of a WAL that is about to be replaced. */
    void replaced(Wal wal, DialectHistory dialects) {
        node.coverage().restart();
        Progress known = progress;
        if (known == null || !known.continuesIn(wal) || parts.hasRest()) {
            return;
        }
        try {
            parts.keepRest(wal, dialects);
        } catch (IOException | RuntimeException e) {
            LOG.error("could not preserve the unarchived part of the replaced WAL end={}", wal.end(), e);
        }
    }

    // ---- the archiver thread

    private void attempt() {
        long request;
        boolean isClaim;
        synchronized (this) {
            request = flushRequested > flushDone ? flushRequested : 0;
            isClaim = isClaimRequested;
            isClaimRequested = false;
        }
        busySinceNanos = clock.monotonicNanos();
        isBusy = true;
        try {
            succeeded(round(request > 0, isClaim) ? request : 0);
        } catch (IOException | RuntimeException e) {
            failed(request, e);
        } finally {
            isBusy = false;
        }
    }

    private synchronized void succeeded(long request) {
        if (failure != null) {
            LOG.info("WAL archiving has resumed");
        }
        failure = null;
        isRefused = false;
        lacksKey = false;
        retryMillis = POLL_MILLIS;
        flushDone = Math.max(flushDone, request);
        notifyAll();
    }

    private synchronized void failed(long request, Exception e) {
        if (closed) {
            return;
        }
        String reason = IoErrors.reason(e);
        if (!reason.equals(failure)) {
            LOG.warn("WAL archiving failed and will be retried reason=\"{}\"", reason);
            LOG.debug("stack trace of the archiving failure", e);
        }
        failure = reason;
        isRefused = e instanceof Ownership.RefusedException;
        lacksKey = e instanceof ArchiveKeyException;
        retryMillis = Math.min(2 * retryMillis, MAX_RETRY_MILLIS);
        flushFailed = Math.max(flushFailed, request);
        notifyAll();
    }

    /**
     * Sends what is due, or everything for a flush. Returns false if it stopped early, for example to start a new
     * history.
     */
    private boolean round(boolean isFlush, boolean isClaim) throws IOException {
        // Read first: the rest of a replaced WAL is preserved before the new WAL appears.
        Keyspace keyspace = engine.keyspace();
        Wal wal = Wal.require(keyspace.wal()); // that of this keyspace, whose dialects describe it
        Coverage.Point covered = node.coverage().sample();
        if (wal != currentWal.get()) { // the sample may describe either WAL
            return false;
        }
        hold(wal);
        String keyId = requireKey();
        // The snapshot of a Redis that has had no replica yet is at offset 0.
        boolean hasData =
                wal.end() != 0 || engine.context().primary() || keyspace.state().allKeys() > 0;
        if (isClaim) {
            if (!hasData) {
                throw new IOException(NO_DATA);
            }
            restart(wal);
        }
        if (!isOwner && (progress != null || hasData)) {
            destination.acquire(progress, stagedName(), runMark.predecessor(), () -> closed || isClaimRequested);
            runMark.create();
            isOwner = true;
        }
        useKey(keyId);
        resend();
        if (parts.hasRest()) {
            sendRest();
        }
        if (!hasData) {
            return true;
        }
        Progress known = progress;
        if (known == null
                || !known.continuesIn(wal)
                || !isPinned(wal, known.position())
                || ((isFlush || !isArchiveChecked) && destination.hasLost(known))) {
            begin(wal, known);
            return false;
        }
        isArchiveChecked = true;
        long end = wal.end();
        try {
            boolean isHeartbeatDue = isFlush || heartbeats.isDue(settings.get().timeoutMillis());
            known = sendNew(wal, keyspace.dialects(), known, isFlush || isHeartbeatDue);
            if (isHeartbeatDue) {
                heartbeats.send(known, covered, node.origin(wal), () -> closed);
            }
            sharedSettings.sendChange(known, isFlush, () -> closed);
            if (isFlush) {
                destination.requireOwned(); // last, so that a flush never confirms a history that has been superseded
            }
            return !closed;
        } catch (CorruptWalException e) {
            if (engine.applied() < end) {
                throw e; // a new base backup would not cover the corrupt range yet
            }
            LOG.error("the WAL is corrupt and cannot be archived up to offset={} reason=\"{}\"", end, e.getMessage());
            begin(wal, progress);
            return false;
        }
    }

    /** Returns the ID of the key that encrypts, which is empty only if this archive has never had one from this server. */
    private String requireKey() throws IOException {
        String keyId = destination.keyId();
        Progress known = progress;
        if (keyId.isEmpty() && known != null && !known.keyId().isEmpty()) {
            throw Archive.withoutKey("of this server"); // its place may be a command with a secret
        }
        return keyId;
    }

    /** Records a new key before the WAL is sent with it, which makes a base backup due. */
    private void useKey(String keyId) throws IOException {
        Progress known = progress;
        if (known == null || known.keyId().equals(keyId)) {
            return;
        }
        if (known.keyId().isEmpty()) {
            destination.markEncrypted(() -> closed);
        }
        synchronized (this) {
            progress(Objects.requireNonNull(progress).withKey(keyId));
        }
        LOG.info(
                "the archive has a new key; starting a new base backup key_id={} previous={}",
                keyId,
                known.keyId().isEmpty() ? "none" : known.keyId());
    }

    /** The name in the archive of the staged part, or an empty string if there is none. */
    private String stagedName() throws IOException {
        LogPart part = parts.staged();
        return part == null ? "" : Archive.partName(part);
    }

    /** Takes over the archive, and abandons the previous history. */
    private void restart(Wal wal) throws IOException {
        isOwner = false; // if the claim fails, it is unknown whether it has taken effect
        destination.claim(() -> closed);
        runMark.create();
        parts.deleteStaged();
        parts.deleteRest();
        begin(wal, null);
        isOwner = true;
        LOG.warn("claimed the archive; starting a new history with a new base backup");
    }

    /** Sends the durable WAL. It syncs only for a timeout or a flush, because extra syncs slow down writers. */
    private Progress sendNew(Wal wal, DialectUsage dialects, Progress from, boolean sendsAll) throws IOException {
        Progress known = from;
        long timeout = settings.get().timeoutMillis();
        boolean hasOutage = node.coverage().archivedUpTo(known.position());
        boolean isTime = sendsAll
                || (timeout > 0
                        && (hasOutage || clock.monotonicNanos() - sentNanos >= TimeUnit.MILLISECONDS.toNanos(timeout)));
        if (isTime && wal.end() > known.position()) {
            wal.sync();
        }
        long end = wal.durable();
        long segmentBytes = engine.options().wal().segmentBytes();
        while (!closed && end - known.position() >= segmentBytes) {
            known = send(wal, dialects.history(), known, parts.fullPartEnd(wal, known.position()));
        }
        if (isTime && !closed && end > known.position()) {
            known = send(wal, dialects.history(), known, end);
        }
        return known;
    }

    /** Sends the part whose transfer failed or was interrupted. */
    private void resend() throws IOException {
        Progress known = progress;
        LogPart part = known == null || isReleased ? null : parts.staged();
        if (known != null
                && part != null
                && part.history().equals(known.history())
                && part.start().equals(known.end())) {
            put(part, known);
        } else {
            parts.deleteStaged();
        }
    }

    private Progress send(Wal wal, DialectHistory dialects, Progress known, long to) throws IOException {
        return put(parts.stage(wal, dialects, known, to), known);
    }

    /** Sends the staged part. */
    private Progress put(LogPart part, Progress known) throws IOException {
        destination.put(parts.stagedFile(), Archive.partName(part), () -> closed || isReleased);
        busySinceNanos = clock.monotonicNanos();
        Progress next = advance(known, part);
        parts.deleteStaged();
        Pin held = pin;
        if (held != null) {
            held.advance(part.to());
        }
        sentNanos = clock.monotonicNanos();
        sentBytes.add(part.to() - part.from());
        return next;
    }

    /** Records an archived part, without losing a base backup that was recorded during its transfer. */
    private synchronized Progress advance(Progress known, LogPart part) throws IOException {
        Progress next = Objects.requireNonNullElse(progress, known)
                .at(part.end(), part.identity().id());
        progress(next);
        return next;
    }

    /** Archives the rest of a replaced WAL. */
    private void sendRest() throws IOException {
        Progress known = progress;
        if (known != null && !isReleased) {
            DialectHistory dialects = parts.restDialects();
            try (Wal rest = parts.openRest(known.position())) {
                while (known.continuesIn(rest) && known.position() < rest.end()) {
                    boolean isLast = rest.end() - known.position()
                            <= engine.options().wal().segmentBytes();
                    known = send(
                            rest, dialects, known, isLast ? rest.end() : parts.fullPartEnd(rest, known.position()));
                }
            } catch (CorruptWalException e) {
                LOG.error("the unarchived part of the replaced WAL is corrupt and is discarded", e);
            }
        }
        parts.deleteRest();
    }

    private synchronized void unpin() {
        Pin held = pin;
        if (held != null) {
            held.close();
        }
    }

    private synchronized long pinApplied(Wal wal) throws WalTruncatedException {
        unpin();
        long position = engine.applied();
        pin = wal.pin(position, false);
        pinned = wal;
        isReleased = false;
        return position;
    }

    private synchronized boolean isPinned(Wal wal, long position) {
        if (pinned == wal) {
            return pin != null;
        }
        unpin();
        try {
            pin = wal.pin(position, false);
            pinned = wal;
            return true;
        } catch (WalTruncatedException e) {
            return false;
        }
    }

    /**
     * Starts a history at the applied offset, so that it continues any base backup taken from now on.
     *
     * @param before the history that ends, if this server has written all of it
     */
    private void begin(Wal wal, @Nullable Progress before) throws IOException {
        destination.requireOwned();
        Progress last = progress;
        long sequence = sequenceAfter(Math.max(last == null ? 0 : last.sequence(), destination.sequence()), clock);
        long position = pinApplied(wal);
        if (before != null) {
            boolean isSame = before.isOf(wal.identity()) && before.position() <= wal.end();
            gaps.add(isSame ? 1 : 0);
            LOG.warn(
                    "{}; starting a new history with a new base backup history={} archived={} position={}",
                    isSame ? "the archived WAL has a gap" : "the WAL does not continue the archived history",
                    before.history(),
                    before.position(),
                    position);
        }
        String writer = before == null ? EngineOptions.randomId().substring(0, 8) : Archive.writerOf(before.history());
        String name = Moments.fileName(sequence) + "-" + writer;
        progress(Progress.from(
                        destination.place(), name, position, wal.identity().id())
                .withKey(requireKey()));
    }

    /** Asks the thread to stop. The next process sends any remaining WAL. */
    void end() {
        closed = true;
        task.stop();
        probes.stop();
    }

    /**
     * Waits a bounded time for the thread, because the destination may block. Returns false if the thread was
     * abandoned.
     */
    boolean awaitEnd(long millis) {
        boolean hasEnded = task.join(millis) && probes.join(millis);
        if (hasEnded && isOwner) {
            try {
                runMark.delete();
            } catch (IOException e) {
                LOG.warn("could not record the shutdown of the archiver reason=\"{}\"", IoErrors.reason(e));
            }
        }
        synchronized (this) {
            isAbandoned = true;
            unpin();
        }
        return hasEnded;
    }
}
