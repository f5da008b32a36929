package io.cairn.bench.release;

import io.cairn.bench.report.FigureFile;
import io.cairn.bench.report.Spread;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * The content of the data file, from which tables and charts select their figures.
 *
 * <p><i>Immutable.</i>
 */
record ReportData(Map<String, StepResult> steps) {
    static final String MISSING = "not measured";

    static ReportData read(Path file) throws IOException {
        return new ReportData(FigureFile.read(file, StepResult.class));
    }

    /** Selects a workload of a step. Its name may omit the experiment, which contains the size of the dataset. */
    Workload workload(String label, String step, String name) {
        StepResult result = steps.get(step);
        return new Workload(label, name, result == null ? Map.of() : result.figures());
    }

    /** A row of a table, or a group of bars. */
    record Workload(String label, String name, Map<String, Spread> figures) {
        /** Returns this workload with a label that also names its conditions. */
        Workload qualified(String conditions) {
            return new Workload(label + ", " + conditions, name, figures);
        }

        Optional<Spread> find(String server, String quantity) {
            String suffix = FigureFile.name("", name, server, quantity);
            return figures.entrySet().stream()
                    .filter(figure -> FigureFile.name("", figure.getKey()).endsWith(suffix))
                    .map(Map.Entry::getValue)
                    .findFirst();
        }

        String median(String server, String quantity) {
            return text(server, quantity, value -> Spread.rounded(value.median()));
        }

        String range(String server, String quantity) {
            return text(server, quantity, Spread::text);
        }

        /** Returns whether the rounds of a server overlap with those of a peer, and the peer did not win them all. */
        boolean isLevel(String server, String peer, String quantity) {
            if (quantity.equals(FigureFile.FILES) || isUnsustained(server) || isUnsustained(peer)) {
                return false;
            }
            Spread own = find(server, quantity).orElse(null);
            Spread theirs = find(peer, quantity).orElse(null);
            if (own == null || theirs == null || !overlap(own, theirs)) {
                return false;
            }
            // Not every quantity has ratios. A peer that won every round also has the better median and extremes.
            Spread ratios = find(server, FigureFile.ratio(quantity, peer))
                    .orElseGet(() -> Spread.of(
                            own.min() / theirs.min(), own.median() / theirs.median(), own.max() / theirs.max()));
            return quantity.equals(FigureFile.RATE) ? ratios.max() >= 1 : ratios.min() <= 1;
        }

        private static boolean overlap(Spread own, Spread theirs) {
            return (own.min() < own.max() || theirs.min() < theirs.max())
                    && own.min() <= theirs.max()
                    && theirs.min() <= own.max();
        }

        private boolean isUnsustained(String server) {
            return find(server, FigureFile.UNSUSTAINED).isPresent();
        }

        /** Returns the remark that follows a result if the servers are level, and otherwise an empty string. */
        String level(String server, String other, String quantity) {
            return isLevel(server, other, quantity) ? ", level" : "";
        }

        String formatted(String server, String quantity, String format) {
            return text(server, quantity, value -> String.format(Locale.ROOT, format, value.median()));
        }

        private String text(String server, String quantity, Function<Spread, String> format) {
            String result = find(server, FigureFile.ABANDONED)
                    .map(limit -> "over " + Spread.rounded(limit.min()))
                    .or(() -> find(server, quantity).map(format))
                    .orElse(MISSING);
            return isUnsustained(server) ? result + ", rate not sustained" : result;
        }
    }
}
