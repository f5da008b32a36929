package io.cairn.bench.compare;

import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.load.KeyScan;
import io.cairn.bench.process.Contender;
import io.cairn.bench.process.Usage;
import java.io.IOException;

/**
 * The preloaded strings of a comparison, and the workloads that visit each of them once and count it as a request.
 *
 * <p><i>Immutable.</i>
 */
record Keys(long count, int valueBytes) {
    /** Sets all keys over one connection. */
    record Loading(Keys keys) implements Workload {
        @Override
        public String name() {
            return "Loading";
        }

        @Override
        public Sample run(Contender server) throws IOException {
            KeyLoader loader = new KeyLoader(keys.valueBytes, 1);
            long started = System.nanoTime();
            loader.load(server.host(), server.port(), 0, keys.count);
            return sample(keys.count, started).with(Figure.DISK, Usage.diskBytes(server) / 1e6);
        }
    }

    /** Iterates over all keys. */
    record Scan() implements Workload {
        @Override
        public String name() {
            return "SCAN of all keys";
        }

        @Override
        public Sample run(Contender server) {
            long started = System.nanoTime();
            return sample(KeyScan.count(server, "*"), started);
        }
    }

    private static Sample sample(long keys, long startedNanos) {
        return new Sample(keys, null).with(Figure.RATE, keys * 1e9 / (System.nanoTime() - startedNanos));
    }
}
