package io.cairn.server.command;

import io.cairn.engine.keyspace.CommandBatch;

/**
 * Says of a call of a command that may write whether this one does: a script can declare that.
 *
 * <p><i>Immutable.</i>
 */
@FunctionalInterface
public interface MayWrite {
    /** What is known before the call runs. */
    enum Answer {
        NO,
        /** It has declared nothing. */
        PERHAPS,
        /** It has declared something, but not that it does not. */
        YES
    }

    /**
     * Whether the call writes.
     *
     * @throws io.cairn.engine.rows.WouldBlockException if that must be read from the disk, and the batch may not
     */
    Answer test(CommandBatch batch, byte[][] args);
}
