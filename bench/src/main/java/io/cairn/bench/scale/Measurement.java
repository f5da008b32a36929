package io.cairn.bench.scale;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.load.Load;
import io.cairn.bench.process.Usage;
import io.cairn.bench.report.FigureFile;
import io.cairn.bench.report.Spread;
import java.util.List;
import java.util.Map;

/**
 * The outcome of a workload, and what it cost the server.
 *
 * <p><i>Immutable.</i>
 */
record Measurement(Load.Outcome outcome, Usage usage) implements Rate {
    @Override
    public double perSecond() {
        return outcome.perSecond();
    }

    @Override
    public Map<String, Double> figures() {
        if (outcome.done() == 0) {
            return Map.of(FigureFile.RATE, 0.0);
        }
        return Map.of(
                FigureFile.RATE, perSecond(),
                FigureFile.P50, millis(50),
                FigureFile.P99, millis(99),
                FigureFile.CPU, usage.cpuNanos() / 1e3 / outcome.done(),
                FigureFile.READ_CALLS, (double) usage.readCalls() / outcome.done());
    }

    /** Returns the rate over all rounds in place of the median, which would hide stalls, and the range of the rounds. */
    static Spread meanRate(List<Measurement> rounds) {
        double seconds =
                rounds.stream().mapToDouble(round -> round.outcome.seconds()).sum();
        Spread range = Spread.of(rounds, Measurement::perSecond);
        return new Spread(requests(rounds) / seconds, range.min(), range.max());
    }

    /** Returns the CPU time per request in the same way. A round without a reply counts as one request in the range. */
    static Spread meanCpuMicros(List<Measurement> rounds) {
        long nanos = rounds.stream().mapToLong(round -> round.usage.cpuNanos()).sum();
        Spread range = Spread.of(rounds, round -> round.usage.cpuNanos() / 1e3 / Math.max(1, round.outcome.done()));
        return new Spread(nanos / 1e3 / requests(rounds), range.min(), range.max());
    }

    static long requests(List<Measurement> rounds) {
        return rounds.stream().mapToLong(round -> round.outcome.done()).sum();
    }

    double readBytesPerRequest() {
        return (double) usage.readBytes() / outcome.done();
    }

    double millis(double percentile) {
        return outcome.micros().getValueAtPercentile(percentile) / 1e3;
    }

    @Override
    public String toString() {
        if (outcome.done() == 0) {
            return "no request completed";
        }
        return text("%,.0f/s, p99 %,.1f ms; per request: %s", perSecond(), millis(99), costs(usage, outcome.done()));
    }

    /** Describes the usage of a server for each of a number of requests or keys. */
    static String costs(Usage usage, long count) {
        return text(
                "%s µs CPU, %.2f read calls, %,.0f B read, %,.0f B written",
                usage.cpuPer(count),
                (double) usage.readCalls() / count,
                (double) usage.readBytes() / count,
                (double) usage.writtenBytes() / count);
    }
}
