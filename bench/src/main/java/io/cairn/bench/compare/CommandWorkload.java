package io.cairn.bench.compare;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.load.CollectionFiller;
import io.cairn.bench.load.RedisBenchmark;
import io.cairn.bench.process.Contender;
import io.cairn.bench.report.ProgressOutput;
import java.io.IOException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import redis.clients.jedis.Jedis;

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
     * @param filled the data that was loaded last, by server
     */
    record Setup(RedisBenchmark client, ProgressOutput progress, Map<String, Filled> filled) {
        Setup(RedisBenchmark client, ProgressOutput progress) {
            this(client, progress, new HashMap<>());
        }
    }

    /** The data of a test, which the next round can reuse if the test does not change its size. */
    record Filled(ElementTest test, long count) {}

    CommandWorkload {
        if (elements > 0 && ElementTest.named(test).isEmpty()) {
            throw new IllegalArgumentException("unknown collection test " + test);
        }
    }

    @Override
    public String name() {
        String name = test.toUpperCase(Locale.ROOT) + (isSingleRequest() ? "" : " P=" + pipeline);
        return elements == 0 ? name : text("%s %,d", name, elements);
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

    /**
     * Loads the collection, unless the previous round has left it at the right size. The collection of the previous
     * workload is deleted, so that the memory in use does not depend on the order of the workloads.
     */
    @Override
    public void prepare(Contender server) {
        if (elements == 0) {
            return;
        }
        Filled next = new Filled(elementTest(), elementTest().filled(elements, setup.client.requests()));
        Filled last = setup.filled.put(server.name(), next);
        if (last != null
                && last.test.keepsSize()
                && last.test.key().equals(next.test.key())
                && last.count == next.count) {
            return;
        }
        setup.progress.status("filling " + server.name() + " for " + name());
        Jedis client = server.client();
        try (CollectionFiller loader = new CollectionFiller(client, setup.client.valueBytes())) {
            if (last != null && last.test.hasOneKey()) {
                client.del(last.test.key());
            }
            next.test.fill(loader, next.count);
        }
    }

    /** Returns the size of the collection, or -1 if there is none. The built-in tests use myset, myhash and so on. */
    private double members(Contender server) {
        Optional<ElementTest> collection = ElementTest.named(test).filter(ElementTest::hasOneKey);
        try (Jedis client = server.client()) {
            return collection
                    .map(known -> known.members(client, elements == 0 ? "my" : ""))
                    .orElse(-1L)
                    .doubleValue();
        }
    }

    @Override
    public Sample run(Contender server) throws IOException, InterruptedException {
        Consumer<String> rate = now -> setup.progress.status(name() + "  " + server.name() + "  " + now + "/s so far");
        RedisBenchmark client = isSingleRequest() ? new RedisBenchmark(1, 1, 1, 1) : setup.client;
        double membersBefore = members(server);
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
                .with(Figure.LONGEST, outcome.maxMillis())
                .with(Figure.MEMBERS_BEFORE, membersBefore)
                .with(Figure.MEMBERS_AFTER, members(server));
    }
}
