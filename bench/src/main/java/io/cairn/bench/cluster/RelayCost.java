package io.cairn.bench.cluster;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.load.RedisBenchmark;
import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.report.ProgressOutput;
import io.cairn.bench.report.ResultTable;
import io.cairn.bench.report.Spread;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;

/** Compares the primary port of a standalone group on its primary and on a replica, which relays. */
final class RelayCost {
    private static final int WARM_UP_ROUNDS = 2;
    private static final int ROUNDS = 5;
    private static final int KEYS = 100_000;

    private RelayCost() {}

    static ResultTable measure(Fleet fleet, int requests, ProgressOutput progress)
            throws IOException, InterruptedException {
        LocalGroup group = LocalGroup.start(fleet);
        ServerProcess primary = group.awaitInSync();
        int[] ports = {
            group.endpoint(primary).port(),
            group.endpoint(group.others(primary).get(0)).port()
        };
        ResultTable table =
                new ResultTable("The primary port of a standalone group", "", "direct", "relayed", "difference");
        for (String test : List.of("set", "get")) {
            int count = Math.max(1, requests / (test.equals("set") ? 20 : 4));
            double[][] rates = rates(new RedisBenchmark(count, 50, KEYS, 100), ports, test, 16, progress);
            Spread ratio = perRound(round -> rates[1][round] / rates[0][round]);
            table.row(
                    test.toUpperCase(Locale.ROOT) + ", 50 clients, pipelines of 16, requests/s",
                    Spread.of(rates[0]).cell("%,.0f"),
                    Spread.of(rates[1]).cell("%,.0f"),
                    text("x %.2f (%.2f to %.2f)", ratio.median(), ratio.min(), ratio.max()));
        }
        RedisBenchmark one = new RedisBenchmark(Math.max(1, requests / 250), 1, KEYS, 100);
        double[][] rates = rates(one, ports, "get", 1, progress);
        Spread added = perRound(round -> 1e6 / rates[1][round] - 1e6 / rates[0][round]);
        return table.row(
                "GET, one client, us per request",
                text("%.0f", 1e6 / Spread.of(rates[0]).median()),
                text("%.0f", 1e6 / Spread.of(rates[1]).median()),
                text("%+.0f (%+.0f to %+.0f)", added.median(), added.min(), added.max()));
    }

    private static Spread perRound(IntToDoubleFunction result) {
        return Spread.of(IntStream.range(0, ROUNDS).mapToDouble(result).toArray());
    }

    /** Returns the rates by port and round. The ports alternate, so that both run under the same conditions. */
    private static double[][] rates(
            RedisBenchmark benchmark, int[] ports, String test, int pipeline, ProgressOutput progress)
            throws IOException, InterruptedException {
        double[][] rates = new double[ports.length][ROUNDS];
        for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
            for (int i = 0; i < ports.length; i++) {
                rates[i][Math.max(0, round)] = benchmark
                        .run("127.0.0.1", ports[i], test, pipeline, rate -> progress.status(test + " " + rate))
                        .requestsPerSecond();
            }
        }
        return rates;
    }
}
