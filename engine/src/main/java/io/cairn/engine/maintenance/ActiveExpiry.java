package io.cairn.engine.maintenance;

import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;

/**
 * Controls the deletion of expired keys and hash fields, and reports on it. The janitor runs its background work.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ActiveExpiry {
    private final EngineContext context;
    private final Expirer expirer;
    private final TtlStatistics ttlStatistics;
    private volatile boolean isEnabled = true;

    ActiveExpiry(EngineContext context, Expirer expirer, TtlStatistics ttlStatistics) {
        this.context = context;
        this.expirer = expirer;
        this.ttlStatistics = ttlStatistics;
    }

    boolean isEnabled() {
        return isEnabled;
    }

    /** Enables or disables active expiry (DEBUG SET-ACTIVE-EXPIRE). */
    public void enable(boolean enabled) {
        isEnabled = enabled;
    }

    /**
     * Deletes all keys and fields that have expired by now, on the calling thread. A replica leaves that to its primary.
     *
     * @return false if the time has run out, for example because writes are paused or refused
     */
    public boolean deleteExpired(long timeoutMillis) {
        return expirer.deleteAll(timeoutMillis);
    }

    /** Returns whether expiry lags so far that batches which add keys with a TTL must {@link #help}. */
    public boolean isBehind() {
        return isEnabled && expirer.isBehind();
    }

    /**
     * Deletes expired keys in proportion to the keys with a TTL that the batch last added. The batch must be begun and
     * still empty, and the caller commits it.
     */
    public void help(CommittableBatch batch) {
        expirer.help(batch);
    }

    /** Returns the number of keys deleted by expiry since the start. */
    public long expiredKeys() {
        return context.expiredKeys();
    }

    /** The part of {@link #expiredKeys()} that active expiry deleted. */
    public long activelyExpiredKeys() {
        return expirer.expiredKeys();
    }

    /** Returns the number of hash fields deleted by expiry since the start. */
    public long expiredFields() {
        return expirer.expiredFields();
    }

    /** Returns the approximate average TTL in milliseconds of a database's expiring keys, or 0 if there are none. */
    public long averageTimeToLive(int db) {
        return ttlStatistics.average(db, context.clock().wallMillis());
    }

    /** Returns a recent count of a database's hashes that have expiring fields. */
    public long expiringHashes(int db) {
        return ttlStatistics.hashes(db);
    }
}
