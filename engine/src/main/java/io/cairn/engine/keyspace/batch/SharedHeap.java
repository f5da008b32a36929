package io.cairn.engine.keyspace.batch;

/**
 * The heap budget that all batches share for uncommitted changes. A batch reserves from it in large steps, so small
 * batches never use it.
 *
 * <p><i>Thread-safe.</i>
 */
public interface SharedHeap {
    /** An unlimited budget. */
    SharedHeap ENDLESS = new SharedHeap() {
        @Override
        public boolean take(long bytes, boolean anyway) {
            return true;
        }

        @Override
        public void releaseBytes(long bytes) {
            // Nothing is tracked.
        }
    };

    /**
     * Reserves bytes without waiting.
     *
     * @param anyway whether to reserve them even if that exceeds the budget
     * @return whether the bytes were reserved
     */
    boolean take(long bytes, boolean anyway);

    /** Releases reserved bytes. */
    void releaseBytes(long bytes);
}
