package io.cairn.engine.directory;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The source of data for an empty keyspace.
 *
 * <p><i>Confined to the loading thread.</i>
 */
@FunctionalInterface
public interface InitialData {
    /** Sends complete keys to the sink. */
    void into(EntrySink sink) throws IOException;

    /** Returns the {@link DataSetId} that the keys have had, once they are sent, or null if they begin a new data set. */
    default @Nullable String dataSet() {
        return null;
    }

    /**
     * Executes commands against the loaded keys as an already logged stream. The offsets that it reports are
     * positions in its own input.
     *
     * @param collect frees the rows that the commands have deleted; call it periodically
     */
    default void run(CommittableBatch batch, Runnable collect) throws IOException {}
}
