package io.cairn.bench.scale;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.report.FigureFile;
import java.util.Map;

/**
 * The time from the start of a process to an event. Its rate is the reciprocal, so a ratio above 1 is faster.
 *
 * <p><i>Immutable.</i>
 */
record Elapsed(double seconds) implements Rate {
    @Override
    public double perSecond() {
        return 1 / seconds;
    }

    @Override
    public String brief() {
        return text("%.2f s", seconds);
    }

    @Override
    public Map<String, Double> figures() {
        return Map.of(FigureFile.SECONDS, seconds);
    }

    @Override
    public String toString() {
        return brief();
    }
}
