package io.cairn.bench.compare;

import io.cairn.bench.load.Distribution;
import io.cairn.bench.load.Load;
import io.cairn.bench.load.Mix;
import io.cairn.bench.load.Requests;
import io.cairn.bench.process.Contender;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/**
 * A mix of requests on the preloaded keys, sent for a fixed time at maximum throughput or at a fixed rate.
 *
 * <p><i>Confined to the main thread.</i>
 */
record MixWorkload(Setup setup, Mix mix, Distribution distribution, int pipeline, Pace pace) implements Workload {
    /**
     * What all mixes of a comparison share.
     *
     * @param insertedKeys the keys that mixes have added, by server
     * @param maxPerSecond the throughput in the latest round without a fixed rate, by server
     */
    record Setup(
            Keys keys, int clients, int seconds, Map<String, Long> insertedKeys, Map<String, Double> maxPerSecond) {
        Setup(Keys keys, int clients, int seconds) {
            this(keys, clients, seconds, new HashMap<>(), new HashMap<>());
        }
    }

    @Override
    public String name() {
        return (mix == Mix.A ? "GET and SET" : mix) + " " + distribution + " P=" + pipeline
                + (pace.isMax() ? "" : " at " + pace);
    }

    @Override
    public boolean hasFixedRate() {
        return !pace.isMax();
    }

    @Override
    public Sample run(Contender server) throws IOException {
        long keys = setup.keys.count() + setup.insertedKeys.getOrDefault(server.name(), 0L);
        // Each round has a new seed, because the keys of the previous round are now cached.
        Requests requests = new Requests(mix, distribution, keys, setup.keys.valueBytes(), System.nanoTime());
        double perSecond = pace.perSecond(setup.maxPerSecond.getOrDefault(server.name(), 0.0));
        System.gc(); // The load allocates so little that this client then needs no collection during the round.
        Load.Outcome outcome =
                new Load(requests, pipeline, perSecond).run(server.host(), server.port(), setup.clients, setup.seconds);
        setup.insertedKeys.put(server.name(), requests.keys() - setup.keys.count());
        if (pace.isMax()) {
            setup.maxPerSecond.put(server.name(), outcome.perSecond());
        }
        return new Sample(outcome.done(), outcome.micros())
                .with(Figure.RATE, outcome.perSecond())
                .with(Figure.SLOWEST_SECOND, (double) outcome.slowestSecond())
                .with(Figure.CLIENT_PAUSE, hasFixedRate() ? outcome.pauseNanos() / 1e6 : Double.NaN)
                .with(Figure.MISSES, (double) outcome.missing());
    }
}
