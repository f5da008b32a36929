package io.cairn.engine.purge;

import io.cairn.engine.directory.ActiveGeneration;
import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.PastTime;
import io.cairn.engine.directory.PurgeRecord;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.hint.HintLog;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.purge.PurgeParticipant.Duration;
import io.cairn.engine.purge.PurgeParticipant.Obstacle;
import io.cairn.engine.purge.PurgeStatus.State;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ManualCompaction;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.platform.threads.Threads;
import io.cairn.wal.Pin;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The work for one request of a {@link Purge}. It takes these steps in order, and repeats each until it has no obstacles:
 *
 * <ol>
 *   <li>Wait for the deletions that are due: those of expired keys, of {@link TemporaryKeys}, and on a replica those that its
 *       primary has made. If they do not come, the other steps are taken all the same, and taken again once they have come.
 *   <li>Seal the active WAL segment. Its end is the <i>offset</i> of the purge, which follows all those deletions.
 *   <li>Wait until that offset is applied, run a {@link RemnantSweep} and an {@link OrphanSweep}, and wait until the rows of
 *       dropped values are collected.
 *   <li>Compact the store and purge its metadata, or write a new image.
 *   <li>Replace the rollback points, and then delete the WAL before the offset, with its hints.
 *   <li>Wait until no other copy is left and the deleted files are closed, and record the time.
 * </ol>
 *
 * <p>Every step is safe by itself, so a crash needs no recovery. In particular, the deletion of the WAL respects the floor, the
 * pins and the committed offset, and nothing continues it after a cancellation. If the keyspace is replaced, the run starts over.
 *
 * <p>Any thread may call {@link #cancel}.
 *
 * <p><i>Confined to the purge thread.</i>
 */
public final class PurgeRun {
    private static final Logger LOG = LoggerFactory.getLogger(PurgeRun.class);

    /** The time after which a brief obstacle counts as lasting. */
    private static final long PATIENCE_MILLIS = 5000;

    private static final long BATCH_WAIT_MILLIS = 100;
    private static final List<Obstacle> DONE = List.of();
    private static final List<Obstacle> UNAPPLIED = brief("unapplied WAL");

    /**
     * The parts of the engine.
     *
     * @param garbageCompletion returns a condition that holds once the present garbage has been collected
     * @param wake starts a round of the tasks that collect garbage and compact
     */
    public record Node(
            DataDirectory data,
            ActiveGeneration active,
            EngineContext context,
            Supplier<BooleanSupplier> garbageCompletion,
            LongSupplier committed,
            BooleanSupplier isClosed,
            Runnable wake) {}

    private interface Work {
        List<Obstacle> take() throws IOException;
    }

    private final Node node;
    private final EngineContext context;
    private final PurgeSurroundings surroundings;
    private final PastTime begun;
    private final List<Work> steps = List.of(
            this::awaitDeletions,
            this::sealWal,
            this::awaitApplied,
            this::eraseRemnants,
            this::removeOrphans,
            this::awaitGarbage,
            this::purgeRows,
            this::purgeMetadata,
            this::deleteWal,
            this::finish);

    private Keyspace keyspace;
    private int next;
    private long waitingSinceMillis; // monotonic
    private boolean lacksDeletions;
    private long receivedOffset = -1; // on a replica, follows all writes that its primary had made at the beginning
    private long offset;
    private TemporaryKeys temporaryKeys;
    private @Nullable RemnantSweep remnants;
    private boolean showsOrphanSweep;
    private BooleanSupplier isCollected = () -> false;
    private @Nullable CompletableFuture<Void> image;
    private @Nullable RemainingCopies copies;
    private @Nullable State end;
    // Guarded by this.
    private @Nullable ManualCompaction compaction;
    private long request;
    private volatile boolean isCancelled;

    PurgeRun(Node node, PurgeSurroundings surroundings, PastTime begun) {
        this.node = node;
        this.context = node.context();
        this.surroundings = surroundings;
        this.begun = begun;
        this.keyspace = context.keyspace();
        this.temporaryKeys = new TemporaryKeys(keyspace, this::throwIfStopped);
        this.waitingSinceMillis = context.clock().monotonicMillis();
    }

    boolean isKeyspaceReplaced() {
        return keyspace != context.keyspace();
    }

    /** Stops the compaction of this run, and prevents further steps. */
    synchronized void cancel() {
        isCancelled = true;
        forgetCompaction();
    }

    /** Ends a step that reads for a long time. */
    private void throwIfStopped() {
        if (isCancelled || isKeyspaceReplaced() || node.isClosed().getAsBoolean()) {
            throw new CancellationException();
        }
    }

    private synchronized void forgetCompaction() {
        if (compaction != null && compaction.isInProgress(request)) {
            compaction.cancel();
        }
        compaction = null;
    }

    private void startOver() {
        context.onRelocation(null);
        forgetCompaction();
        image = null;
        if (isKeyspaceReplaced()) {
            receivedOffset = -1;
            keyspace = context.keyspace();
            temporaryKeys = new TemporaryKeys(keyspace, this::throwIfStopped);
        }
        next = 0;
        waitingSinceMillis = context.clock().monotonicMillis();
    }

    /** Takes the steps that are possible now. */
    PurgeStatus advance() throws IOException {
        while (end == null && !isCancelled) {
            if (isKeyspaceReplaced()
                    || (lacksDeletions
                            && next == steps.size() - 1
                            && missingDeletions().isEmpty())) {
                startOver();
            }
            if (keyspace.failure() != null || !keyspace.corruption().files().isEmpty()) {
                throw new IOException("the storage has failed or has corrupt files");
            }
            List<Obstacle> obstacles = steps.get(next).take();
            if (!obstacles.isEmpty()) {
                return waitingFor(obstacles);
            }
            context.steps().at(Step.AFTER_PURGE_STEP);
            next++;
            waitingSinceMillis = context.clock().monotonicMillis();
        }
        return PurgeStatus.of(end == null ? State.CANCELLED : end);
    }

    private PurgeStatus waitingFor(List<Obstacle> obstacles) {
        boolean isWorking = obstacles.stream().anyMatch(each -> each.duration() == Duration.WORKING);
        if (isWorking) {
            waitingSinceMillis = context.clock().monotonicMillis();
        }
        boolean isHeld = !isWorking
                && (isOutOfPatience() || obstacles.stream().allMatch(each -> each.duration() == Duration.LASTING));
        return new PurgeStatus(
                isHeld ? State.HELD : State.IN_PROGRESS,
                obstacles.stream().map(Obstacle::name).distinct().toList());
    }

    private boolean isOutOfPatience() {
        return context.clock().monotonicMillis() - waitingSinceMillis >= PATIENCE_MILLIS;
    }

    private static List<Obstacle> working(String name) {
        return List.of(new Obstacle(name, Duration.WORKING));
    }

    private static List<Obstacle> brief(String name) {
        return List.of(new Obstacle(name, Duration.BRIEF));
    }

    // ---- the steps

    private List<Obstacle> awaitDeletions() {
        if (!context.awaitBatches(BATCH_WAIT_MILLIS)) { // the request may have followed a deletion in the same batch
            return working("running commands");
        }
        List<Obstacle> missing = missingDeletions();
        lacksDeletions = !missing.isEmpty();
        return isOutOfPatience() && !missing.equals(UNAPPLIED) ? DONE : missing;
    }

    private List<Obstacle> missingDeletions() {
        long millis = begun.millis();
        if (node.active().isReplica()) {
            if (surroundings.receivedMillis().getAsLong() < millis) {
                return brief("primary");
            }
            receivedOffset = receivedOffset < 0 ? keyspace.end() : receivedOffset;
            if (keyspace.applied() < receivedOffset) { // those writes can have keys that have expired
                return UNAPPLIED;
            }
        }
        byte[] later = SystemRows.expiry(millis, 0, SystemRows.EMPTY);
        try (RowCursor due = keyspace.store().cursor(Family.EXPIRES, SystemRows.EMPTY, later, ReadMode.DISK)) {
            due.seekToFirst();
            if (due.valid()) {
                return brief("expired keys");
            }
        }
        return temporaryKeys.remain() ? brief("temporary key") : DONE;
    }

    private List<Obstacle> sealWal() throws IOException {
        context.shared(() -> offset = isKeyspaceReplaced()
                ? -1
                : keyspace.wal().isEnabled() ? keyspace.appender().sealWal() : keyspace.end());
        return offset < 0 ? working("WAL") : DONE;
    }

    private List<Obstacle> awaitApplied() {
        if (keyspace.applied() < offset) {
            return UNAPPLIED;
        }
        keyspace.awaitCommit();
        remnants = new RemnantSweep(context, keyspace);
        return DONE;
    }

    private List<Obstacle> eraseRemnants() {
        showsOrphanSweep = false;
        return Objects.requireNonNull(remnants).advance() ? DONE : working("scan of the keys");
    }

    private List<Obstacle> removeOrphans() throws IOException {
        if (!showsOrphanSweep) { // INFO names the sweep while it runs.
            showsOrphanSweep = true;
            return working("check of the rows");
        }
        new OrphanSweep(context, keyspace, node.data().checkpoint("purge"), this::throwIfStopped).run();
        isCollected = node.garbageCompletion().get();
        node.wake().run();
        return DONE;
    }

    private List<Obstacle> awaitGarbage() {
        return isCollected.getAsBoolean() ? DONE : working("garbage collection");
    }

    private List<Obstacle> purgeRows() throws IOException {
        return keyspace.store() instanceof DiskStore disk
                ? compact(disk.compactions().manual())
                : writeImage();
    }

    private synchronized List<Obstacle> compact(ManualCompaction manual) {
        if (compaction == null && !isCancelled) {
            request = manual.startPurge();
            compaction = request == 0 ? null : manual;
            node.wake().run();
        }
        ManualCompaction.Status status = manual.status();
        if (compaction == null || status.isInProgress()) {
            return working("compaction");
        }
        end = switch (status.request() == request ? status.result() : ManualCompaction.Result.CANCELLED) {
            case OK -> null;
            case NONE, CANCELLED -> State.CANCELLED;
            case NO_SPACE -> State.NO_SPACE;
            case ERR -> State.ERR;
        };
        return DONE;
    }

    /** The image has a thread of its own, so that a shutdown need not wait for it. */
    private List<Obstacle> writeImage() throws IOException {
        CompletableFuture<Void> written = image;
        if (written == null) {
            written = CompletableFuture.runAsync(this::rewriteRows, work -> Threads.startDaemon("image", work));
            image = written;
        }
        if (!written.isDone()) {
            return working("image");
        }
        try {
            written.join();
            return DONE;
        } catch (CompletionException e) {
            throw new IOException("the image could not be written: " + e.getCause(), e.getCause());
        }
    }

    private void rewriteRows() {
        try {
            node.active().rewriteRows();
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    private List<Obstacle> purgeMetadata() throws IOException {
        Supplier<List<Path>> replaced = keyspace.store() instanceof DiskStore disk ? disk.purgeMetadata() : List::of;
        node.active().outdateRollbackPoints();
        copies = new RemainingCopies(node.data(), node.active(), replaced);
        return DONE;
    }

    private List<Obstacle> deleteWal() throws IOException {
        if (!(keyspace.wal() instanceof Wal wal)) {
            return DONE;
        }
        long committed = Math.min(node.committed().getAsLong(), wal.end());
        long replica = Pin.lastReplica(wal.pins());
        boolean hasNewRollbackPoints =
                node.active().replaceOutdatedRollbackPoints(replica < 0 ? committed : Math.min(committed, replica));
        List<Obstacle> obstacles = ofParticipants();
        if (hasNewRollbackPoints) { // the deletion of the WAL would also delete the old ones
            wal.floor(node.active().kept());
            wal.deleteBefore(Math.min(offset, committed));
        }
        if (hasNewRollbackPoints && wal.start() >= offset) {
            LOG.warn(
                    "purge has deleted the old WAL; the change feed and replicas cannot resume before offset={}",
                    wal.start());
            HintLog hints = keyspace.hints();
            if (hints != null) {
                hints.clear();
            }
            return DONE;
        }
        obstacles.addAll(ofWal(wal, committed, hasNewRollbackPoints ? offset : keyspace.applied()));
        return obstacles.isEmpty() ? brief("reader of the WAL") : obstacles;
    }

    /** Names the engine's reasons to keep the WAL before an offset. A checkpoint pins it as a replica does. */
    private List<Obstacle> ofWal(Wal wal, long committed, long needed) {
        List<Obstacle> obstacles = new ArrayList<>();
        int checkpoints = node.active().openCheckpoints().size();
        long pins = wal.pins().stream()
                .filter(pin -> pin.isReplica() && pin.position() < needed)
                .count();
        if (pins > 0 && checkpoints > 0) {
            obstacles.addAll(brief("checkpoint"));
        }
        if (pins > checkpoints) {
            obstacles.addAll(brief("replica"));
        }
        if (committed < needed) {
            obstacles.addAll(brief("uncommitted writes"));
        }
        return obstacles;
    }

    private List<Obstacle> ofParticipants() throws IOException {
        List<Obstacle> obstacles = new ArrayList<>();
        for (PurgeParticipant participant : surroundings.participants()) {
            obstacles.addAll(participant.purge(offset));
        }
        return obstacles;
    }

    private List<Obstacle> finish() throws IOException {
        PurgeRecord record = node.data().purgeRecord();
        long withdrawals = record.withdrawals(); // first, so that a generation is either listed or counted
        String generation = node.active().generation().name();
        RemainingCopies remaining = Objects.requireNonNull(copies);
        List<Obstacle> obstacles =
                new ArrayList<>(remaining.list()); // first, because a checkpoint can become an RDB file
        obstacles.addAll(ofParticipants());
        if (lacksDeletions) {
            missingDeletions().forEach(each -> obstacles.add(new Obstacle(each.name(), Duration.LASTING)));
        }
        obstacles.addAll(remaining.openFiles(obstacles.isEmpty()));
        if (!obstacles.isEmpty()) {
            return obstacles;
        }
        remaining.syncDeletions();
        if (lacksDeletions || isKeyspaceReplaced() || !record.record(generation, begun, withdrawals)) {
            return working("next attempt");
        }
        end = State.OK;
        return DONE;
    }
}
