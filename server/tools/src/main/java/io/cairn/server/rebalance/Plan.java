package io.cairn.server.rebalance;

import io.cairn.engine.entry.SlotRanges;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Plans slot moves so that all nodes have about the same load, and drained nodes have none.
 *
 * <ul>
 *   <li>No node receives more than its share, and no remaining node loses more than its surplus. This minimizes the
 *       data moved, and replanning after a partial run yields the rest of the work.
 *   <li>Adjacent slots move together, because clients store slot ranges.
 *   <li>An empty slot has a small weight, so that a cluster without keys is balanced too.
 * </ul>
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Plan {
    /** A primary and its slots. A drained node must end up with none. */
    record Node(String id, BitSet slots, boolean isDrained) {}

    /** Slots that move from one node to another. */
    record Move(String from, String to, BitSet slots) {}

    private static final double EMPTY_SHARE = 0.01; // The weight of an empty slot, relative to an average slot.
    // The remaining imbalance at which to stop, relative to the allowed deviation.
    private static final double EXACTNESS = 0.1;

    private final List<Node> nodes;
    private final double[] weights = new double[SlotRanges.SLOTS];
    private final double[] loads;
    private final BitSet[] planned; // The planned slots of each node.
    private final boolean isEmpty;
    private final double emptyWeight;
    private final double share;
    private final double tolerance; // The allowed deviation of a node's load.

    private Plan(List<Node> nodes, long[] slotLoads, double threshold) {
        this.nodes = nodes;
        double average = (double) Arrays.stream(slotLoads).sum() / SlotRanges.SLOTS;
        isEmpty = average == 0;
        emptyWeight = isEmpty ? 1 : average * EMPTY_SHARE;
        Arrays.setAll(weights, slot -> slotLoads[slot] + emptyWeight);
        loads = nodes.stream()
                .mapToDouble(node ->
                        node.slots().stream().mapToDouble(slot -> weights[slot]).sum())
                .toArray();
        planned = nodes.stream().map(node -> (BitSet) node.slots().clone()).toArray(BitSet[]::new);
        share = Arrays.stream(loads).sum() / used().count();
        tolerance = share * threshold;
    }

    /**
     * Computes a plan.
     *
     * @param nodes must include at least one node that is not drained
     * @param slotLoads the non-negative load of each slot
     * @param threshold the allowed deviation from the average load, as a fraction of it
     */
    static List<Move> of(List<Node> nodes, long[] slotLoads, double threshold) {
        Plan plan = new Plan(nodes, slotLoads, threshold);
        plan.drain();
        if (plan.used().anyMatch(node -> Math.abs(plan.loads[node] - plan.share) > plan.tolerance)) {
            plan.even();
        }
        return plan.moves();
    }

    private IntStream used() {
        return IntStream.range(0, nodes.size()).filter(node -> !nodes.get(node).isDrained());
    }

    /** Returns the nodes that are not drained, least loaded first. */
    private List<Integer> byLoad() {
        return used().boxed()
                .sorted(Comparator.comparingDouble(node -> loads[node]))
                .toList();
    }

    private void drain() {
        for (int from = 0; from < nodes.size(); from++) {
            if (!nodes.get(from).isDrained()) {
                continue;
            }
            int to = byLoad().get(0);
            for (int slot = planned[from].nextSetBit(0); slot >= 0; slot = planned[from].nextSetBit(slot + 1)) {
                if (loads[to] + weights[slot] > share) {
                    to = byLoad().get(0);
                }
                move(slot, from, to);
            }
        }
    }

    private void even() {
        List<Integer> rising = byLoad();
        for (int i = rising.size() - 1; i >= 0; i--) {
            for (int to : rising) {
                relieve(rising.get(i), to);
            }
        }
    }

    /** Moves one node's surplus toward another's deficit, using the slots that fit. */
    private void relieve(int from, int to) {
        double amount = Math.min(loads[from] - share, share - loads[to]);
        BitSet fitting = new BitSet();
        int max = planned[from].cardinality() - 1;
        for (int slot = planned[from].length() - 1;
                slot >= 0 && amount > tolerance * EXACTNESS && fitting.cardinality() < max;
                slot = planned[from].previousSetBit(slot - 1)) {
            if (weights[slot] <= amount) {
                amount -= weights[slot];
                fitting.set(slot);
            }
        }
        // Moving only empty slots would not help.
        if (isEmpty || fitting.stream().anyMatch(slot -> weights[slot] > emptyWeight)) {
            fitting.stream().forEach(slot -> move(slot, from, to));
        }
    }

    private void move(int slot, int from, int to) {
        planned[from].clear(slot);
        planned[to].set(slot);
        loads[from] -= weights[slot];
        loads[to] += weights[slot];
    }

    private List<Move> moves() {
        List<Move> moves = new ArrayList<>();
        for (int from = 0; from < nodes.size(); from++) {
            for (int to = 0; to < nodes.size(); to++) {
                BitSet slots = (BitSet) planned[to].clone();
                slots.and(nodes.get(from).slots());
                if (from != to && !slots.isEmpty()) {
                    moves.add(new Move(nodes.get(from).id(), nodes.get(to).id(), slots));
                }
            }
        }
        return moves;
    }

    /**
     * Splits the moves into smaller sequential parts.
     *
     * @param counts the size of each slot
     * @param max the maximum total size of a part, unless it is a single slot
     * @param maxSlots the maximum number of slots in a part
     */
    static List<Move> parts(List<Move> moves, long[] counts, long max, int maxSlots) {
        List<Move> parts = new ArrayList<>();
        for (Move move : moves) {
            BitSet part = new BitSet();
            long count = 0;
            for (int slot = move.slots().nextSetBit(0);
                    slot >= 0;
                    slot = move.slots().nextSetBit(slot + 1)) {
                if (!part.isEmpty() && (count + counts[slot] > max || part.cardinality() == maxSlots)) {
                    parts.add(new Move(move.from(), move.to(), part));
                    part = new BitSet();
                    count = 0;
                }
                part.set(slot);
                count += counts[slot];
            }
            parts.add(new Move(move.from(), move.to(), part));
        }
        return parts;
    }
}
