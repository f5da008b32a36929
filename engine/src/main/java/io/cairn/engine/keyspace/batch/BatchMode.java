package io.cairn.engine.keyspace.batch;

import io.cairn.engine.entry.JsonDialect;
import io.cairn.engine.keyspace.Mechanism;
import io.cairn.engine.keyspace.MetaRow;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The clock of a {@link CommandBatch} and the origin of its commands: clients, a replication stream or an import
 * source. These determine which keys count as expired and what may be written.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class BatchMode {
    private final EngineContext context;
    private final Set<Mechanism> mechanisms = EnumSet.noneOf(Mechanism.class);
    private long nowMillis;
    private boolean followsClock;
    private boolean isClockStale; // the clock is read when the time is first needed
    private boolean stream;
    private boolean importing;
    private boolean quiet;
    private boolean quietWrites;
    private boolean lacksReplicas;
    private JsonDialect streamDialect = JsonDialect.CAIRN_1_1;
    private @Nullable String difference;

    BatchMode(EngineContext context) {
        this.context = context;
    }

    void begin() {
        lacksReplicas = context.committed().lacksReplicas();
    }

    /**
     * Returns whether writes are refused because too few replicas can confirm them. The answer is fixed when the batch
     * begins, so it does not change during a script.
     */
    public boolean lacksReplicas() {
        return lacksReplicas;
    }

    /** Sets a time that {@link #renewClock} does not change. */
    void clock(long millis) {
        nowMillis = millis;
        followsClock = false;
        isClockStale = false;
    }

    /** Sets the current time. */
    void followClock() {
        followsClock = true;
        renewClock();
    }

    /**
     * Sets the time of the next command to the moment at which it first needs one. Most commands never do. Its keys
     * must be locked already.
     */
    public void followClockLazily() {
        followsClock = true;
        isClockStale = true;
    }

    void renewClock() {
        if (followsClock) {
            isClockStale = false;
            nowMillis = context.clock().wallMillis();
        }
    }

    boolean isQuiet() {
        return quiet;
    }

    boolean areWritesQuiet() {
        return quietWrites;
    }

    /**
     * The time that stored expiry times are compared with. Nothing is expired for a replication stream or an import
     * source: their commands ran earlier on another server, which also sends the deletions.
     */
    public long expiryClockMillis() {
        return stream || importing ? Long.MIN_VALUE : nowMillis();
    }

    /** Whether a command that sets this expiry time deletes the key or field instead, because the time has passed. */
    public boolean expiresImmediately(long expireAtMillis) {
        return expireAtMillis <= nowMillis() && !stream && !context.settings().importMode();
    }

    /** Whether a key has expired, and is therefore invisible to commands. */
    boolean isHidden(byte[] row) {
        long expireAtMillis = MetaRow.expireAtMillis(row);
        if (expireAtMillis == MetaRow.NO_EXPIRY) {
            return false;
        }
        if (Mechanism.ARE_TRACED && expireAtMillis <= context.clock().wallMillis()) {
            uses(Mechanism.PAST_TTL, true);
        }
        return expireAtMillis <= expiryClockMillis();
    }

    /** Notes whether a mechanism takes part in the replayed unit, and returns {@code isUsed}. */
    public boolean uses(Mechanism mechanism, boolean isUsed) {
        if (Mechanism.ARE_TRACED && isUsed && stream) {
            mechanisms.add(mechanism);
        }
        return isUsed;
    }

    /** Returns the mechanisms that were noted since streaming mode was last set. */
    public Set<Mechanism> mechanisms() {
        return mechanisms;
    }

    long nowMillis() {
        if (isClockStale) {
            renewClock();
        }
        return nowMillis;
    }

    /**
     * Sets streaming mode, which applies a primary's stream or replays the WAL: expired keys count as live, and no
     * effects are logged.
     */
    public void streaming(boolean applying) {
        stream = applying;
        if (Mechanism.ARE_TRACED) {
            mechanisms.clear();
        }
    }

    /** Returns the dialect of JSON commands. A slot import has that of release 1.1, like the WAL of any primary. */
    public JsonDialect jsonDialect() {
        return stream ? streamDialect : JsonDialect.CURRENT;
    }

    /** Starts a replayed command in a dialect. */
    public void replays(JsonDialect dialect) {
        streamDialect = dialect;
        difference = null;
    }

    /**
     * Returns why the replayed command may have had another effect on the primary, or null. In the dialect of release
     * 1.1, it applies only if the primary is Valkey.
     */
    public @Nullable String difference() {
        return difference;
    }

    /** Sets {@link #difference()}. */
    public void differs(String reason) {
        difference = reason;
    }

    /** Returns whether the batch is in streaming mode. */
    public boolean isStreaming() {
        return stream;
    }

    /**
     * Sets whether the current command is an import source's (see {@link #expiryClockMillis}), and returns the previous
     * value.
     */
    public boolean importing(boolean now) {
        boolean before = importing;
        importing = now;
        return before;
    }

    /** Sets whether subsequent reads leave the keys' LRU and LFU state unchanged. */
    public void quiet(boolean now) {
        quietWrites = now;
        quiet = now || context.settings().usageForm().changesOnly();
    }

    /** Returns whether a read-only command may update a key as a side effect, such as to cache a result. */
    public boolean mayWrite() {
        return stream || (mayLog() && !lacksReplicas);
    }

    /** Returns the maximum size of a value. A stream is not limited, because its commands have already succeeded. */
    public long capacityBytes() {
        return stream ? Long.MAX_VALUE : context.admission().capacityBytes();
    }

    private boolean mayLog() {
        return context.primary() && context.writeError() == null;
    }

    /**
     * Returns whether commands that change no data are logged for replicas, which starts once a replica has connected.
     */
    public boolean mayLogMessage() {
        return stream || (mayLog() && context.isFollowed());
    }
}
