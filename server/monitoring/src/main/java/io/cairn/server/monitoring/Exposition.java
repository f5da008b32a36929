package io.cairn.server.monitoring;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;

/**
 * Writes the Prometheus text format, version 0.0.4. Samples are grouped by metric, in whatever order they are added.
 *
 * <p>No series appears twice, because Prometheus would drop the repeated sample or the whole scrape. Label values that
 * come from outside can be equal, such as the addresses of two replicas behind NAT: from the second on, such samples
 * get the label {@code duplicate} with their number.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Exposition {
    static final String TYPE = "text/plain; version=0.0.4; charset=utf-8";

    private final Map<Metric, StringBuilder> families = new LinkedHashMap<>();
    private final Map<String, Integer> occurrences = new HashMap<>();

    /** Adds a sample; {@code labels} alternates names and values. */
    void add(Metric metric, Number value, String... labels) {
        add(metric, "", value, labels);
    }

    /** Adds a sample whose name ends in {@code suffix}, such as the sum or count of a summary. */
    void add(Metric metric, String suffix, Number value, String... labels) {
        StringJoiner pairs = new StringJoiner(",", "{", "}").setEmptyValue("");
        for (int i = 0; i < labels.length; i += 2) {
            pairs.add(labels[i] + "=\"" + escaped(labels[i + 1]) + '"');
        }
        int occurrence = occurrences.merge(metric.name() + suffix + pairs, 1, Integer::sum);
        if (occurrence > 1) {
            pairs.add("duplicate=\"" + occurrence + '"');
        }
        families.computeIfAbsent(metric, Exposition::heading)
                .append(metric.name() + suffix + pairs + ' ' + number(value) + '\n');
    }

    private static StringBuilder heading(Metric metric) {
        return new StringBuilder("# HELP ")
                .append(metric.name())
                .append(' ')
                .append(metric.help().replace("\\", "\\\\"))
                .append("\n# TYPE ")
                .append(metric.name())
                .append(' ')
                .append(metric.type())
                .append('\n');
    }

    private static String escaped(String value) {
        return value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    }

    private static String number(Number sample) {
        double value = sample.doubleValue();
        if (Double.isInfinite(value)) {
            return value > 0 ? "+Inf" : "-Inf";
        }
        return value == Math.rint(value) && Math.abs(value) < 1e15
                ? Long.toString((long) value)
                : Double.toString(value);
    }

    String text() {
        StringBuilder all = new StringBuilder();
        families.values().forEach(all::append);
        return all.toString();
    }
}
