package io.cairn.bench.compare;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.report.FigureFile;
import io.cairn.bench.report.ResultTable;
import io.cairn.bench.report.Spread;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/**
 * The measured rounds of one workload on all servers.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class Results {
    private final Workload workload;
    private final List<String> references;
    private final Map<String, List<Sample>> samples = new LinkedHashMap<>();

    /** Creates empty results. Ratios refer to the fastest of the references. */
    Results(Workload workload, List<String> servers, List<String> references) {
        this.references = references;
        this.workload = workload;
        servers.forEach(server -> samples.put(server, new ArrayList<>()));
    }

    Workload workload() {
        return workload;
    }

    void add(String server, Sample sample) {
        Objects.requireNonNull(samples.get(server)).add(sample);
    }

    private List<Sample> rounds(String server) {
        return samples.getOrDefault(server, List.of());
    }

    /**
     * Returns a figure with its range over the rounds, or NaN. A percentile is that of the requests of all rounds
     * together if they were recorded, because the median of the rounds would hide a pause that occurs in few of them.
     */
    Spread spread(String server, Figure figure) {
        Histogram micros = new Histogram(3);
        rounds(server).stream().map(Sample::micros).filter(Objects::nonNull).forEach(micros::add);
        if (figure.percentile > 0 && micros.getTotalCount() > 0) {
            return Spread.of(micros.getValueAtPercentile(figure.percentile) / 1e3);
        }
        Spread rounds = spread(rounds(server).stream().map(sample -> sample.get(figure)));
        return new Spread(figure.summary(rounds), rounds.min(), rounds.max());
    }

    /** Returns the reference with the highest median throughput, or an empty name if none was measured. */
    private String reference() {
        return references.stream()
                .filter(samples::containsKey)
                .max(Comparator.comparingDouble(
                        server -> spread(server, Figure.RATE).median()))
                .orElse("");
    }

    /** Returns the ratios of a server's throughput to that of the reference within each round, or NaN. */
    Spread ratio(String server) {
        return ratio(server, reference(), Figure.RATE);
    }

    private Spread ratio(String server, String peer, Figure figure) {
        List<Sample> ours = rounds(server);
        List<Sample> theirs = rounds(peer);
        return spread(IntStream.range(0, Math.min(ours.size(), theirs.size()))
                .mapToObj(i -> ours.get(i).get(figure) / theirs.get(i).get(figure)));
    }

    private static Spread spread(Stream<Double> values) {
        List<Double> known = values.filter(Double::isFinite).toList();
        return known.isEmpty() ? Spread.of(Double.NaN) : Spread.of(known);
    }

    void addTo(FigureFile file) {
        List<String> servers = List.copyOf(samples.keySet());
        for (String server : servers) {
            for (Figure figure : Figure.values()) {
                file.add(workload.name(), server, figure.title, spread(server, figure));
            }
            for (String peer : servers.subList(servers.indexOf(server) + 1, servers.size())) {
                for (Figure figure : List.of(Figure.RATE, Figure.CPU)) {
                    file.add(
                            workload.name(), server, FigureFile.ratio(figure.title, peer), ratio(server, peer, figure));
                }
            }
        }
    }

    /** Returns a row for each server, and a column for each figure that was measured. */
    ResultTable table() {
        String reference = reference();
        boolean comparesRates = isMeasured(Figure.RATE) && !workload.hasFixedRate();
        List<Figure> figures =
                Stream.of(Figure.values()).filter(this::isMeasured).toList();
        boolean hasRange = comparesRates && samples.values().stream().anyMatch(rounds -> rounds.size() > 1);
        boolean hasRatio = comparesRates && samples.containsKey(reference);
        List<String> header = new ArrayList<>(List.of("server"));
        if (hasRatio) {
            addCells(header, hasRange, "vs " + reference, "min", "max");
        }
        figures.forEach(figure -> addCells(header, hasRange && figure == Figure.RATE, figure.title, "min", "max"));
        ResultTable table = new ResultTable(workload.name(), header.toArray(String[]::new));
        for (String server : samples.keySet()) {
            List<String> row = new ArrayList<>(List.of(server));
            if (hasRatio) {
                Spread ratio = ratio(server);
                addCells(row, hasRange, times(ratio.median()), times(ratio.min()), times(ratio.max()));
            }
            for (Figure figure : figures) {
                Spread value = spread(server, figure);
                addCells(
                        row,
                        hasRange && figure == Figure.RATE,
                        figure.format(value.median()),
                        figure.format(value.min()),
                        figure.format(value.max()));
            }
            table.row(row);
        }
        return table;
    }

    private boolean isMeasured(Figure figure) {
        return samples.keySet().stream()
                .anyMatch(server -> !Double.isNaN(spread(server, figure).median()));
    }

    private static void addCells(List<String> row, boolean withRange, String value, String min, String max) {
        row.add(value);
        if (withRange) {
            Collections.addAll(row, min, max);
        }
    }

    private static String times(double ratio) {
        return Double.isNaN(ratio) ? "-" : text("%.2f", ratio);
    }
}
