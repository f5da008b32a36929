package io.cairn.server.cluster.moves;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.moves.SlotMove.State;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.keys.KeyCommandWriter;
import io.cairn.server.config.ClusterDirectives;
import io.cairn.server.config.Directives;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The source side of one atomic slot migration. It sends a snapshot of the slots and then their changes from the WAL.
 * Once the target has nearly caught up, it pauses writes to the slots, sends the remainder, and allows the target to
 * take over.
 *
 * <p>Any failure up to that point aborts the migration, and this node keeps the slots. {@link Handover} handles the
 * rest.
 *
 * <p><i>Confined to the migration's thread</i>, except for {@link #cancel}.
 */
final class Export implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(Export.class);

    private static final long ACK_MILLIS = 1000;
    private static final long POLL_MILLIS = 5;

    /** An amount of WAL that can be read in a few milliseconds. */
    private static final long LITTLE_BYTES = 1 << 20;

    /** How long the unsent WAL must stay small, so that the target has applied what it received earlier. */
    private static final long IN_SYNC_MILLIS = 100;

    private static final long BATCH_MILLIS = 20;
    private static final long EPOCH_MILLIS = 10_000;
    private static final long HELD_BATCH_MILLIS = 1000;
    private static final byte[][] FIRST_DATABASE = {ascii("SELECT"), ascii("0")};

    private final MovingNode node;
    private final SlotMove move;
    private final Semaphore snapshots;
    private final Handover handover;
    private final Wal wal;
    private @Nullable String cancelled; // The reason; guarded by this.
    private @Nullable TargetLink link; // guarded by this
    private boolean isGranted; // guarded by this
    private boolean knowsProducers; // Whether the target supports idempotent stream producers.
    private boolean knowsNack; // Whether the target supports XNACK.
    private boolean isCairn; // Whether the target runs Cairn.
    private volatile long keptFrom = Long.MAX_VALUE; // The WAL is retained from this offset.
    private long reportedMillis;
    private long lastCheckMillis;
    private long triedMillis; // The time of the first attempt to pause writes.
    private long heldNanos; // The time at which writes were paused.

    /**
     * @param snapshots allows only one snapshot to be read at a time
     */
    Export(MovingNode node, SlotMove move, Semaphore snapshots, Handover handover) {
        this.handover = handover;
        this.node = node;
        this.move = move;
        this.snapshots = snapshots;
        this.wal = Wal.require(node.engine().wal());
    }

    /** Cancels the migration unless the target may already have taken the slots. Callable from any thread. */
    synchronized void cancel(State end, String why) {
        if (!isGranted && move.end(end, why, now())) {
            cancelled = why;
            TargetLink waitedFor = link;
            if (waitedFor != null) {
                waitedFor.abort();
            }
        }
    }

    private synchronized void connected(TargetLink to) throws MoveFailedException {
        link = to;
        if (cancelled != null) {
            throw new MoveFailedException(cancelled);
        }
    }

    private long now() {
        return node.engine().clock().monotonicMillis();
    }

    @Override
    public void run() {
        LOG.info("slot export started move={} to={}", move, move.target());
        try (TargetLink target = TargetLink.connect(node, target())) {
            connected(target);
            establish(target);
            try (SlotChanges changes = snapshot(target)) {
                go(State.REPLICATING);
                do {
                    replicate(target, changes);
                } while (!isGiven());
                hold(target, changes);
            }
            node.control().persistHandovers();
            awaitReplicas(target);
            grant();
            handover.await(target);
        } catch (MoveFailedException | CommandException e) {
            stay(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            stay("Connection lost to target. " + e.getMessage());
        } catch (RuntimeException | Error e) {
            LOG.error("slot export failed move={}", move, e);
            stay("Unexpected failure: " + e);
        }
        long held = heldNanos == 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(Stopwatch.nanos() - heldNanos);
        LOG.info("slot export finished move={} held_millis={} reason={}", move, held, move.message());
    }

    /**
     * Aborts and keeps the slots, unless the takeover was granted: a local failure cannot prove that the target did not
     * take them.
     */
    private void stay(String reason) {
        if (!isGranted()) {
            handover.keep(reason);
        }
    }

    private synchronized void grant() throws MoveFailedException {
        if (cancelled != null) {
            throw new MoveFailedException(cancelled);
        }
        isGranted = true;
        go(State.FAILOVER_GRANTED);
    }

    private synchronized boolean isGranted() {
        return isGranted;
    }

    private ClusterNode target() throws MoveFailedException {
        ClusterNode target = node.control().topology().node(move.target());
        if (target == null) {
            throw new MoveFailedException("The target is no longer part of the cluster");
        }
        return target;
    }

    private void go(State next) {
        move.state(next, now());
    }

    // ---- connection

    private void establish(TargetLink link) throws IOException {
        go(State.READING_AUTH_RESPONSE);
        String refusal = link.logIn(node);
        if (refusal != null) {
            throw new MoveFailedException("Failed to AUTH to target node: " + refusal);
        }
        if (HandoverOutcome.ask(link, move)
                == HandoverOutcome.TAKEN) { // This also verifies that the outcome can be queried later.
            throw new MoveFailedException("The target disagrees about slot ownership");
        }
        knowsProducers = link.knows("XIDMPRECORD");
        knowsNack = link.knows("XNACK");
        isCairn = knowsNack && link.knows("RENAME-ASKING");
        go(State.READING_ESTABLISH_RESPONSE);
        List<String> words = new ArrayList<>(List.of("CLUSTER", "SYNCSLOTS", "ESTABLISH"));
        words.addAll(List.of("SOURCE", move.source(), "NAME", move.name(), "SLOTSRANGE"));
        words.addAll(move.bounds());
        refusal = link.ask(words);
        if (refusal != null) {
            throw new MoveFailedException("Received error during handshake to target: " + refusal);
        }
        link.timeout(node.configuration().number(Directives.REPL_TIMEOUT) * 1000);
        link.say(TargetLink.ACK);
        move.heard(now());
        reportedMillis = now();
    }

    /** Sends a heartbeat if one is due, and returns the target's next message other than ACK, or null. */
    private @Nullable String listen(TargetLink link, long maxMillis) throws IOException {
        requireMine();
        if (now() - reportedMillis >= ACK_MILLIS) {
            link.say(TargetLink.ACK);
            reportedMillis = now();
        }
        return receive(link, maxMillis);
    }

    private @Nullable String receive(TargetLink link, long maxMillis) throws IOException {
        String word = link.receive(maxMillis);
        if (word != null) {
            move.heard(now());
        } else if (now() - move.ackMillis() > node.configuration().number(Directives.REPL_TIMEOUT) * 1000) {
            throw new MoveFailedException("Timed out after too long with no interaction");
        }
        return TargetLink.ACK.equals(word) ? null : word;
    }

    /** Checks that the migration can continue: it is not canceled, and this node still has the slots and the WAL. */
    private void requireMine() throws MoveFailedException {
        synchronized (this) {
            if (cancelled != null) {
                throw new MoveFailedException(cancelled);
            }
        }
        Topology now = node.control().topology();
        if (now.myself().is(NodeFlag.REPLICA) || node.engine().wal() != wal) {
            throw new MoveFailedException("The role or dataset of this node has changed");
        }
        if (!move.slots().stream().allMatch(slot -> now.isMyself(now.owner(slot)))) {
            throw new MoveFailedException("Slots are no longer served by this node");
        }
        if (wal.end() - keptFrom > node.configuration().number(Directives.REPL_LOG_MAX)) {
            throw new MoveFailedException("The target is too slow: the WAL retained for it exceeds repl-log-bytes-max");
        }
    }

    // ---- snapshot

    private SlotChanges snapshot(TargetLink link) throws IOException {
        go(State.WAITING_TO_SNAPSHOT);
        while (!snapshots.tryAcquire()) {
            expectNothing(listen(link, POLL_MILLIS));
        }
        try (Checkpoint frozen = node.engine().checkpoint()) {
            keptFrom = frozen.state().offset();
            move.unsentBytes(() -> wal.end() - keptFrom);
            go(State.SNAPSHOTTING);
            link.send(FIRST_DATABASE);
            KeyCommandWriter writer = new KeyCommandWriter(
                    command -> {
                        link.send(command);
                        poll(link);
                    },
                    knowsProducers,
                    knowsNack);
            if (isCairn) {
                writer.withConsumerTimes(
                        (key, group, consumer) -> link.send(ConsumerTimes.encode(key, group, consumer)));
            }
            frozen.drain(move.slots(), writer);
            link.say("SNAPSHOT-EOF");
            return SlotChanges.from(wal, frozen.state().offset(), move.slots(), node.logged(), knowsProducers);
        } finally {
            snapshots.release();
        }
    }

    /** Checks the migration and the link, at most ten times per second. No heartbeat is needed while data flows. */
    private void poll(TargetLink link) throws IOException {
        if (now() - lastCheckMillis >= IN_SYNC_MILLIS) {
            lastCheckMillis = now();
            requireMine();
            expectNothing(receive(link, 0));
        }
    }

    private static void expectNothing(@Nullable String word) throws MoveFailedException {
        if (word != null) {
            throw new MoveFailedException("Unexpected state machine transition: " + word);
        }
    }

    // ---- changes since the snapshot

    /** Streams the WAL until little remains unsent and no long-running batch would prolong the write pause. */
    private void replicate(TargetLink link, SlotChanges changes) throws IOException {
        EngineContext context = node.engine().context();
        long behindMillis = 0;
        while (true) {
            send(link, changes, Math.min(wal.end(), changes.position() + LITTLE_BYTES));
            long unsent = wal.end() - changes.position();
            long max = node.configuration().number(ClusterDirectives.MOVE_MAX_UNSENT);
            if (max >= 0 && unsent > Math.max(max, LITTLE_BYTES)) {
                behindMillis = now();
            }
            String word = listen(link, unsent > LITTLE_BYTES ? 0 : POLL_MILLIS);
            if (word != null) {
                expectNothing(word.equals("REQUEST-PAUSE") && move.state() == State.REPLICATING ? null : word);
                go(State.WAITING_TO_PAUSE);
            }
            if (move.state() == State.WAITING_TO_PAUSE
                    && now() - behindMillis >= IN_SYNC_MILLIS
                    && context.awaitBatches(BATCH_MILLIS)) {
                return;
            }
        }
    }

    private void send(TargetLink link, SlotChanges changes, long upTo) throws IOException {
        while (changes.position() < upTo) {
            byte[][] change = changes.next();
            if (change.length > 0) {
                link.send(change);
            }
        }
        changes.releaseWal();
        keptFrom = changes.position();
        link.flush();
    }

    /** Tries to pause writes and start the handover. The target may first have to learn this node's latest epoch. */
    private boolean isGiven() {
        triedMillis = triedMillis == 0 ? now() : triedMillis;
        try {
            node.control().beginHandover(move.slots(), move.target());
            heldNanos = Stopwatch.nanos();
            return true;
        } catch (CommandException e) {
            if (e.reply().startsWith("TRYAGAIN") && now() - triedMillis < EPOCH_MILLIS) {
                return false;
            }
            throw e;
        }
    }

    /** Sends the remaining changes, which are final now that writes are paused, and waits for REQUEST-FAILOVER. */
    private void hold(TargetLink link, SlotChanges changes) throws IOException {
        long maxMillis = 2 * node.configuration().number(ClusterDirectives.MANUAL_FAILOVER_TIMEOUT);
        link.timeout(maxMillis);
        long untilMillis = now() + maxMillis;
        if (!node.engine().context().awaitBatches(HELD_BATCH_MILLIS)) {
            throw new MoveFailedException("A long-running command may still write to the slots");
        }
        requireMine();
        send(link, changes, wal.end());
        move.unsentBytes(() -> 0); // Later writes affect only other slots.
        go(State.FAILOVER_PAUSED);
        link.say("PAUSED");
        String word = null;
        while (word == null) {
            if (now() > untilMillis) {
                throw new MoveFailedException("Timed out before streaming completed");
            }
            word = listen(link, POLL_MILLIS);
        }
        expectNothing(word.equals("REQUEST-FAILOVER") ? null : word);
    }

    /**
     * With synchronous replication, waits until everything that was sent is committed, and until every possible
     * successor of this node will know of the handover. The latter also proves that there is no successor yet.
     */
    private void awaitReplicas(TargetLink link) throws IOException {
        CommittedOffset committed = node.engine().context().committed();
        long untilMillis = now() + node.configuration().number(ClusterDirectives.MANUAL_FAILOVER_TIMEOUT);
        while ((committed.isActive() && committed.offset() < keptFrom)
                || !node.control().areOpenSlotsReplicated()) {
            if (now() > untilMillis) {
                throw new MoveFailedException("Timed out waiting for the source's replicas");
            }
            expectNothing(listen(link, 1));
        }
        requireMine(); // A demotion also ends the wait.
    }
}
