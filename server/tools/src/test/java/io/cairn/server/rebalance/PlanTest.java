package io.cairn.server.rebalance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.SlotRanges;
import io.cairn.server.rebalance.Plan.Move;
import io.cairn.server.rebalance.Plan.Node;
import io.cairn.testing.Seeded;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class PlanTest {
    private static final double THRESHOLD = 0.02;

    private static BitSet slots(int from, int behind) {
        BitSet slots = new BitSet();
        slots.set(from, behind);
        return slots;
    }

    private static long[] loads(long each) {
        long[] loads = new long[SlotRanges.SLOTS];
        Arrays.fill(loads, each);
        return loads;
    }

    /** The nodes as they are when some moves are done, each of slots that its source has. */
    private static List<Node> after(List<Node> nodes, List<Move> moves) {
        List<Node> next = new ArrayList<>();
        nodes.forEach(node -> next.add(new Node(node.id(), (BitSet) node.slots().clone(), node.isDrained())));
        for (Move move : moves) {
            BitSet from = node(next, move.from()).slots();
            BitSet missing = (BitSet) move.slots().clone();
            missing.andNot(from);
            assertTrue(missing.isEmpty() && !move.slots().isEmpty(), move.toString());
            from.andNot(move.slots());
            node(next, move.to()).slots().or(move.slots());
        }
        return next;
    }

    private static Node node(List<Node> nodes, String id) {
        return nodes.stream().filter(node -> node.id().equals(id)).findFirst().orElseThrow();
    }

    private static double load(Node node, long[] loads) {
        return node.slots().stream().mapToLong(slot -> loads[slot]).sum();
    }

    @Test
    void givesANewNodeItsShareInFewRanges() {
        List<Node> nodes = List.of(
                new Node("a", slots(0, 5461), false),
                new Node("b", slots(5461, 10922), false),
                new Node("c", slots(10922, 16384), false),
                new Node("new", new BitSet(), false));
        List<Move> moves = Plan.of(nodes, loads(100), THRESHOLD);
        BitSet got = node(after(nodes, moves), "new").slots();
        assertEquals(4096, got.cardinality(), 50);
        assertEquals(3, SlotRanges.text(got).split(" ").length);
        assertEquals(3, moves.size());
    }

    @Test
    void balancesAnEmptyClusterBySlotCount() {
        List<Node> nodes =
                List.of(new Node("a", slots(0, SlotRanges.SLOTS), false), new Node("b", new BitSet(), false));
        List<Node> even = after(nodes, Plan.of(nodes, loads(0), THRESHOLD));
        assertEquals(8192, even.get(1).slots().cardinality(), 20);
    }

    @Test
    void ignoresImbalanceBelowTheThreshold() {
        List<Node> nodes =
                List.of(new Node("a", slots(0, 8250), false), new Node("b", slots(8250, SlotRanges.SLOTS), false));
        assertEquals(List.of(), Plan.of(nodes, loads(7), THRESHOLD));
    }

    /** A slot is never cut in two. */
    @Test
    void leavesALargeSlotWhereItIs() {
        long[] loads = loads(1);
        loads[100] = 1_000_000;
        List<Node> nodes =
                List.of(new Node("a", slots(0, 8192), false), new Node("b", slots(8192, SlotRanges.SLOTS), false));
        List<Node> even = after(nodes, Plan.of(nodes, loads, THRESHOLD));
        assertTrue(even.get(0).slots().get(100));
        assertTrue(load(even.get(1), loads) > 16_000, "all others have gone");
        assertEquals(List.of(), Plan.of(even, loads, THRESHOLD));
    }

    /** That would cost time, and even out nothing. */
    @Test
    void movesNoEmptySlotsIfOthersHaveKeys() {
        long[] loads = loads(0);
        loads[0] = 1_000;
        List<Node> nodes =
                List.of(new Node("a", slots(0, 8192), false), new Node("b", slots(8192, SlotRanges.SLOTS), false));
        assertEquals(List.of(), Plan.of(nodes, loads, THRESHOLD));
    }

    private static long[] someLoads(Random random) {
        long[] loads = new long[SlotRanges.SLOTS];
        int kind = random.nextInt(3);
        for (int slot = 0; slot < loads.length; slot++) {
            loads[slot] = switch (kind) {
                case 0 -> 50 + random.nextInt(20);
                case 1 -> random.nextInt(100) == 0 ? random.nextInt(10_000) : 0;
                default -> (long) Math.exp(random.nextGaussian() * 3);
            };
        }
        return loads;
    }

    @Seeded(runs = 200)
    void balancesRandomLoads(long seed) {
        Random random = new Random(seed);
        long[] loads = someLoads(random);
        int count = 2 + random.nextInt(8);
        List<Node> nodes = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            nodes.add(new Node("node " + i, new BitSet(), i > 0 && random.nextInt(5) == 0));
        }
        int behind = 0;
        while (behind < SlotRanges.SLOTS) {
            int from = behind;
            behind = Math.min(SlotRanges.SLOTS, from + 1 + random.nextInt(3000));
            nodes.get(random.nextInt(count)).slots().set(from, behind);
        }
        List<Move> moves = Plan.of(nodes, loads, THRESHOLD);
        List<Node> even = after(nodes, moves);
        double share = Arrays.stream(loads).sum()
                / (double) nodes.stream().filter(node -> !node.isDrained()).count();
        long largest = Arrays.stream(loads).max().orElseThrow();
        for (Node node : even) {
            if (node.isDrained()) {
                assertTrue(node.slots().isEmpty(), node.id());
            } else {
                assertEquals(share, load(node, loads), share * (THRESHOLD + 0.02) + count * largest, node.id());
            }
        }
        assertEquals(List.of(), Plan.of(even, loads, THRESHOLD), "a second plan has nothing to do");

        List<Move> parts = Plan.parts(moves, loads, 5_000, 300);
        List<Node> interrupted = after(nodes, parts.subList(0, random.nextInt(parts.size() + 1)));
        List<Node> resumed = after(interrupted, Plan.of(interrupted, loads, THRESHOLD));
        assertEquals(List.of(), Plan.of(resumed, loads, THRESHOLD), "nor has one after an interruption");
    }
}
