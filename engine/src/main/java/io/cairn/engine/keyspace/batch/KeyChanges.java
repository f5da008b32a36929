package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.event.Watches;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Reports the keys of a database that other batches create, delete or give another expiry time during a
 * {@link KeyWalk}.
 *
 * <p>A walk takes no locks, so it may see a part of a commit. Corrected by these changes, its result is the set of keys
 * at one point in time: the call of {@link #finish}. Create this before the walk, and close it in any case.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class KeyChanges implements AutoCloseable {
    /** Receives changes in the order of their commits. */
    public interface Visitor {
        /** The key has this meta row now, or null if it was deleted. */
        void changed(byte[] key, byte @Nullable [] row);
    }

    private record Change(int namespace, byte[] key, byte @Nullable [] row) {}

    private final CommandBatch batch;
    private final int db;
    private final Visitor visitor;
    private final Queue<Change> pending = new ConcurrentLinkedQueue<>();
    private final Watches.KeyListener listener = (namespace, key, row) -> pending.add(new Change(namespace, key, row));

    private KeyChanges(CommandBatch batch, int db, Visitor visitor) {
        this.batch = batch;
        this.db = db;
        this.visitor = visitor;
    }

    /** Starts to collect the changes of a database. */
    public static KeyChanges follow(CommandBatch batch, int db, Visitor visitor) {
        KeyChanges changes = new KeyChanges(batch, db, visitor);
        batch.context.watches().keyListeners.add(changes.listener);
        return changes;
    }

    /** Passes the changes so far to the visitor. Call it often, since they take heap until then. */
    public void drain() {
        for (Change change = pending.poll(); change != null; change = pending.poll()) {
            boolean isHidden = batch.hasSlots() && batch.whole().isArriving(batch.slot(change.key));
            if (!isHidden && change.namespace == batch.namespace(db, change.key)) {
                visitor.changed(change.key, change.row);
            }
        }
    }

    /** Stops collecting between two commits, and passes the remaining changes to the visitor. */
    public void finish() {
        batch.current().readBetweenCommits(this::stop);
        drain();
    }

    private boolean stop() {
        return batch.context.watches().keyListeners.remove(listener);
    }

    @Override
    public void close() {
        stop();
    }
}
