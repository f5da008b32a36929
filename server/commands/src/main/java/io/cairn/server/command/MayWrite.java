package io.cairn.server.command;

import io.cairn.engine.keyspace.batch.CommandBatch;

/**
 * Determines whether a particular call of a command may write. A script can declare this in its flags.
 *
 * <p><i>Immutable.</i>
 */
@FunctionalInterface
public interface MayWrite {
    /** What is known before the call runs. */
    enum Answer {
        NO,
        /** The script has no flags declaration. */
        PERHAPS,
        /** The script declares flags, and they allow writes. */
        YES
    }

    /**
     * Whether the call writes.
     *
     * @throws io.cairn.engine.rows.WouldBlockException if this needs a disk read and the batch may not block
     */
    Answer test(CommandBatch batch, byte[][] args);
}
