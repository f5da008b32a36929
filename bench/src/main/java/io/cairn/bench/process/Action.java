package io.cairn.bench.process;

import java.io.IOException;

/**
 * A part of a benchmark that controls servers.
 *
 * <p><i>Confined to the calling thread.</i>
 */
@FunctionalInterface
public interface Action {
    void run() throws IOException, InterruptedException;
}
