package io.cairn.bench.scale;

import io.cairn.bench.load.Load;
import io.cairn.bench.process.Usage;
import java.util.Locale;

/**
 * The outcome of a workload, and what it cost the server.
 *
 * <p><i>Immutable.</i>
 */
record Measurement(Load.Outcome outcome, Usage usage) {
    double perSecond() {
        return outcome.perSecond();
    }

    double readBytesPerRequest() {
        return perRequest(usage.readBytes());
    }

    private double perRequest(long total) {
        return (double) total / outcome.done();
    }

    double millis(double percentile) {
        return outcome.micros().getValueAtPercentile(percentile) / 1e3;
    }

    @Override
    public String toString() {
        if (outcome.done() == 0) {
            return "no request completed";
        }
        return String.format(
                Locale.ROOT,
                "%,.0f/s, p99 %,.1f ms; per request: %s µs CPU, %.2f read calls, %,.0f B read, %,.0f B written",
                perSecond(),
                millis(99),
                usage.cpuPer(outcome.done()),
                perRequest(usage.readCalls()),
                readBytesPerRequest(),
                perRequest(usage.writtenBytes()));
    }
}
