package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.Need;
import io.cairn.engine.rows.WouldBlockException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a script or transaction serializable where the locks of its keys are not enough.
 *
 * <ul>
 *   <li><b>The keyspace.</b> Key counts and iterations depend on keys that do not exist yet, so they need the locks of
 *       all keys. {@link WholeDatabases} and {@link KeyWalk} check this, which covers every command that is built on
 *       them.
 *   <li><b>The clock</b> is frozen when the unit begins, after its declared keys are locked. An undeclared key that is
 *       locked later may have been written by a unit that read a later time. A unit that reads the clock is then
 *       retried with that key locked in advance, so the times that are stored in a key never decrease. So is any command
 *       whose undeclared key has expired since the command began, because another client may have seen it expired.
 * </ul>
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class Isolation {
    private final CommandBatch batch;
    private final AtomicLong latestReadMicros; // of all batches

    private boolean active;
    private long frozenMicros;
    private boolean hasReadClock;
    private @Nullable DbKey lateKey;

    Isolation(CommandBatch batch, AtomicLong latestReadMicros) {
        this.batch = batch;
        this.latestReadMicros = latestReadMicros;
    }

    /** Begins a script or transaction, and freezes the clock of the batch at the current time. */
    public void begin() {
        active = true;
        frozenMicros = wallMicros();
        batch.mode.clock(frozenMicros / 1000);
        batch.open();
    }

    /** Ends the script or transaction, before its keys are released. */
    public void end() {
        if (hasReadClock) {
            latestReadMicros.accumulateAndGet(frozenMicros, Math::max);
        }
        active = false;
        hasReadClock = false;
        lateKey = null;
    }

    /** Whether a script or transaction is running. */
    public boolean isActive() {
        return active;
    }

    /**
     * The Unix time in microseconds, which is frozen within a script or transaction.
     *
     * @throws WouldBlockException if the unit must be retried
     */
    public long readClock() {
        if (!active) {
            return wallMicros();
        }
        hasReadClock = true;
        checkClock();
        return frozenMicros;
    }

    /** Notes that a command has locked an undeclared key. */
    void locked(int db, byte[] key) {
        if (mayHaveExpiredMeanwhile(db, key)) {
            throw new WouldBlockException(new BatchNeeds.Key(new DbKey(db, key)));
        }
        if (!active || lateKey != null) {
            return;
        }
        long latest = latestReadMicros.get();
        if (latest > frozenMicros && latest <= wallMicros()) { // if the system clock was set back, a retry cannot help
            lateKey = new DbKey(db, key);
            checkClock();
        }
    }

    /** A hash records only the earliest deadline of its fields, so any field that has expired counts. */
    private boolean mayHaveExpiredMeanwhile(int db, byte[] key) {
        long began = batch.mode().expiryClockMillis();
        long now = batch.context.clock().wallMillis();
        byte[] row = began == batch.nowMillis() && began < now ? batch.readStored(db, key) : null;
        if (row == null) {
            return false;
        }
        long ofKey = MetaRow.expireAtMillis(row);
        long ofFields = MetaRow.fieldsExpireAtMillis(row);
        return (ofKey > began && ofKey <= now) || (ofFields != MetaRow.NO_EXPIRY && ofFields <= now);
    }

    private void checkClock() {
        if (hasReadClock && lateKey != null) {
            throw new WouldBlockException(new BatchNeeds.Key(lateKey));
        }
    }

    /**
     * Is called before keys are counted or iterated.
     *
     * @throws WouldBlockException if a script or transaction must be retried with all keys locked
     */
    void readsKeyspace() {
        if (active && !batch.holdsAllKeys()) {
            throw new WouldBlockException(Need.Place.ALL_KEYS);
        }
        batch.dependencies().readsKeyspace();
    }

    private long wallMicros() {
        return batch.context.clock().wallMicros();
    }
}
