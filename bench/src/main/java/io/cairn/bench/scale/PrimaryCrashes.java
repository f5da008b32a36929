package io.cairn.bench.scale;

import static io.cairn.bench.process.Poll.secondsSince;
import static io.cairn.bench.report.Text.text;

import io.cairn.bench.report.FigureFile;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * Kills a primary at the end of a second of requests, restarts it, and resumes the requests with its first reply. They are
 * GETs and SETs of uniformly chosen strings, four to one.
 *
 * <p><i>Confined to the main thread.</i>
 */
record PrimaryCrashes(Testbed testbed, Node.Clients clients, Names keys, Value value) {
    /** The period, from the start of the process, in which the requests are counted. */
    private static final int FIRST_SECONDS = 5;

    private static final int REQUESTS_PER_SET = 5;

    private record Answered(long requests) implements Rate {
        @Override
        public double perSecond() {
            return (double) requests / FIRST_SECONDS;
        }

        @Override
        public String brief() {
            return text("%,d requests", requests);
        }

        @Override
        public Map<String, Double> figures() {
            return Map.of(FigureFile.REQUESTS, (double) requests);
        }

        @Override
        public String toString() {
            return brief();
        }
    }

    void measure(Rotation nodes, int rounds) throws IOException, InterruptedException {
        nodes.printEach(List.of("first read", "first five seconds", "steady rate"), nodes.run(rounds, this::crash));
    }

    private List<Rate> crash(Node node) throws IOException, InterruptedException {
        node.measure(clients, 1, this::request);
        node.server().kill();
        long started = System.nanoTime();
        node.startAndRead(DataKind.STRINGS.read(keys.any(new SplittableRandom())));
        double firstSeconds = secondsSince(started);
        Measurement first = node.measure(clients, Math.max(0, FIRST_SECONDS - firstSeconds), this::request);
        Measurement warmup = node.measure(clients, testbed.options().warmupSeconds(node.product()), this::request);
        Measurement steady = node.measure(clients, testbed.options().seconds, this::request);
        testbed.print(
                node.product(),
                "round",
                "first read after %.2f s, then per second %s and %s",
                firstSeconds,
                first.outcome().eachSecond(),
                warmup.outcome().eachSecond());
        return List.of(new Elapsed(firstSeconds), new Answered(first.outcome().done()), steady);
    }

    private byte[][] request(long sequence, SplittableRandom random) {
        return random.nextInt(REQUESTS_PER_SET) == 0
                ? Traffic.command("SET", keys.any(random), value.next(random))
                : Traffic.command("GET", keys.any(random));
    }
}
