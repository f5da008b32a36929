package io.cairn.engine;

import java.io.IOException;

/**
 * Creates rollback checkpoints for an engine that runs without background threads.
 *
 * <p><i>Thread-safe.</i>
 */
public final class EarlierRows {
    private EarlierRows() {}

    /** Keeps the rows as they are, if it is time for that. */
    public static void keep(Engine engine) throws IOException {
        engine.active().maintainRollbackPoints(false);
    }
}
