package io.cairn.server.monitoring;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * All metrics of {@code /metrics}. They are declared in {@code metrics.txt}, which documents its own format.
 *
 * <p><i>Immutable.</i>
 */
public final class Metrics {
    static final Map<String, Metric> ALL = read();

    private Metrics() {}

    /** The metric of that name, which must be declared. */
    static Metric named(String name) {
        return Objects.requireNonNull(ALL.get(name), name);
    }

    /** The metrics that Redis does not have, in the order of their declarations. */
    public static List<Metric> ofCairn() {
        return ALL.values().stream()
                .filter(metric -> metric.name().startsWith("cairn_"))
                .toList();
    }

    private static Map<String, Metric> read() {
        Map<String, Metric> metrics = new LinkedHashMap<>();
        try (BufferedReader lines = new BufferedReader(new InputStreamReader(
                Objects.requireNonNull(Metrics.class.getResourceAsStream("metrics.txt")), StandardCharsets.UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (!line.isEmpty() && !line.startsWith("#")) {
                    Metric metric = metric(line.split(" ", 4));
                    metrics.put(metric.name(), metric);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return metrics;
    }

    private static Metric metric(String... columns) {
        String[] field = columns[2].split("/", 2);
        String help = columns.length > 3 ? columns[3] : "The INFO field " + field[0];
        return new Metric(columns[1], columns[0], field[0], field.length > 1 ? Double.parseDouble(field[1]) : 1, help);
    }
}
