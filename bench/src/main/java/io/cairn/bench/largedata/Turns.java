package io.cairn.bench.largedata;

import io.cairn.bench.process.Contender;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.Signal;
import java.io.IOException;
import java.util.List;

/**
 * Lets one server run at a time. The other child servers are suspended meanwhile, so that the compactions that a
 * workload causes slow down only its own server.
 *
 * <p><i>Confined to the calling thread.</i>
 */
record Turns(List<Contender> contenders) implements AutoCloseable {
    /** Resumes a server and suspends all other child servers. */
    void giveTo(Contender next) throws IOException, InterruptedException {
        for (Contender each : contenders) {
            signal(each, each.equals(next) ? Signal.CONTINUE : Signal.STOP);
        }
    }

    private static void signal(Contender contender, Signal signal) throws IOException, InterruptedException {
        ServerProcess child = contender.process();
        if (child != null) {
            signal.send(child);
        }
    }

    /** Resumes all servers. */
    @Override
    public void close() throws IOException {
        try {
            for (Contender each : contenders) {
                signal(each, Signal.CONTINUE);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while resuming the servers", e);
        }
    }
}
