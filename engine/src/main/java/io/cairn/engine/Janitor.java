package io.cairn.engine;

import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.keyspace.EngineContext;
import io.cairn.engine.rows.KeyUsage;
import io.cairn.engine.rows.StoreFullException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background work of an engine. What must happen every moment waits for nothing that lasts, so each kind has a thread of its own:
 *
 * <ul>
 *   <li>{@code free-space} watches what the disk has left, and refuses writes when that is too little. It wakes ten times a second, and then
 *       the others, if anything was written or a key is due; where nobody asks for anything, once a second, or when a key is due;
 *   <li>{@code janitor} deletes keys that are due, or too many for the memory;
 *   <li>{@code log-retention} flushes rows and deletes old log;
 *   <li>{@code garbage} deletes the rows of what was dropped, has files merged, and keeps earlier rows to go back to.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
public final class Janitor {
    private static final Logger LOG = LoggerFactory.getLogger(Janitor.class);
    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final int PIECES_LEAST = 8;
    private static final long BEHIND_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long BEAT_MILLIS = 100;
    private static final long REST_MILLIS = 1000;
    private static final int ROOMY = 4; // times what must be free for writes: then there is room for earlier rows

    private final Engine engine;
    private final EngineContext handle;
    private final LongSupplier wallMillis;
    private final FreeSpace space;
    private final Expirer expirer;
    private final TimesToLive timesToLive;
    private final CommandBatch evicting;
    private final Collector collector;
    private final Rounds deletions;
    private final List<Rounds> others;
    private final Rounds watch;
    private final List<Rounds> all;
    private volatile LongSupplier period = () -> BEAT_MILLIS;
    private volatile boolean expires = true;
    private volatile boolean closed;

    Janitor(Engine engine, EngineContext handle, EngineOptions options) {
        this.engine = engine;
        this.handle = handle;
        this.wallMillis = options.wallMillis();
        space = new FreeSpace(handle, options, engine::usableBytes);
        expirer = new Expirer(handle, options.wallMillis());
        timesToLive = new TimesToLive(handle);
        evicting = new CommandBatch(handle, true);
        collector = new Collector(handle);
        LogRetentionTask retention = new LogRetentionTask(engine, handle, options, space);
        deletions = new Rounds("janitor", REST_MILLIS, handle, this::deleteKeys);
        others = List.of(
                new Rounds("log-retention", REST_MILLIS, handle, () -> retain(retention)),
                deletions,
                new Rounds("garbage", REST_MILLIS, handle, this::collect));
        watch = new Rounds("free-space", this::restMillis, handle, this::beat);
        all = Stream.concat(Stream.of(watch), others.stream()).toList();
    }

    /** Switches the active deletion of due keys on or off (DEBUG SET-ACTIVE-EXPIRE). */
    public void expires(boolean active) {
        expires = active;
    }

    /** Whether keys are due for so long that a batch that adds some has to {@link #help}. */
    public boolean isExpiryBehind() {
        return expires && expirer.isBehind();
    }

    /** Deletes keys that are due, by how many the batch added the last time. It has begun and done nothing; the caller commits it. */
    public void help(CommandBatch batch) {
        expirer.help(batch);
    }

    /** Keys deleted because they were due, since the start. */
    public long expiredKeys() {
        return handle.expiredKeys();
    }

    /** The part of {@link #expiredKeys()} that active expiry deleted. */
    public long activelyExpiredKeys() {
        return expirer.expiredKeys();
    }

    /** Fields of hashes deleted because they were due, since the start. */
    public long expiredFields() {
        return expirer.expiredFields();
    }

    /** Milliseconds that the keys of a database which expire have left on average, about; 0 if there are none. */
    public long averageTimeToLive(int db) {
        return timesToLive.average(db, wallMillis.getAsLong());
    }

    /** How many hashes of a database have fields that expire; as of a moment ago. */
    public long expiringHashes(int db) {
        return timesToLive.hashes(db);
    }

    /** Collections of which the rows were deleted in the background, since the start. */
    public long collected() {
        return collector.collected();
    }

    /** Collections and flushed databases of which rows are still to be deleted; of many only some are counted. */
    public long uncollected() {
        return collector.uncollected();
    }

    /** Changes how much space the file system must have left for writes to be accepted; acted on in the next round. */
    public void minFreeBytes(long bytes) {
        space.leastBytes(bytes);
    }

    /** What can be written before the disk counts as nearly full; negative if it does. Any thread. */
    public long spareBytes() {
        return space.spareBytes();
    }

    /** What the disk had left a moment ago; -1 if nobody has looked. */
    public long usableBytes() {
        return space.usableBytes();
    }

    /** What the disk must have left for writes to be accepted. */
    public long leastBytes() {
        return space.leastBytes();
    }

    void start() {
        all.forEach(Rounds::start);
    }

    /** All that there is to do now, one kind after another on the calling thread, where the threads are not started. */
    void tick() throws IOException {
        for (Rounds each : all) {
            while (each.runOnce()) {
                // one round after another
            }
        }
    }

    /** Says how often a primary has to look what was written; {@link #wake} is called when that changes. */
    public void period(LongSupplier millis) {
        period = millis;
    }

    /** Something is about to be written. */
    public void wake() {
        watch.wake();
    }

    private long restMillis() {
        boolean isWritten =
                !handle.primary() || !handle.keyspace().state().imports().isEmpty() || timesToLive.isWalking();
        long untilDue = expirer.nextMillis() - wallMillis.getAsLong();
        return isWritten ? BEAT_MILLIS : Math.max(BEAT_MILLIS, Math.min(period.getAsLong(), untilDue));
    }

    private boolean beat() {
        space.look();
        others.forEach(Rounds::wakeIfWritten);
        if (wallMillis.getAsLong() >= expirer.nextMillis() || timesToLive.isWalking()) {
            deletions.wake();
        }
        return false;
    }

    private boolean retain(LogRetentionTask retention) throws IOException {
        retention.runOnce();
        handle.keyspace().store().usableBytes(engine.usableBytes());
        return false;
    }

    /** Returns whether there is more to delete. */
    private boolean deleteKeys() {
        KeyUsage usage = handle.keyspace().store().usage();
        if (usage != null) {
            usage.clock().at(wallMillis.getAsLong(), handle.usageForm());
        }
        boolean isMoreDue = goOn(() -> expires && expirer.runOnce());
        boolean isMoreTooMuch = goOn(() -> engine.evictor().runOnce(evicting, wallMillis.getAsLong()));
        timesToLive.runOnce(wallMillis.getAsLong());
        return isMoreDue || isMoreTooMuch;
    }

    /** Deletes piece after piece, but comes back in time for the other kind; returns whether there is more. */
    private boolean goOn(BooleanSupplier piece) {
        long until = System.nanoTime() + SLICE_NANOS;
        for (int done = 1; piece.getAsBoolean(); done++) {
            while (!closed && handle.keyspace().isBehind() && System.nanoTime() - until < 0) {
                LockSupport.parkNanos(this, BEHIND_NANOS); // as clients that write do, and no longer
            }
            if (closed || done >= PIECES_LEAST && System.nanoTime() - until >= 0) {
                return true;
            }
        }
        return false;
    }

    private boolean collect() throws IOException {
        try {
            if (handle.failure() == null) {
                engine.keepEarlierRows(space.isBelow(ROOMY));
            }
        } catch (StoreFullException e) {
            LOG.debug("earlier rows are not kept while the disk is full", e);
        }
        return collector.runOnce();
    }

    void close() {
        closed = true;
        all.forEach(Rounds::stop);
        handle.keyspace().store().endMerges();
        all.forEach(Rounds::join);
    }
}
