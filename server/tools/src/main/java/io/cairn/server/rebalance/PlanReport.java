package io.cairn.server.rebalance;

import io.cairn.engine.entry.SlotRanges;
import io.cairn.platform.text.Units;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.ListedNode;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A plan as it is reported, in text or JSON: the load of each primary before and after, and the moves. */
record PlanReport(boolean dryRun, List<Node> primaries, List<Move> moves) {
    /** The load of a primary. Bytes are null unless they were measured. */
    record Load(int slots, long keys, @Nullable Long bytes) {
        static Load of(BitSet slots, long[] keys, long @Nullable [] bytes) {
            return new Load(slots.cardinality(), sum(slots, keys), bytes == null ? null : sum(slots, bytes));
        }
    }

    record Node(String id, String address, Load before, Load after) {}

    record Move(String slots, String from, String to) {}

    static PlanReport of(Cluster cluster, List<Plan.Move> plan, long[] keys, long @Nullable [] bytes, boolean dryRun) {
        List<Node> primaries = cluster.primaries().stream()
                .map(node -> new Node(
                        node.id(),
                        node.address(),
                        Load.of(node.slots(), keys, bytes),
                        Load.of(slotsAfter(node, plan), keys, bytes)))
                .toList();
        List<Move> moves = plan.stream()
                .map(move -> new Move(
                        SlotRanges.text(move.slots()),
                        cluster.primary(move.from()).address(),
                        cluster.primary(move.to()).address()))
                .toList();
        return new PlanReport(dryRun, primaries, moves);
    }

    private static BitSet slotsAfter(ListedNode node, List<Plan.Move> plan) {
        BitSet slots = (BitSet) node.slots().clone();
        for (Plan.Move move : plan) {
            if (move.from().equals(node.id())) {
                slots.andNot(move.slots());
            } else if (move.to().equals(node.id())) {
                slots.or(move.slots());
            }
        }
        return slots;
    }

    static long sum(BitSet slots, long[] values) {
        return slots.stream().mapToLong(slot -> values[slot]).sum();
    }

    void print(Console console) {
        boolean hasBytes = primaries.get(0).before().bytes() != null;
        console.line("%-21s %15s %27s%s", "primary", "slots", "keys", hasBytes ? "                        bytes" : "");
        for (Node node : primaries) {
            Load before = node.before();
            Load after = node.after();
            String bytes = before.bytes() == null || after.bytes() == null
                    ? ""
                    : String.format(
                            Locale.ROOT,
                            " %12s -> %12s",
                            Units.megabytes(before.bytes()),
                            Units.megabytes(after.bytes()));
            console.line(
                    "%-21s %6d -> %5d %,12d -> %,11d%s",
                    node.address(), before.slots(), after.slots(), before.keys(), after.keys(), bytes);
        }
        for (Move move : moves) {
            console.line(
                    "%s slots %s from %s to %s", dryRun ? "would move" : "moves", move.slots(), move.from(), move.to());
        }
        if (moves.isEmpty()) {
            console.line("nothing to move");
        }
    }
}
