package io.cairn.engine.keyspace.event;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * All that the engine knows about search indexes apart from their definitions. Without an index there is no
 * {@link Listener}, and a commit costs one test.
 *
 * <p><i>Thread-safe.</i>
 */
public final class IndexHooks {
    /** Keeps indexes up to date. */
    public interface Listener {
        /**
         * Reports a commit that is logged, just before its rows become visible. It is called under the commit lock, so
         * it must be quick and must not throw. A batch that reads one of the keys from now on gets its new value.
         *
         * @param changes the keys of database 0 that the commit modifies
         * @param changesLayout whether the commit also flushes or swaps databases, or drops slots
         * @param offset the applied offset after the commit
         */
        void committing(List<KeyChange> changes, boolean changesLayout, long offset);

        /** Returns whether the backlog of some index is full. It must not block. */
        boolean isBehind();

        /** Returns whether deleted keys fill the backlog of some index. It must not block. */
        boolean isBehindOnDeletions();

        /**
         * Checks an uncommitted change in database 0.
         *
         * @throws io.cairn.engine.rows.WouldBlockException if it would add to a full backlog
         */
        void admit(KeyChange change);
    }

    private volatile @Nullable Listener listener;
    private volatile Runnable onDefinitions = () -> {};

    /** Returns the listener, or null if there is no index. */
    public @Nullable Listener listener() {
        return listener;
    }

    /** Sets {@link #listener()}. */
    public void listener(@Nullable Listener next) {
        listener = next;
    }

    /** Returns whether work that deletes many keys, such as expiry, should wait for the indexes. */
    public boolean isBehindOnDeletions() {
        Listener now = listener;
        return now != null && now.isBehindOnDeletions();
    }

    /** Returns whether the backlog of some index is full, so that the writes of clients must be checked. */
    public boolean isBehind() {
        Listener now = listener;
        return now != null && now.isBehind();
    }

    /** Sets the task that runs, while all batches are excluded, after the definitions may have changed. */
    public void onDefinitions(Runnable task) {
        onDefinitions = task;
    }

    /** Reports that the definitions may have changed, or that the keyspace was replaced. */
    public void definitionsChanged() {
        onDefinitions.run();
    }
}
