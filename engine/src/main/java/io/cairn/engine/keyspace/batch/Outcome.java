package io.cairn.engine.keyspace.batch;

import io.cairn.engine.rows.StorageException;

/**
 * A callback that is notified once of whether a batch committed, for work done on behalf of a party other than the
 * batch's caller.
 *
 * <p>It is called after the batch has released its stripes. It must be cheap and must not throw.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public interface Outcome {
    /**
     * The batch committed.
     *
     * @param offset the WAL offset that must be durable under {@code appendfsync always} before the result is reported
     */
    void committed(long offset);

    /**
     * The batch did not commit, and none of its changes are visible. The failure's message is the error reply, unless
     * the outcome is unknown.
     */
    void failed(StorageException failure);
}
