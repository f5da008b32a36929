package io.cairn.bench.compare;

import io.cairn.bench.load.CollectionFiller;
import io.cairn.bench.load.RedisBenchmark;
import io.cairn.bench.process.Contender;
import io.cairn.bench.report.ProgressOutput;
import java.io.IOException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;

/**
 * One command, which {@code redis-benchmark} sends a fixed number of times at maximum throughput.
 *
 * <p><i>Confined to the main thread.</i>
 *
 * @param test the name of an {@link ElementTest}, or of a built-in test of {@code redis-benchmark}
 * @param elements the size of the collection; 0 selects the built-in test
 */
record CommandWorkload(Setup setup, String test, int pipeline, long elements) implements Workload {
    /**
     * What all commands of a comparison share.
     *
     * @param filled the current size of the collections, by server and key
     */
    record Setup(RedisBenchmark client, ProgressOutput progress, Map<String, Long> filled) {
        Setup(RedisBenchmark client, ProgressOutput progress) {
            this(client, progress, new HashMap<>());
        }
    }

    CommandWorkload {
        if (elements > 0 && ElementTest.named(test).isEmpty()) {
            throw new IllegalArgumentException("unknown collection test " + test);
        }
    }

    @Override
    public String name() {
        String name = test.toUpperCase(Locale.ROOT) + (isSingleRequest() ? "" : " P=" + pipeline);
        return elements == 0 ? name : String.format(Locale.ROOT, "%s %,d", name, elements);
    }

    private ElementTest elementTest() {
        return ElementTest.named(test).orElseThrow();
    }

    private boolean isSingleRequest() {
        return elements > 0 && elementTest() == ElementTest.DEL;
    }

    /** Returns whether a server has the command. */
    boolean isSupportedBy(Contender server) {
        return ElementTest.named(test)
                .map(known -> server.knows(known.command()))
                .orElse(true);
    }

    /** Loads the collection, unless the previous round has left it at the right size. */
    @Override
    public void prepare(Contender server) {
        if (elements == 0) {
            return;
        }
        ElementTest collection = elementTest();
        String where = server.name() + ' ' + collection.key();
        long count = collection.filled(elements, setup.client.requests());
        if (!Long.valueOf(count).equals(setup.filled.remove(where))) {
            setup.progress.status("filling " + server.name() + " for " + name());
            try (CollectionFiller loader = new CollectionFiller(server.client(), setup.client.valueBytes())) {
                collection.fill(loader, count);
            }
        }
        if (collection.keepsSize()) {
            setup.filled.put(where, count);
        }
    }

    @Override
    public Sample run(Contender server) throws IOException, InterruptedException {
        Consumer<String> rate = now -> setup.progress.status(name() + "  " + server.name() + "  " + now + "/s so far");
        RedisBenchmark client = isSingleRequest() ? new RedisBenchmark(1, 1, 1, 1) : setup.client;
        RedisBenchmark.Outcome outcome = elements == 0
                ? client.run(server.host(), server.port(), test, pipeline, rate)
                : client.run(
                        server.host(),
                        server.port(),
                        elementTest().request(client.valueBytes()),
                        elementTest().range(elements),
                        isSingleRequest() ? 1 : pipeline,
                        rate);
        return new Sample(client.requests(), null)
                .with(Figure.RATE, isSingleRequest() ? Double.NaN : outcome.requestsPerSecond())
                .with(Figure.P50, outcome.p50Millis())
                .with(Figure.P99, outcome.p99Millis())
                .with(Figure.LONGEST, outcome.maxMillis());
    }
}
