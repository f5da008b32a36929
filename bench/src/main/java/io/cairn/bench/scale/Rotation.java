package io.cairn.bench.scale;

import io.cairn.bench.process.Product;
import io.cairn.bench.process.Turn;
import io.cairn.bench.report.FigureFile;
import io.cairn.bench.report.Spread;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Nodes that are measured in alternating rounds. A node is suspended outside its turns, so that its compactions take
 * neither another node's time nor unmeasured time. Closing the rotation closes the nodes.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class Rotation implements AutoCloseable {
    private final Testbed testbed;
    private final List<Node> nodes = new ArrayList<>();

    /** What a node does while it is the only one that runs. */
    @FunctionalInterface
    interface Work<T> {
        T on(Node node) throws IOException, InterruptedException;
    }

    /** Measurements of nodes that have the same data. */
    @FunctionalInterface
    interface Comparison {
        void run(Rotation nodes) throws IOException, InterruptedException;
    }

    Rotation(Testbed testbed) {
        this.testbed = testbed;
    }

    /** Takes over a running node. Ratios compare the first node with each of the others. */
    void add(Node node) throws IOException, InterruptedException {
        nodes.add(node);
        node.server().suspend();
    }

    /** Gives each node a turn per round, and returns the results by node and round. */
    <T> List<List<T>> run(int rounds, Work<T> work) throws IOException, InterruptedException {
        return Turn.rotate(nodes, rounds, (node, round) -> {
            try {
                node.server().resume();
                T result = work.on(node);
                node.server().suspend();
                return result;
            } catch (IOException e) {
                throw new IOException(node.product().name() + ": " + e.getMessage(), e);
            }
        });
    }

    /** Prints each node's median round, which is the slower one of two, and the ratios of the rates per round. */
    void print(String what, List<? extends List<? extends Rate>> results) {
        for (int i = 0; i < nodes.size(); i++) {
            save(what, nodes.get(i).product(), results.get(i));
            List<Rate> sorted = new ArrayList<>(results.get(i));
            sorted.sort(Comparator.comparingDouble(Rate::perSecond));
            if (sorted.size() == 1) {
                testbed.print(nodes.get(i).product(), what, "%s; one round", sorted.get(0));
            } else if (!sorted.isEmpty()) {
                testbed.print(
                        nodes.get(i).product(),
                        what,
                        "%s; median of %d rounds from %s to %s",
                        sorted.get((sorted.size() - 1) / 2),
                        sorted.size(),
                        sorted.get(0).brief(),
                        sorted.get(sorted.size() - 1).brief());
            }
        }
        for (int i = 1; i < nodes.size(); i++) {
            if (!results.get(i).isEmpty()
                    && results.get(i).size() == results.get(0).size()) {
                printRatio(what, nodes.get(i).product(), results.get(0), results.get(i));
            }
        }
    }

    /** Prints rounds that have several results, which are in the order of their names. */
    void printEach(List<String> names, List<List<List<Rate>>> results) {
        for (int i = 0; i < names.size(); i++) {
            int index = i;
            print(
                    names.get(i),
                    results.stream()
                            .map(rounds -> rounds.stream()
                                    .map(round -> round.get(index))
                                    .toList())
                            .toList());
        }
    }

    private void save(String what, Product product, List<? extends Rate> rounds) {
        Map<String, List<Double>> byQuantity = new TreeMap<>();
        for (Rate round : rounds) {
            round.figures()
                    .forEach((quantity, value) -> byQuantity
                            .computeIfAbsent(quantity, absent -> new ArrayList<>())
                            .add(value));
        }
        byQuantity.forEach((quantity, values) -> testbed.save(product, what, quantity, Spread.of(values)));
    }

    private void printRatio(String what, Product peer, List<? extends Rate> own, List<? extends Rate> other) {
        Spread ratio = Spread.ofRatios(own, other, Rate::perSecond);
        boolean isEstimate =
                own.stream().anyMatch(Rate::isEstimate) || other.stream().anyMatch(Rate::isEstimate);
        Product first = nodes.get(0).product();
        testbed.print(
                first, what, "ratio to %s: %s%s", peer.name(), ratio.range("%.2f"), isEstimate ? ", ESTIMATED" : "");
        if (!isEstimate) {
            testbed.save(first, what, FigureFile.ratio(FigureFile.RATE, peer.name()), ratio);
            for (String quantity : List.of(FigureFile.P99, FigureFile.CPU, FigureFile.SECONDS)) {
                Spread ratios = Spread.<Rate>ofRatios(
                        own, other, round -> round.figures().getOrDefault(quantity, Double.NaN));
                testbed.save(first, what, FigureFile.ratio(quantity, peer.name()), ratios);
            }
        }
    }

    @Override
    public void close() throws IOException {
        if (!nodes.isEmpty()) {
            Node last = nodes.remove(nodes.size() - 1);
            try (last) {
                close();
            }
        }
    }
}
