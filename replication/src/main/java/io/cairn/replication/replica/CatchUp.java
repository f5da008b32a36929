package io.cairn.replication.replica;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.state.PhaseTracker;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How far a replica is behind its primary.
 *
 * <p>The handshake, and each answer to a heartbeat, gives a <i>target</i>: an offset that includes everything that the
 * primary had when the replica asked. The <i>age</i> of the data counts from the question of the last target that the
 * replica has received. Redis and Valkey answer no heartbeats. If it took long to reach their target, they may have buffered
 * any amount meanwhile, so an {@link OffsetQuery} gets the next one. Once a target is reached promptly, or if the primary
 * cannot be asked, the replica is assumed to be current whenever it receives data.
 *
 * <p>A replica becomes <i>far behind</i> when it learns that it lacks more than {@link #FAR_BYTES} while its data is older
 * than {@link #FAR_MILLIS}, or of unknown age. Time alone never has that effect, so a replica whose primary has failed
 * stays a successor. It remains far behind until its data is younger than {@link #NEAR_MILLIS} or it is promoted, also
 * without a link, with another primary, and after a restart, for which the {@link BehindFile} exists meanwhile.
 * It has the primary's offset, without which the replicas of a restarted node would consider themselves current.
 *
 * <p>Only the link thread changes the state.
 *
 * <p><i>Thread-safe.</i>
 */
public final class CatchUp {
    /** Less arrives in an instant, or is the unsynced tail of a primary that is about to fail. */
    static final long FAR_BYTES = 256 << 10;

    static final long FAR_MILLIS = 10_000;
    static final long NEAR_MILLIS = 5_000;

    /** Two periods of the heartbeat. */
    static final long LAGGING_MILLIS = 2_000;

    /** A target that takes longer to reach says too little about a primary without heartbeats. */
    static final long PROMPT_MILLIS = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(CatchUp.class);
    private static final int TARGETS_MAX = 4096;
    private static final long SAMPLE_MILLIS = 10_000;
    private static final long UNKNOWN = Long.MIN_VALUE;

    private record Target(long offset, long askedMillis) {}

    private record Sample(long millis, long bytesLeft) {}

    private final Engine engine;
    private final BehindFile file;
    private final Deque<Target> targets = new ArrayDeque<>(); // that have not been reached
    private boolean isFollowing;
    private boolean hasHeartbeats;
    private boolean answersQueries;
    private volatile boolean isQuerying; // until the target of a query is reached promptly
    private long timelyOffset; // the end of what has arrived without delay
    private volatile long caughtUpMillis = UNKNOWN;
    private volatile long primaryOffset;
    private volatile boolean isFarBehind;
    private volatile boolean isLagging;
    private volatile boolean hasAnswer; // since the node started
    private volatile boolean isLinked;
    private volatile long applyUpTo; // the offset at which the replica started, or ceased to be far behind
    private volatile Sample older = new Sample(0, 0);
    private Sample newer = older;

    /** Creates the state of a node that knows nothing about its primary yet. */
    public CatchUp(Engine engine) {
        this.engine = engine;
        this.file = new BehindFile(engine);
    }

    /** Reads whether the node was far behind when it stopped. Call it before the first link starts. */
    public void open() {
        engine.context().phases().primaryOffset(() -> !hasAnswer ? PhaseTracker.UNKNOWN : isLinked ? primaryOffset : 0);
        OptionalLong recorded = file.read();
        isFarBehind = recorded.isPresent();
        primaryOffset = recorded.orElse(0);
        if (engine.applier().lagBytes() > 0 && engine.applier().stopped() == null) {
            applyUpTo = engine.offset(); // recovery has left a backlog to the applier
        }
    }

    /** Whether the replica has yet to receive so much that it must not be promoted automatically. */
    public boolean isFarBehind() {
        return isFarBehind;
    }

    /**
     * Whether the replica is or may be far behind, or has yet to apply what it received to end that state or before it
     * restarted.
     */
    public boolean isCatchingUp() {
        return isFarBehind || isQuerying || engine.applied() < applyUpTo;
    }

    /** Whether a primary that still has its data should wait for this replica before it steps down. */
    public boolean isLagging() {
        return isFarBehind || isLagging;
    }

    /** The highest offset that the primary, or a node further up the chain, is known to have; 0 if unknown. */
    public long primaryOffset() {
        return primaryOffset;
    }

    /** The time since the replica last had everything that its primary had, or -1 if it has not since it started. */
    public long ageMillis() {
        long since = caughtUpMillis;
        return since == UNKNOWN ? -1 : now() - since;
    }

    /** The bytes that the replica is known to have yet to receive or to apply. */
    public long bytesLeft() {
        return Math.max(0, Math.max(primaryOffset, engine.offset()) - engine.applied());
    }

    /** The time to catch up at the pace of the last 10 to 20 seconds, or -1 if the replica is not gaining. */
    public long secondsLeft() {
        if (!isCatchingUp()) {
            return 0;
        }
        Sample from = older;
        long left = bytesLeft();
        long gained = from.bytesLeft - left;
        return gained <= 0 ? -1 : (long) Math.ceil(left * ((now() - from.millis) / 1000.0) / gained);
    }

    /** Forgets the primary, because this node has been promoted. It must run on the link thread. */
    public void reset() {
        hasAnswer = true;
        isLinked = false;
        isFollowing = false;
        isQuerying = false;
        targets.clear();
        caughtUpMillis = UNKNOWN;
        primaryOffset = 0;
        applyUpTo = 0;
        isLagging = false;
        farBehind(false);
    }

    /**
     * Sets the first target, when a primary has agreed to a partial or a full resync.
     *
     * @param askedMillis the monotonic time of the handshake that gave the offset
     */
    void connected(long offset, long askedMillis, boolean answersHeartbeats, boolean answersInfo) {
        answersQueries = answersInfo && !answersHeartbeats;
        isQuerying = false;
        isFollowing = true;
        hasHeartbeats = answersHeartbeats;
        targets.clear();
        targets.add(new Target(offset, askedMillis));
        primaryOffset = offset;
        isLinked = true;
        hasAnswer = true;
        timelyOffset = engine.offset();
        applyUpTo = Math.min(applyUpTo, offset);
        judge(now());
    }

    /** Called when the stream begins. */
    void online() {
        timelyOffset = Math.min(timelyOffset, engine.offset()); // a full resync may have lowered it
        restartEstimate(now());
        received();
    }

    /** Adds a target. Everything that preceded it in the stream must be in the WAL. */
    void answered(long offset, long askedMillis) {
        if (!isFollowing) {
            return;
        }
        while (!targets.isEmpty() && (targets.getLast().offset >= offset || targets.size() >= TARGETS_MAX)) {
            targets.removeLast();
        }
        targets.add(new Target(offset, Math.min(askedMillis, now())));
        primaryOffset = offset;
        received();
    }

    /** Whether the next target must come from an {@link OffsetQuery}. */
    boolean needsQuery() {
        return isQuerying && targets.isEmpty();
    }

    /** Adds the target of a query. It counts from the reply, so that a distant primary is not asked forever. */
    void queried(long offset) {
        answered(offset, now());
    }

    /** Called when data of the stream has been appended to the WAL. */
    void received() {
        if (!isFollowing) {
            return;
        }
        long now = now();
        long offset = engine.offset();
        boolean hasReached = false;
        while (!targets.isEmpty() && targets.getFirst().offset <= offset) {
            Target reached = targets.removeFirst();
            timelyOffset = Math.max(timelyOffset, reached.offset);
            caughtUpMillis = reached.askedMillis;
            hasReached = true;
        }
        if (hasReached && answersQueries) {
            applyUpTo = isQuerying ? offset : applyUpTo;
            isQuerying = isOlderThan(PROMPT_MILLIS, now);
        }
        if (isAssumedCurrent()) {
            caughtUpMillis = now;
        }
        if (!isOlderThan(LAGGING_MILLIS, now)) {
            timelyOffset = offset;
        }
        if (isFarBehind && hasReached && now - caughtUpMillis <= NEAR_MILLIS) {
            applyUpTo = offset;
            farBehind(false);
        }
        judge(now);
        if (now - newer.millis >= SAMPLE_MILLIS) {
            older = newer;
            newer = new Sample(now, bytesLeft());
        }
    }

    /** Called periodically while the link does not read, and therefore cannot learn how much it lacks. */
    void paused() {
        isLagging |= isOlderThan(LAGGING_MILLIS, now());
    }

    /** Called when a connection has failed or was stopped. Nothing arrives until the next one succeeds. */
    void unlinked(boolean hasFailed) {
        isLinked = false;
        if (hasFailed) {
            hasAnswer = true;
        }
    }

    /** Called when an established link is lost. Without heartbeats, an idle link counts as current until then. */
    void disconnected() {
        if (isFollowing && isAssumedCurrent()) {
            caughtUpMillis = now();
        }
        isQuerying = false;
    }

    private boolean isAssumedCurrent() {
        return !hasHeartbeats && !isQuerying && targets.isEmpty();
    }

    /** Bytes that arrive while a target is overdue were missing too, although no answer has announced them. */
    private void judge(long now) {
        boolean lacksMuch = Math.max(primaryOffset, engine.offset()) - timelyOffset > FAR_BYTES;
        isLagging = lacksMuch && isOlderThan(LAGGING_MILLIS, now);
        if (lacksMuch && isOlderThan(FAR_MILLIS, now) && !isFarBehind) {
            restartEstimate(now);
            farBehind(true);
        }
        file.update(isFarBehind, primaryOffset, now);
    }

    private boolean isOlderThan(long millis, long now) {
        return caughtUpMillis == UNKNOWN || now - caughtUpMillis > millis;
    }

    private void restartEstimate(long now) {
        newer = new Sample(now, bytesLeft());
        older = newer;
    }

    private void farBehind(boolean on) {
        if (isFarBehind == on) {
            return;
        }
        isFarBehind = on;
        LOG.info(
                "this node is {} far behind its primary offset={} primary_offset={}",
                on ? "now" : "no longer",
                engine.offset(),
                primaryOffset);
        file.update(on, primaryOffset, now());
    }

    private long now() {
        return engine.clock().monotonicMillis();
    }
}
