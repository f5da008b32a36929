package io.cairn.engine.keyspace.state;

import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Phase;
import io.cairn.engine.rows.Priorities;
import io.cairn.engine.rows.Refill;
import io.cairn.platform.time.Clock;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Decides the {@link Phase} of an engine, and which optional work waits. The tasks only choose their own pace.
 *
 * <pre>
 *   phase         lasts                                                   warm-up   upkeep
 *   RECOVERING    until the data is in service                            waits     waits
 *   CATCHING_UP   until a backlog above 256 KiB is applied completely
 *                   while it is short: below 64 MiB, and for 5 seconds    waits     waits
 *                   once it is long                                       runs      waits
 *   WARMING       until the refill ends, and for 10 seconds at most       runs      waits
 *   NORMAL                                                                runs      runs
 * </pre>
 *
 * <p>A short backlog is applied before the refill and the point reader would pay off. A replica that has not heard from
 * its primary since it started assumes that it has one.
 *
 * <p>A miss costs far more CPU time than refilling its key. If a {@linkplain Refill#BRIEF brief refill} is about to end
 * all misses, those of busy clients wait during its first two seconds.
 *
 * <p>No work starves. Once upkeep has waited for five minutes more than it was allowed to run, nothing waits for the next five
 * minutes, whatever the phase.
 *
 * <p><i>Thread-safe.</i>
 */
public final class PhaseTracker {
    /** The offset of a primary that has not answered yet. */
    public static final long UNKNOWN = -1;

    static final long MIN_BACKLOG_BYTES = 256 << 10;
    static final long SHORT_BACKLOG_BYTES = 64 << 20;
    static final long SHORT_BACKLOG_MILLIS = TimeUnit.SECONDS.toMillis(5);
    static final long REFILL_FIRST_MILLIS = TimeUnit.SECONDS.toMillis(2);
    static final long MAX_WARMING_MILLIS = TimeUnit.SECONDS.toMillis(10);
    static final long MAX_DEFERRED_MILLIS = TimeUnit.MINUTES.toMillis(5);

    private static final Priorities RECOVERING = new Priorities(Phase.RECOVERING, true, true, false);

    /**
     * What the phase follows from.
     *
     * @param backlogBytes what a replica has yet to receive and to apply, or 0 if it cannot apply it now
     */
    record Facts(long millis, long applied, long backlogBytes, boolean awaitsPrimary, Refill refill) {
        boolean isRefilling() {
            return refill != Refill.NONE;
        }
    }

    private final Clock clock;
    private final Supplier<Keyspace> keyspace;
    private volatile boolean isRecovering;
    private volatile BooleanSupplier isApplying = () -> false;
    private volatile LongSupplier primaryOffset = () -> 0;

    // Guarded by this. Each duration is counted up to the last update.
    private Priorities last = Priorities.NORMAL;
    private long lastMillis;
    private long backlogEnd;
    private boolean isBacklogLong;
    private long awaitingMillis;
    private long catchingUpMillis;
    private long warmingMillis;
    private long deferredMillis;
    private boolean isOverdue;

    public PhaseTracker(Clock clock, Supplier<Keyspace> keyspace) {
        this.clock = clock;
        this.keyspace = keyspace;
        this.lastMillis = clock.monotonicMillis();
    }

    /** Sets whether the data is still being recovered. */
    public void recovering(boolean on) {
        isRecovering = on;
    }

    /** Sets the check whether this node is a replica that is neither stopped nor paused. It must not block. */
    public void applyingCheck(BooleanSupplier check) {
        isApplying = check;
    }

    /** Sets the source of the offset up to which the stream is arriving, which may be {@link #UNKNOWN}. It must not block. */
    public void primaryOffset(LongSupplier source) {
        primaryOffset = source;
    }

    /** Returns the present phase and its effects. It does not block. */
    public synchronized Priorities priorities() {
        if (isRecovering) {
            return RECOVERING;
        }
        Keyspace current = keyspace.get();
        boolean applies = isApplying.getAsBoolean();
        long announced = primaryOffset.getAsLong();
        long applied = current.applied();
        return update(new Facts(
                clock.monotonicMillis(),
                applied,
                applies ? Math.max(announced, current.end()) - applied : 0,
                applies && announced == UNKNOWN,
                current.store() instanceof DiskStore disk ? disk.refill() : Refill.NONE));
    }

    /** Returns {@link Priorities#defersMisses}. It takes no lock unless a brief refill is in progress. */
    public boolean defersMisses() {
        return keyspace.get().store() instanceof DiskStore disk
                && disk.refill() == Refill.BRIEF
                && priorities().defersMisses();
    }

    synchronized Priorities update(Facts now) {
        count(now);
        if (now.backlogBytes > MIN_BACKLOG_BYTES || now.backlogBytes < backlogEnd - now.applied) {
            backlogEnd = now.applied + now.backlogBytes; // it is lowered if the link or the keyspace has changed
        }
        boolean isBehind = now.applied < backlogEnd || (now.awaitsPrimary && awaitingMillis < SHORT_BACKLOG_MILLIS);
        isBacklogLong = isBehind
                && (isBacklogLong
                        || now.backlogBytes >= SHORT_BACKLOG_BYTES
                        || catchingUpMillis >= SHORT_BACKLOG_MILLIS);
        boolean isWarming = now.isRefilling() && warmingMillis < MAX_WARMING_MILLIS;
        Phase phase = isBehind ? Phase.CATCHING_UP : isWarming ? Phase.WARMING : Phase.NORMAL;
        boolean goesFirst = phase == Phase.WARMING && now.refill == Refill.BRIEF && warmingMillis < REFILL_FIRST_MILLIS;
        last = new Priorities(
                phase, isBehind && !isBacklogLong && !isOverdue, phase != Phase.NORMAL && !isOverdue, goesFirst);
        return last;
    }

    private void count(Facts now) {
        long elapsed = now.millis - lastMillis;
        lastMillis = now.millis;
        catchingUpMillis = last.phase() == Phase.CATCHING_UP ? catchingUpMillis + elapsed : 0;
        awaitingMillis = now.awaitsPrimary ? Math.max(awaitingMillis, catchingUpMillis) : 0;
        warmingMillis = now.isRefilling() ? warmingMillis + (last.phase() == Phase.WARMING ? elapsed : 0) : 0;
        deferredMillis =
                Math.clamp(deferredMillis + (last.defersUpkeep() ? elapsed : -elapsed), 0, MAX_DEFERRED_MILLIS);
        isOverdue = isOverdue ? deferredMillis > 0 : deferredMillis == MAX_DEFERRED_MILLIS;
    }
}
