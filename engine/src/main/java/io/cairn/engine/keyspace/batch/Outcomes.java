package io.cairn.engine.keyspace.batch;

import io.cairn.engine.rows.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Outcome} callbacks registered on a batch.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
final class Outcomes {
    private final List<Outcome> waiting = new ArrayList<>();

    void add(Outcome outcome) {
        waiting.add(outcome);
    }

    void committed(long offset) {
        if (!waiting.isEmpty()) {
            notifyChanges(outcome -> outcome.committed(offset));
        }
    }

    /** The batch was not committed; {@code cause} is null if it was abandoned. */
    void failed(@Nullable Throwable cause) {
        if (!waiting.isEmpty()) {
            StorageException failure =
                    cause instanceof StorageException known ? known : new StorageException("ERR internal error", cause);
            notifyChanges(outcome -> outcome.failed(failure));
        }
    }

    private void notifyChanges(Consumer<Outcome> news) {
        List<Outcome> callbacks = List.copyOf(waiting);
        waiting.clear();
        callbacks.forEach(news);
    }
}
