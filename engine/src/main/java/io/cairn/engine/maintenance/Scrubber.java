package io.cairn.engine.maintenance;

import io.cairn.engine.directory.ActiveGeneration;
import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.Generation;
import io.cairn.engine.keyspace.state.PhaseTracker;
import io.cairn.platform.time.Clock;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically verifies the checksums of all files that a start needs ({@link ScrubbedFiles}), and keeps track of the corrupt
 * ones. It reads one file at a time and then pauses in proportion to its size. Its position is saved after each file.
 *
 * <p>It reads with direct I/O where the file system has it, so that it verifies the disk and not the page cache.
 *
 * <p>The first scrub begins ten minutes after the first start or a full resync. A scrub that no operator has requested
 * waits while the phase defers upkeep.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Scrubber {
    /**
     * The schedule.
     *
     * @param periodMillis the time from the start of one scrub to the start of the next, or 0 for no automatic scrubs
     * @param bytesPerSecond the average read rate, which is exceeded only if a scrub would outlast its period
     */
    public record Settings(long periodMillis, long bytesPerSecond) {}

    /**
     * What INFO shows.
     *
     * @param corruptFiles the number of corrupt files other than WAL segments
     * @param corruptSegments the number of corrupt WAL segments
     * @param problem describes one corrupt file, of the row store if there is one; empty if there is none
     * @param completedMillis the Unix time at which the last complete scrub ended, or 0
     * @param verifiedBytes the total since this process started
     * @param rewrittenFiles the number of corrupt files that were rewritten without a loss since this process started
     */
    public record Status(
            long corruptFiles,
            long corruptSegments,
            String problem,
            boolean isInProgress,
            long completedMillis,
            long verifiedBytes,
            long rewrittenFiles) {}

    /** A small file outside the engine that a start needs, and whose content its owner still has. */
    @FunctionalInterface
    public interface StateFile {
        /** Verifies the file, and rewrites it if it is corrupt. Returns whether it was intact. */
        boolean scrub() throws IOException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);
    private static final long IDLE_MILLIS = 1000;

    /** The first scrub of a generation waits this long, because its files have just been written. */
    private static final long FIRST_DELAY_MILLIS = TimeUnit.MINUTES.toMillis(10);

    private final DataDirectory data;
    private final ActiveGeneration active;
    private final Clock clock;
    private final PhaseTracker phases;
    private final AtomicBoolean isRequested = new AtomicBoolean();
    private final AtomicLong verifiedBytes = new AtomicLong();
    private final AtomicLong rewrittenFiles = new AtomicLong();
    private final Map<String, StateFile> stateFiles = new ConcurrentHashMap<>();
    private volatile Supplier<List<LongSupplier>> derivedFiles = List::of;
    private volatile Settings settings = new Settings(0, Long.MAX_VALUE);
    private volatile @Nullable ScrubbedFiles files;
    private volatile ScrubState state = ScrubState.initial("");

    // ---- confined to the scrub thread

    private @Nullable ScrubState saved;
    private @Nullable Queue<String> remaining;
    private @Nullable Queue<LongSupplier> remainingDerived;
    private long openedMillis; // monotonic, like the next field
    private boolean isMetadataDue;
    private boolean isManual;
    private long verifiedMillis;
    private long lastBytes;
    private long minBytesPerSecond;

    Scrubber(DataDirectory data, ActiveGeneration active, Clock clock, PhaseTracker phases) {
        this.phases = phases;
        this.data = data;
        this.active = active;
        this.clock = clock;
    }

    /** Replaces the schedule. */
    public void settings(Settings next) {
        settings = next;
    }

    /** Adds a file that is verified at the start of each scrub. */
    public void include(String name, StateFile file) {
        stateFiles.put(name, file);
    }

    /**
     * Sets the source of the checks with which each scrub ends, for files that their owner can rebuild from the keyspace.
     * A check handles the corruption that it finds, and returns the number of bytes that it has read.
     */
    public void includeDerived(Supplier<List<LongSupplier>> checks) {
        derivedFiles = checks;
    }

    /** Starts a scrub within a second. Returns false if one is already in progress. */
    public boolean request() {
        return !state.isInProgress() && isRequested.compareAndSet(false, true);
    }

    /** Returns the current status. */
    public Status status() {
        boolean isPending = isRequested.get(); // read first, because it is cleared after the state is set
        ScrubState now = state;
        ScrubbedFiles known = files;
        Map<String, String> corrupt = known == null || !known.areOf(active.generation()) ? Map.of() : known.corrupt();
        long segments =
                corrupt.keySet().stream().filter(ScrubbedFiles::isSegment).count();
        String problem = corrupt.entrySet().stream()
                .findFirst()
                .map(file -> file.getKey() + ": " + file.getValue())
                .orElse("");
        return new Status(
                corrupt.size() - segments,
                segments,
                problem,
                isPending || now.isInProgress(),
                now.completedMillis(),
                verifiedBytes.get(),
                rewrittenFiles.get());
    }

    /** Returns the time until {@link #runOnce} has work. */
    long delayMillis() {
        return state.isInProgress() && pauseMillis() > 0 ? Math.min(IDLE_MILLIS, pauseMillis() + 1) : IDLE_MILLIS;
    }

    private long pauseMillis() {
        long rate = Math.max(settings.bytesPerSecond(), minBytesPerSecond);
        return verifiedMillis + lastBytes * 1000 / rate - clock.monotonicMillis();
    }

    /** Verifies the next file if one is due. Returns whether another one is due immediately. Only one thread may call it. */
    boolean runOnce() throws IOException {
        ScrubbedFiles current = currentFiles();
        current.refresh();
        if (!state.isInProgress() && (isRequested.get() || (isDue() && !isDeferred() && current.totalBytes() > 0))) {
            LOG.info("scrub started bytes={}", current.totalBytes());
            state = state.started(clock.wallMillis());
            isMetadataDue = true;
        }
        if (isMetadataDue) {
            current.verifyMetadata();
            for (Map.Entry<String, StateFile> file : stateFiles.entrySet()) {
                if (!file.getValue().scrub()) {
                    current.rewrote(file.getKey());
                }
            }
            isMetadataDue = false; // only now, so that the next call repeats a pass that has failed
        }
        if (state.isInProgress()) {
            isManual |= isRequested.getAndSet(false);
            if (pauseMillis() <= 0 && !isDeferred()) {
                verifyNext(current);
            }
        }
        ScrubState next = state.with(current.corrupt());
        if (!next.equals(saved) && current.areOf(active.generation())) {
            next.write(data);
            saved = next;
        }
        current.bypassCorruptSegments();
        return state.isInProgress() && pauseMillis() <= 0 && !isDeferred();
    }

    private boolean isDeferred() {
        return !isManual && phases.priorities().defersUpkeep();
    }

    private ScrubbedFiles currentFiles() throws IOException {
        Generation generation = active.generation();
        ScrubbedFiles known = files;
        if (known != null && known.areOf(generation)) {
            return known;
        }
        ScrubbedFiles opened = new ScrubbedFiles(data, active, generation, rewrittenFiles::incrementAndGet);
        ScrubState stored = ScrubState.read(data);
        boolean isValid = stored != null && stored.generation().equals(generation.name());
        state = stored != null && isValid ? stored : ScrubState.initial(generation.name());
        state.corrupt().forEach(opened::restore);
        saved = state;
        remaining = null;
        isManual = false;
        openedMillis = clock.monotonicMillis();
        verifiedMillis = openedMillis;
        lastBytes = 0;
        files = opened;
        return opened;
    }

    /** The period spans restarts, so it is measured in wall time. A clock that is set back must not postpone it. */
    private boolean isDue() {
        long period = settings.periodMillis();
        if (state.startedMillis() == 0) {
            return period > 0 && clock.monotonicMillis() - openedMillis >= Math.min(period, FIRST_DELAY_MILLIS);
        }
        return period > 0 && Math.abs(clock.wallMillis() - state.startedMillis()) >= period;
    }

    /** Returns false if no check is left. */
    private boolean verifyNextDerived() {
        if (remainingDerived == null) {
            remainingDerived = new ArrayDeque<>(derivedFiles.get());
        }
        LongSupplier check = remainingDerived.poll();
        if (check != null) {
            verifiedMillis = clock.monotonicMillis();
            lastBytes = check.getAsLong();
            verifiedBytes.addAndGet(lastBytes);
        }
        return check != null;
    }

    private void verifyNext(ScrubbedFiles current) throws IOException {
        Queue<String> queue = remaining;
        if (queue == null) {
            String position = state.position();
            queue = new ArrayDeque<>(current.list());
            queue.removeIf(
                    name -> !position.equals(ScrubState.START) && ScrubbedFiles.ORDER.compare(name, position) <= 0);
            remaining = queue;
            remainingDerived = null;
        }
        String name = queue.peek();
        if (name == null && verifyNextDerived()) {
            return;
        }
        if (name == null) {
            current.forgetUnknown();
            remaining = null;
            lastBytes = 0;
            state = state.completed(clock.wallMillis());
            isManual = false;
            LOG.info("scrub completed corrupt_files={}", current.corrupt().size());
            return;
        }
        long period = settings.periodMillis();
        minBytesPerSecond = period == 0 ? 0 : current.totalBytes() / Math.max(1, period / 1000);
        verifiedMillis = clock.monotonicMillis();
        lastBytes = current.verify(name);
        verifiedBytes.addAndGet(lastBytes);
        queue.remove();
        state = state.at(name);
    }
}
