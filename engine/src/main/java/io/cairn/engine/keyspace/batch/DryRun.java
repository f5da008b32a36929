package io.cairn.engine.keyspace.batch;

import java.util.function.Consumer;

/**
 * A command that is run only to load the rows that it reads; see {@link RowPrefetcher}.
 *
 * <p><i>Immutable.</i>
 *
 * @param serialReads the number of leading point reads on whose results the later ones depend. The remaining point
 *     reads are issued in parallel
 * @param command runs the command in the given batch, and must have no effect outside that batch
 */
public record DryRun(int serialReads, Consumer<CommandBatch> command) {
    /** The {@link #serialReads} of a command that names few keys or elements. */
    public static final int ALL = Integer.MAX_VALUE;
}
