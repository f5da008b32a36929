package io.cairn.engine.keyspace;

import io.cairn.engine.rows.ReadOptions;
import org.jspecify.annotations.Nullable;

/**
 * A batch's hold on the keyspace lock, and the keyspace that it may use meanwhile. An open batch holds the lock in
 * shared mode, unless it is in exclusive mode, which spans any number of commits.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class KeyspaceAccess {
    private final EngineContext context;
    private final int owner;
    private final boolean mayWaitForDisk;
    private @Nullable Keyspace keyspace;
    private boolean open;
    private boolean exclusive;

    KeyspaceAccess(EngineContext context, int owner, boolean mayWaitForDisk) {
        this.context = context;
        this.owner = owner;
        this.mayWaitForDisk = mayWaitForDisk;
    }

    void open() {
        if (!exclusive) {
            context.keyspaceLock.enter(owner);
        }
        open = true;
        keyspace = context.keyspace();
    }

    void close() {
        open = false;
        if (!exclusive) {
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

    /** Whether the batch belongs to an event loop, which must not wait long for a lock. */
    boolean isOnEventLoop() {
        return !mayWaitForDisk;
    }

    boolean mayWaitForDisk() {
        return mayWaitForDisk || exclusive;
    }

    ReadOptions readOptions() {
        return mayWaitForDisk() ? ReadOptions.DISK : ReadOptions.MEMORY;
    }

    /** Like {@link #readOptions()}; {@code once} means that the row is unlikely to be read again. */
    ReadOptions readOptions(boolean once) {
        return once ? readOptions().once() : readOptions();
    }
}
