package io.cairn.server.cluster.moves;

import io.cairn.engine.Checkpoint;
import io.cairn.engine.keyspace.EngineContext;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.moves.SlotMove.State;
import io.cairn.server.command.CommandException;
import io.cairn.server.config.ClusterDirectives;
import io.cairn.server.config.Directives;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One move of slots from this node to another: what is there as of a moment, then the log of these slots. When little of it is unsent, writes to
 * these slots are held up, the rest is sent, and the target may take them.
 *
 * <p>Until then whatever goes wrong ends the move, and the slots stay. The rest is a {@link Handover}.
 *
 * <p><i>Confined to the move's thread</i>, but for {@link #cancel}.
 */
final class Export implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(Export.class);

    private static final long ACK_MILLIS = 1000;
    private static final long LOOK_MILLIS = 5;

    /** So much of the log is read within some milliseconds. */
    private static final long LITTLE_BYTES = 1 << 20;

    /** For how long little must have been unsent, so that the target has run what it was sent before. */
    private static final long IN_STEP_MILLIS = 100;

    private static final long BATCH_MILLIS = 20;
    private static final long EPOCH_MILLIS = 10_000;
    private static final long HELD_BATCH_MILLIS = 1000;
    private static final byte[][] FIRST_DATABASE = {word("SELECT"), word("0")};

    private final MovingNode node;
    private final SlotMove move;
    private final Semaphore snapshots;
    private final Handover handover;
    private final Wal wal;
    private @Nullable String cancelled; // why; guarded by this
    private @Nullable TargetLink link; // guarded by this
    private boolean isGranted; // guarded by this
    private boolean knowsProducers; // the target
    private volatile long keptFrom = Long.MAX_VALUE; // the log is kept from there on
    private long toldMillis;
    private long lookedMillis;
    private long triedMillis; // first to have writes wait
    private long heldNanos; // since when they do

    /** @param snapshots one at a time is read */
    Export(MovingNode node, SlotMove move, Semaphore snapshots, Handover handover) {
        this.handover = handover;
        this.node = node;
        this.move = move;
        this.snapshots = snapshots;
        this.wal = Objects.requireNonNull(node.engine().wal());
    }

    private static byte[] word(String word) {
        return word.getBytes(StandardCharsets.US_ASCII);
    }

    /** Ends it unless the target may have taken the slots; from any thread. */
    synchronized void cancel(State end, String why) {
        if (!isGranted && move.end(end, why, now())) {
            cancelled = why;
            TargetLink waitedFor = link;
            if (waitedFor != null) {
                waitedFor.giveUp();
            }
        }
    }

    private synchronized void connected(TargetLink to) throws MoveFailedException {
        link = to;
        if (cancelled != null) {
            throw new MoveFailedException(cancelled);
        }
    }

    private static long now() {
        return System.currentTimeMillis();
    }

    @Override
    public void run() {
        LOG.info("slots begin to leave move={} to={}", move, move.target());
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
            node.control().rememberGiven();
            grant();
            handover.await(target);
        } catch (MoveFailedException | CommandException e) {
            stay(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            stay("Connection lost to target. " + e.getMessage());
        } catch (RuntimeException | Error e) {
            LOG.error("slots cannot leave move={}", move, e);
            stay("Unexpected failure: " + e);
        }
        long held = heldNanos == 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - heldNanos);
        LOG.info("slots leave no more move={} held_millis={} reason={}", move, held, move.message());
    }

    /** Nothing that happens here proves that slots stay which the target may have. */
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
            throw new MoveFailedException("The target is no node of this cluster any more");
        }
        return target;
    }

    private void go(State next) {
        move.state(next, now());
    }

    // ---- the link

    private void establish(TargetLink link) throws IOException {
        go(State.READING_AUTH_RESPONSE);
        String refusal = link.logIn(node);
        if (refusal != null) {
            throw new MoveFailedException("Failed to AUTH to target node: " + refusal);
        }
        if (Outcome.ask(link, move) == Outcome.TAKEN) { // it must be possible to ask that later
            throw new MoveFailedException("The target does not agree who has the slots");
        }
        knowsProducers = link.knows("XIDMPRECORD");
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
        toldMillis = now();
    }

    /** Hears the target, and tells it that this node lives; what it says beside that, or null. */
    private @Nullable String listen(TargetLink link, long atMostMillis) throws IOException {
        requireMine();
        if (now() - toldMillis >= ACK_MILLIS) {
            link.say(TargetLink.ACK);
            toldMillis = now();
        }
        return hear(link, atMostMillis);
    }

    private @Nullable String hear(TargetLink link, long atMostMillis) throws IOException {
        String word = link.hear(atMostMillis);
        if (word != null) {
            move.heard(now());
        } else if (now() - move.ackMillis() > node.configuration().number(Directives.REPL_TIMEOUT) * 1000) {
            throw new MoveFailedException("Timed out after too long with no interaction");
        }
        return TargetLink.ACK.equals(word) ? null : word;
    }

    /** The move may go on: nobody has cancelled it, and slots and log are still this node's. */
    private void requireMine() throws MoveFailedException {
        synchronized (this) {
            if (cancelled != null) {
                throw new MoveFailedException(cancelled);
            }
        }
        Topology now = node.control().topology();
        if (now.myself().is(NodeFlag.REPLICA) || node.engine().wal() != wal) {
            throw new MoveFailedException("This node has other data now");
        }
        if (!move.slots().stream().allMatch(slot -> now.isMyself(now.owner(slot)))) {
            throw new MoveFailedException("Slots are no longer served by this node");
        }
        if (wal.end() - keptFrom > node.configuration().number(Directives.REPL_LOG_MAX)) {
            throw new MoveFailedException("The target is too slow: it kept more log than repl-log-bytes-max");
        }
    }

    // ---- what is there

    private SlotChanges snapshot(TargetLink link) throws IOException {
        go(State.WAITING_TO_SNAPSHOT);
        while (!snapshots.tryAcquire()) {
            expectNothing(listen(link, LOOK_MILLIS));
        }
        try (Checkpoint frozen = node.engine().checkpoint()) {
            keptFrom = frozen.state().offset();
            move.unsentBytes(() -> wal.end() - keptFrom);
            go(State.SNAPSHOTTING);
            link.send(FIRST_DATABASE);
            frozen.drain(
                    move.slots(),
                    new KeyCommands(
                            command -> {
                                link.send(command);
                                look(link);
                            },
                            knowsProducers));
            link.say("SNAPSHOT-EOF");
            return SlotChanges.from(wal, frozen.state().offset(), move.slots(), node.logged(), knowsProducers);
        } finally {
            snapshots.release();
        }
    }

    /** Ten times a second. The target need not be told now that this node lives. */
    private void look(TargetLink link) throws IOException {
        if (now() - lookedMillis >= IN_STEP_MILLIS) {
            lookedMillis = now();
            requireMine();
            expectNothing(hear(link, 0));
        }
    }

    private static void expectNothing(@Nullable String word) throws MoveFailedException {
        if (word != null) {
            throw new MoveFailedException("Unexpected state machine transition: " + word);
        }
    }

    // ---- what was written since

    /** Sends the log until little is unsent, and no batch lasts that would hold up others. */
    private void replicate(TargetLink link, SlotChanges changes) throws IOException {
        EngineContext handle = node.engine().handle();
        long behindMillis = 0;
        while (true) {
            send(link, changes, Math.min(wal.end(), changes.position() + LITTLE_BYTES));
            long unsent = wal.end() - changes.position();
            long most = node.configuration().number(ClusterDirectives.MOVE_UNSENT_MOST);
            if (most >= 0 && unsent > Math.max(most, LITTLE_BYTES)) {
                behindMillis = now();
            }
            String word = listen(link, unsent > LITTLE_BYTES ? 0 : LOOK_MILLIS);
            if (word != null) {
                expectNothing(word.equals("REQUEST-PAUSE") && move.state() == State.REPLICATING ? null : word);
                go(State.WAITING_TO_PAUSE);
            }
            if (move.state() == State.WAITING_TO_PAUSE
                    && now() - behindMillis >= IN_STEP_MILLIS
                    && handle.awaitBatches(BATCH_MILLIS)) {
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
        changes.letGo();
        keptFrom = changes.position();
        link.flush();
    }

    /** Tries to have writes wait. The target may first have to hear of an epoch that this node has just taken. */
    private boolean isGiven() {
        triedMillis = triedMillis == 0 ? now() : triedMillis;
        try {
            node.control().giveAway(move.slots(), move.target());
            heldNanos = System.nanoTime();
            return true;
        } catch (CommandException e) {
            if (e.reply().startsWith("TRYAGAIN") && now() - triedMillis < EPOCH_MILLIS) {
                return false;
            }
            throw e;
        }
    }

    /** From here on nobody writes to these slots, so the log has an end for them. */
    private void hold(TargetLink link, SlotChanges changes) throws IOException {
        long mostMillis = 2 * node.configuration().number(ClusterDirectives.MANUAL_FAILOVER_TIMEOUT);
        link.timeout(mostMillis);
        long untilMillis = now() + mostMillis;
        if (!node.engine().handle().awaitBatches(HELD_BATCH_MILLIS)) {
            throw new MoveFailedException("A command lasts that may write to the slots");
        }
        requireMine();
        send(link, changes, wal.end());
        move.unsentBytes(() -> 0); // later writes concern other slots
        go(State.FAILOVER_PAUSED);
        link.say("PAUSED");
        String word = null;
        while (word == null) {
            if (now() > untilMillis) {
                throw new MoveFailedException("Timed out before streaming completed");
            }
            word = listen(link, LOOK_MILLIS);
        }
        expectNothing(word.equals("REQUEST-FAILOVER") ? null : word);
    }
}
