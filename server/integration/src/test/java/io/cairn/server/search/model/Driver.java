package io.cairn.server.search.model;

import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Sends random writes and searches to a node, and keeps the model equal to its data.
 *
 * <p><i>Confined to the test's thread.</i>
 */
record Driver(Values values, Model model, int keysPerPrefix) {
    Driver with(Model other) {
        return new Driver(values, other, keysPerPrefix);
    }

    Writes writes() {
        return new Writes(values, model, keysPerPrefix);
    }

    Searches searches(ModelIndex index) {
        return new Searches(values, model, index);
    }

    static void run(Node node, List<Step> steps) throws IOException {
        try (RespClient client = node.connect()) {
            Step.run(client, steps);
        } catch (AssertionError e) {
            throw new AssertionError("on " + node + ": " + e.getMessage(), e);
        }
    }

    static void run(Node node, Step... steps) throws IOException {
        run(node, List.of(steps));
    }

    void define(Node node) throws IOException {
        for (ModelIndex index : ModelIndex.values()) {
            run(node, index.definition(values.random().nextBoolean()));
        }
    }

    /** Writes in one pipeline, without searches. Some hundred writes make the indexer write a segment. */
    void write(Node node, int count) throws IOException {
        List<Step> steps = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            steps.addAll(writes().next());
        }
        run(node, steps);
    }

    /** Mixes writes and searches: singly, and in pipelines, transactions and scripts. */
    void work(Node node, int units) throws IOException {
        try (RespClient client = node.connect()) {
            for (int i = 0; i < units; i++) {
                List<Step> steps = unit();
                if (values.random().nextBoolean()) {
                    Step.run(client, steps);
                } else {
                    for (Step step : steps) {
                        Step.run(client, List.of(step));
                    }
                }
            }
        }
    }

    private List<Step> unit() {
        List<Step> steps = new ArrayList<>();
        switch (values.random().nextInt(8)) {
            case 0, 1 -> steps.addAll(Step.transaction(mix(true)));
            case 2, 3 -> steps.add(Step.script(mix(false)));
            case 4 -> steps.addAll(Step.discarded(with(model.copy()).mix(true)));
            default -> steps.addAll(mix(true));
        }
        steps.add(search());
        return steps;
    }

    private List<Step> mix(boolean mayUseScripts) {
        Random random = values.random();
        List<Step> steps = new ArrayList<>();
        for (int i = random.nextInt(16); i >= 0; i--) {
            switch (random.nextInt(10)) {
                case 0, 1 -> steps.add(search());
                case 2 -> steps.addAll(mayUseScripts ? writes().restore() : writes().next());
                default -> steps.addAll(writes().next());
            }
        }
        return steps;
    }

    private Step search() {
        return searches(values.any(List.of(ModelIndex.values()))).next();
    }

    /** Compares each index with a new one of the same keys, which has no deleted documents and no pending keys. */
    void compareWithNew(Node node) throws IOException {
        for (ModelIndex index : ModelIndex.values()) {
            List<Step> steps = new ArrayList<>(index.definition("new", false));
            for (int i = 0; i < Tier.choose(15, 60); i++) {
                steps.addAll(searches(index).sameScoresIn("new"));
            }
            steps.add(Step.of("FT.DROPINDEX", "new"));
            run(node, steps);
        }
    }

    /** Compares all indexes of each node with the model. */
    void verify(Node... nodes) throws IOException {
        for (ModelIndex index : ModelIndex.values()) {
            List<Step> steps = searches(index).thorough(Tier.choose(5, 15));
            for (Node node : nodes) {
                run(node, steps);
            }
        }
    }
}
