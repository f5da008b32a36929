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

        /** Returns whether two servers have several rounds, whose ranges overlap. */
        boolean isLevel(String server, String other, String quantity) {
            Spread own = find(server, quantity).orElse(null);
            Spread theirs = find(other, quantity).orElse(null);
            return own != null
                    && theirs != null
                    && (own.min() < own.max() || theirs.min() < theirs.max())
                    && own.min() <= theirs.max()
                    && theirs.min() <= own.max();
        }

        /** Returns the remark that follows a result if the servers are level, and otherwise an empty string. */
        String level(String server, String other, String quantity) {
            return isLevel(server, other, quantity) ? ", level" : "";
        }

        String formatted(String server, String quantity, String format) {
            return text(server, quantity, value -> String.format(Locale.ROOT, format, value.median()));
        }

        private String text(String server, String quantity, Function<Spread, String> format) {
            return find(server, FigureFile.ABANDONED)
                    .map(limit -> "over " + Spread.rounded(limit.min()))
                    .or(() -> find(server, quantity).map(format))
                    .orElse(MISSING);
        }
    }
}
