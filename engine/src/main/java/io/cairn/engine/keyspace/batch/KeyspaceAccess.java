package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.lock.BlockingBatch;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowStore;
import org.jspecify.annotations.Nullable;

/**
 * A batch's hold on the keyspace lock, and the keyspace that it may use meanwhile. An open batch holds the lock in
 * shared mode, unless it is in exclusive mode, which spans any number of commits. A dry run takes no lock.
 *
 * <p>All reads of the batch get their {@link ReadMode} here.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class KeyspaceAccess {
    private final EngineContext context;
    private final int owner;
    private final boolean mayWaitForDisk;
    private final HeldStripes held;
    private final @Nullable DryRunReads dryRun;
    private boolean avoidsDiskUnderLock;
    private @Nullable Keyspace keyspace;
    private boolean open;
    private boolean exclusive;

    KeyspaceAccess(
            EngineContext context, int owner, boolean mayWaitForDisk, HeldStripes held, @Nullable DryRunReads dryRun) {
        this.held = held;
        this.dryRun = dryRun;
        this.context = context;
        this.owner = owner;
        this.mayWaitForDisk = mayWaitForDisk;
    }

    void open() {
        if (!exclusive && dryRun == null) {
            context.steps().mayBeOvertaken();
            context.keyspaceLock.enter(owner);
        }
        open = true;
        keyspace = context.keyspace();
    }

    void close() {
        open = false;
        if (dryRun != null) {
            keyspace = null; // an idle runner must not retain a replaced keyspace
        } else if (!exclusive) {
            context.keyspaceLock.leave(owner);
        }
    }

    boolean isOpen() {
        return open;
    }

    /** Enters exclusive mode, waiting as long as necessary. The batch must not be open. */
    void lockExclusive() {
        context.keyspaceLock.lockExclusively();
        exclusive = true;
    }

    /** Like {@link #lockExclusive}, but waits only briefly. Returns null on success, or the batch that prevents it. */
    @Nullable
    BlockingBatch tryLockExclusive() {
        BlockingBatch blockingBatch = context.keyspaceLock.tryLockExclusively();
        if (blockingBatch == null) {
            exclusive = true;
        }
        return blockingBatch;
    }

    void unlockExclusive() {
        exclusive = false;
        context.keyspaceLock.unlockExclusively();
    }

    boolean isExclusive() {
        return exclusive;
    }

    /** The keyspace that was current when the batch began. */
    Keyspace keyspace() {
        Keyspace now = keyspace;
        if (now == null || !open) {
            throw new IllegalStateException("batch has not begun");
        }
        return now;
    }

    boolean mayWaitForDisk() {
        return mayWaitForDisk || exclusive;
    }

    boolean isDryRun() {
        return dryRun != null;
    }

    void avoidDiskUnderLock(boolean avoids) {
        avoidsDiskUnderLock = avoids;
    }

    ReadMode readMode() {
        if (dryRun != null) {
            return dryRun.readMode();
        }
        boolean mayWait = exclusive || (mayWaitForDisk && !(avoidsDiskUnderLock && held.holdsAny()));
        return mayWait ? ReadMode.DISK : ReadMode.MEMORY;
    }

    /** Like {@link #readMode()}; {@code once} means that the row is unlikely to be read again. */
    ReadMode readMode(boolean once) {
        return once ? readMode().once() : readMode();
    }

    /** Reads the stored meta row of a key, or only its head unless {@code withValue}. */
    byte @Nullable [] meta(int hash, int namespace, byte[] key, boolean withValue, boolean once) {
        RowStore store = keyspace().store();
        return dryRun == null
                ? meta(store, hash, namespace, key, withValue, readMode(once))
                : dryRun.read(Family.META, readMode -> meta(store, hash, namespace, key, withValue, readMode));
    }

    private static byte @Nullable [] meta(
            RowStore store, int hash, int namespace, byte[] key, boolean withValue, ReadMode readMode) {
        return withValue ? store.meta(hash, namespace, key, readMode) : store.head(hash, namespace, key, readMode);
    }

    /** Reads the complete meta row of a key whose head is known. */
    byte @Nullable [] value(int hash, int namespace, byte[] key) {
        RowStore store = keyspace().store();
        return dryRun == null
                ? store.meta(hash, namespace, key, readMode())
                : dryRun.read(Family.VALUES, readMode -> store.meta(hash, namespace, key, readMode));
    }

    /** Reads a stored row of ROWS, SCORES or SYSTEM. */
    byte @Nullable [] row(Family family, byte[] key, boolean once) {
        RowStore store = keyspace().store();
        return dryRun == null
                ? store.get(family, key, readMode(once))
                : dryRun.read(family, readMode -> store.get(family, key, readMode));
    }
}
