package io.cairn.engine.purge;

import java.io.IOException;
import java.util.List;

/**
 * A subsystem outside the engine that can have deleted data, or can keep a {@link Purge} from removing it.
 *
 * <p><i>Thread-safe.</i>
 */
@FunctionalInterface
public interface PurgeParticipant {
    /** How long an obstacle is expected to last. */
    enum Duration {
        /** It is work that ends by itself, however long it takes. */
        WORKING,
        /** It ends within moments unless something is wrong. */
        BRIEF,
        /** It stays until an operator or a retention period removes it. */
        LASTING
    }

    /** Something for which a purge waits, with the name that INFO shows. */
    record Obstacle(String name, Duration duration) {}

    /**
     * Starts or continues to remove the data that was deleted before an offset, and to release the WAL before it. The purge
     * repeats this call until it returns no obstacles, so it must not block.
     */
    List<Obstacle> purge(long offset) throws IOException;
}
