package io.cairn.engine.keyspace.batch;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides how the batch of a dry run reads.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
interface DryRunReads {
    /** The read mode for cursors. */
    ReadMode readMode();

    /** Performs a point read, or postpones it and returns null. */
    byte @Nullable [] read(Family family, Function<ReadMode, byte @Nullable []> read);
}
