package io.cairn.replication.replica;

import io.cairn.engine.Engine;
import io.cairn.engine.StorageWatch;
import io.cairn.replication.peer.ReplicationSettings;
import io.cairn.replication.quorum.Voter;
import io.cairn.wal.CommitLog;
import io.cairn.wal.GroupSync;
import io.cairn.wal.Subscription;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Builds the messages in which a replica reports how much of the stream it has applied and synced to disk.
 *
 * <p>The format is {@code REPLCONF ACK applied [FACK synced] [RECEIVED end] [CORRUPT 1] [UNWRITABLE 1] [BEHIND 1]}. FACK serves WAITAOF and is ignored by
 * primaries older than Redis 7.2. Only a Cairn primary is sent the options after it.
 * An acknowledgement is sent every second, on request, and after a sync makes more data durable, so that
 * waiting clients need not wait for the next period.
 *
 * <p><i>Confined to the link's thread.</i>
 */
final class Acknowledgements {
    private static final long PERIOD_MILLIS = 1000;

    private final Engine engine;
    private final Supplier<ReplicationSettings> settings;
    private final CatchUp catchUp;
    private final Voter voter;
    private long lastSentMillis;
    private long lastSentSynced;
    private long lastSentApplied;
    private long lastSentReceived;
    private boolean lastSentCorrupt;
    private boolean hidesOffset;
    private boolean isToCairn;

    Acknowledgements(Engine engine, Supplier<ReplicationSettings> settings, CatchUp catchUp, Voter voter) {
        this.settings = settings;
        this.catchUp = catchUp;
        this.voter = voter;
        this.engine = engine;
    }

    /** Adapts the messages to the primary of a completed handshake. */
    void connected(Handshake handshake) {
        hidesOffset = handshake.hidesOffset();
        isToCairn = handshake.reply() != null;
    }

    /** Whether the periodic message to the primary is due. */
    boolean isDue(long nowMillis) {
        return nowMillis - lastSentMillis >= PERIOD_MILLIS;
    }

    /** Whether the periodic message is due, or there is news since the last one. */
    boolean shouldSend(long nowMillis) {
        return isDue(nowMillis) || synced(engine.applied()) > lastSentSynced || (isToCairn && hasChanged());
    }

    /** A Cairn primary estimates the apply lag, for which one message per second is too slow. */
    private boolean hasChanged() {
        return engine.applied() != lastSentApplied
                || engine.offset() != lastSentReceived
                || isCorrupt() != lastSentCorrupt;
    }

    /** Returns a newline, which tells the primary that this node is busy but alive. */
    ByteBuffer keepalive(long nowMillis) {
        lastSentMillis = nowMillis;
        return ByteBuffer.wrap(new byte[] {'\n'});
    }

    /** Returns the acknowledgement for an applied offset. */
    ByteBuffer of(long applied, long nowMillis) {
        lastSentMillis = nowMillis;
        lastSentSynced = synced(applied);
        lastSentApplied = applied;
        lastSentReceived = engine.offset();
        lastSentCorrupt = isCorrupt();
        List<String> words = new ArrayList<>(List.of("REPLCONF", "ACK", Long.toString(hidesOffset ? 0 : applied)));
        if (lastSentSynced >= 0 && !hidesOffset) {
            words.addAll(List.of("FACK", Long.toString(lastSentSynced)));
        }
        if (isToCairn) {
            words.addAll(List.of("RECEIVED", Long.toString(lastSentReceived)));
        }
        if (isToCairn && lastSentCorrupt) {
            words.addAll(List.of("CORRUPT", "1"));
        }
        // A member of a quorum fetches what it lacks when it is promoted.
        boolean wouldLoseWrites = catchUp.isLagging() && !voter.report().isSynchronous();
        if (isToCairn && (wouldLoseWrites || !engine.storageWatch().canLead(StorageWatch.SUCCESSOR_TOLERANCE_MILLIS))) {
            words.addAll(List.of("UNWRITABLE", "1"));
        }
        if (isToCairn && wouldLoseWrites && catchUp.isFarBehind()) {
            words.addAll(List.of("BEHIND", "1"));
        }
        return Handshake.command(words.toArray(String[]::new));
    }

    /** A skipped command counts too, so that the primary does not choose this replica as its successor. */
    private boolean isCorrupt() {
        return !engine.keyspace().corruption().files().isEmpty()
                || settings.get().hasWrongData(engine.keyspace().divergence());
    }

    /**
     * Requests a WAL sync up to an offset that a client of the primary is waiting for. {@code done} then runs on an
     * arbitrary thread; it does not run if there is nothing to sync.
     */
    void sync(long offset, Runnable done) {
        CommitLog wal = engine.wal();
        GroupSync syncing = engine.sync();
        if (syncing == null || wal.durable() >= offset) {
            return;
        }
        AtomicReference<Subscription> once = new AtomicReference<>();
        LongConsumer synced = position -> {
            Subscription subscription = position < offset ? null : once.getAndSet(null);
            if (subscription != null) {
                subscription.close();
                done.run();
            }
        };
        once.set(wal.onDurable(synced));
        syncing.requestSync(offset);
        synced.accept(wal.durable()); // the sync may have finished before the subscription
    }

    /** The offset up to which applied data is also durable, or -1 if none is. */
    private long synced(long applied) {
        return Math.min(applied, engine.keyspace().wal().durable());
    }
}
