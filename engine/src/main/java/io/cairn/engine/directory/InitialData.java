package io.cairn.engine.directory;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import java.io.IOException;

/**
 * The source of data for an empty keyspace.
 *
 * <p><i>Confined to the loading thread.</i>
 */
@FunctionalInterface
public interface InitialData {
    /** Sends complete keys to the sink. */
    void into(EntrySink sink) throws IOException;

    /**
     * Executes commands against the loaded keys as an already logged stream. The offsets that it reports are
     * positions in its own input.
     *
     * @param collect frees the rows that the commands have deleted; call it periodically
     */
    default void run(CommittableBatch batch, Runnable collect) throws IOException {}
}
