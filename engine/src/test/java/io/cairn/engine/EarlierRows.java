package io.cairn.engine;

import java.io.IOException;

/**
 * Has an engine without background threads do what they would: keep earlier rows.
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
