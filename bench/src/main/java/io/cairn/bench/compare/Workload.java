package io.cairn.bench.compare;

import io.cairn.bench.process.Contender;
import java.io.IOException;

/**
 * Requests that every server of a comparison gets in each round.
 *
 * <p><i>Confined to the main thread.</i>
 */
interface Workload {
    /** Returns the title of the workload in the report. */
    String name();

    /** Returns whether the requests are sent at a fixed rate, so that their throughput says little. */
    default boolean hasFixedRate() {
        return false;
    }

    /** Loads the data that a round needs. This is not measured. */
    default void prepare(Contender server) {}

    /** Sends the requests of one round, and returns what the client has measured. */
    Sample run(Contender server) throws IOException, InterruptedException;
}
