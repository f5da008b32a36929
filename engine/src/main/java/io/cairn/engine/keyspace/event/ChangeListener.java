package io.cairn.engine.keyspace.event;

/**
 * Is notified of key changes made outside the code that serves blocked clients: by a replica's applier, by expiry and
 * by eviction.
 *
 * <p><i>Thread-safe.</i>
 */
public interface ChangeListener {
    /** Ignores all changes. */
    ChangeListener NONE = new ChangeListener() {
        @Override
        public boolean listens() {
            return false;
        }

        @Override
        public void changed(int db, byte[] key) {
            // There is no listener.
        }

        @Override
        public void changedAll() {
            // There is no listener.
        }
    };

    /** Returns whether the listener currently wants notifications. */
    boolean listens();

    /**
     * Reports a key that has changed, or will have by the time its stripe is released. Called under the commit lock, so
     * it must be cheap.
     */
    void changed(int db, byte[] key);

    /** Reports that databases were flushed or swapped, or that the keyspace was replaced. */
    void changedAll();
}
