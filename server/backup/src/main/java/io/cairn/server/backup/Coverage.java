package io.cairn.server.backup;

import io.cairn.platform.time.Clock;
import io.cairn.server.backup.archive.Outage;
import java.util.ArrayList;
import java.util.List;

/**
 * Tracks the times at which a node had all writes of its primary, from samples that are taken about once per second.
 * Times are monotonic until they are reported, so a step of the wall clock covers no additional time.
 *
 * <p>An {@link Outage} lasts while the node cannot know whether it has all writes, or has last had them more than
 * {@link #MAX_AGE_MILLIS} ago. It is forgotten unless the node has received WAL meanwhile, because it has missed nothing
 * then.
 *
 * <p><i>Thread-safe.</i>
 */
final class Coverage {
    /** More than the default interval of a primary's pings, which are the only sign of life of an idle Redis. */
    static final long MAX_AGE_MILLIS = 15_000;

    /** Bounds the head of a part. Beyond it, the oldest outages are merged. */
    static final int MAX_OUTAGES = 100;

    /**
     * The WAL up to an offset holds all writes up to a time.
     *
     * @param millis in Unix milliseconds; 0 if no such time is known
     * @param isNow whether that was the time of the sample, as on a primary
     */
    record Point(long offset, long millis, boolean isNow) {}

    /** The node's WAL, which is read without blocking. */
    interface Log {
        long end();

        boolean isReplica();
    }

    /** An outage that has ended at an offset, in wall time. */
    private record Ended(Outage outage, long offset) {}

    private final Clock clock;
    private final Log log;
    private final NodeRole role;
    private final List<Ended> ended = new ArrayList<>();
    private long sampledMillis;
    private long sampledOffset;
    private long advancedMillis = Long.MIN_VALUE; // the stream has advanced after this time
    private long doubtedMillis; // when the node last could not know its age
    private long coveredMillis;
    private long coveredOffset;
    private boolean isCovered; // whether those two are the result of a sample
    private boolean isInOutage = true;
    private boolean hasGrown; // since the last sample outside an outage
    private boolean hasReceived; // the same, as a replica

    /** @param lastRecordMillis the timestamp of the WAL's last record, at which the downtime began; 0 if there is none */
    Coverage(Clock clock, Log log, NodeRole role, long lastRecordMillis) {
        this.clock = clock;
        this.log = log;
        this.role = role;
        sampledMillis = clock.monotonicMillis();
        sampledOffset = log.end();
        doubtedMillis = sampledMillis;
        coveredMillis =
                sampledMillis - (lastRecordMillis == 0 ? 0 : Math.max(0, clock.wallMillis() - lastRecordMillis));
    }

    /** Takes a sample, and returns the latest point that is known. */
    synchronized Point sample() {
        long wall = clock.wallMillis();
        long now = clock.monotonicMillis();
        long age = role.dataAgeMillis();
        long offset = log.end(); // last, so that it includes every write up to these times
        if (offset != sampledOffset) {
            advancedMillis = sampledMillis;
            hasGrown = true;
            hasReceived |= log.isReplica();
        }
        sampledMillis = now;
        sampledOffset = offset;
        long outageFrom = coveredMillis;
        isInOutage |= age < 0;
        doubtedMillis = age < 0 ? now : doubtedMillis;
        long proven = role.dependsOnStream() ? Math.min(now - age, advancedMillis) : now - age;
        boolean isProven = age >= 0 && proven >= doubtedMillis; // a lost link is assumed to have been current
        isInOutage |= now - coveredMillis > MAX_AGE_MILLIS;
        if (isProven && now - proven <= MAX_AGE_MILLIS) {
            if (isInOutage && hasReceived) {
                end(new Outage(wall - (now - outageFrom), wall), offset);
            }
            isInOutage = false;
            hasGrown = false;
            hasReceived = false;
            isCovered = true;
            coveredMillis = proven;
            coveredOffset = offset;
        }
        return new Point(coveredOffset, isCovered ? wall - (now - coveredMillis) : 0, isProven && proven == now);
    }

    private void end(Outage outage, long offset) {
        ended.add(new Ended(outage, offset));
        if (ended.size() > MAX_OUTAGES) {
            Ended first = ended.remove(0);
            Ended next = ended.get(0);
            ended.set(0, new Ended(new Outage(first.outage.fromMillis(), next.outage.toMillis()), next.offset));
        }
    }

    /** The outages for a part that is being written, including one in progress. */
    synchronized List<Outage> outages() {
        sample();
        List<Outage> outages = new ArrayList<>(ended.stream().map(Ended::outage).toList());
        if (isInOutage && hasGrown) {
            long wall = clock.wallMillis();
            outages.add(new Outage(wall - (clock.monotonicMillis() - coveredMillis), wall + 1));
        }
        return outages;
    }

    /** Forgets the outages whose WAL is archived. Returns whether others have ended, which a crash would lose. */
    synchronized boolean archivedUpTo(long offset) {
        ended.removeIf(each -> each.offset <= offset);
        return !ended.isEmpty();
    }

    /** Forgets all offsets, because the WAL has been replaced. */
    synchronized void restart() {
        ended.clear();
        isCovered = false;
    }
}
