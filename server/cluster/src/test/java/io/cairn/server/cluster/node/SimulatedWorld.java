package io.cairn.server.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.bus.BusMessage;
import io.cairn.server.cluster.bus.MessageWriter;
import io.cairn.server.command.CommandException;
import io.cairn.testing.Trace;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The simulated clock and network. Connections delay messages, break, and go silent across a partition.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class SimulatedWorld {
    static final int TICK_MILLIS = 100;

    private record Event(long atMillis, long number, Runnable work) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            return atMillis != other.atMillis
                    ? Long.compare(atMillis, other.atMillis)
                    : Long.compare(number, other.number);
        }
    }

    final Random random;
    final List<SimulatedNode> nodes = new ArrayList<>();
    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private long nowMillis = 1_800_000_000_000L;
    private long numbers;
    private final Map<Long, String> winners = new HashMap<>();

    /** Nodes reach each other if they are on one side. */
    int[] sides = new int[0];

    /** The pairs of node numbers in which the first cannot reach the second, but not necessarily vice versa. */
    final Set<List<Integer>> blocked = new HashSet<>();

    /** The value of {@code min-replicas-to-ack}. Above 0, nodes replicate with {@link SimulatedReplication}. */
    int acks;

    /** If false, replicas stand and are promoted without regard to the other members. */
    boolean appliesElectionRule = true;

    final CommittedHistory history = new CommittedHistory();

    /** Receives the events. It may be set after the cluster has been created, on which all later events depend. */
    Trace trace = Trace.NONE;

    SimulatedWorld(Random random) {
        this.random = random;
    }

    /** Checks that no other node has won an election in the epoch. */
    void elected(SimulatedNode node, long epoch) {
        assertEquals(node.id(), winners.computeIfAbsent(epoch, each -> node.id()), "the winner of epoch " + epoch);
    }

    long nowMillis() {
        return nowMillis;
    }

    void after(long millis, Runnable work) {
        events.add(new Event(nowMillis + millis, numbers++, work));
    }

    /** Lets time pass; {@code watch} looks after each tick. */
    void run(long millis, Runnable watch) {
        long until = nowMillis + millis;
        boolean hasWatched = false;
        while (!events.isEmpty() && events.element().atMillis <= until) {
            Event event = events.remove();
            boolean isLater = event.atMillis / TICK_MILLIS > nowMillis / TICK_MILLIS;
            nowMillis = event.atMillis;
            if (isLater) {
                hasWatched = true;
                watch.run();
            }
            trace.record(nowMillis, () -> "timer " + event.number);
            event.work.run();
        }
        nowMillis = until;
        if (!hasWatched && millis >= TICK_MILLIS) { // all timers preceded the end of the tick
            watch.run();
        }
    }

    /** How many writes were tried; each has a number of its own. */
    long writes;

    /** One of the nodes. */
    SimulatedNode any() {
        return nodes.get(random.nextInt(nodes.size()));
    }

    /** Returns the node at an address, or null. */
    @Nullable
    SimulatedNode at(String ip) {
        for (SimulatedNode node : nodes) {
            if (node.ip().equals(ip)) {
                return node;
            }
        }
        return null;
    }

    boolean reach(SimulatedNode one, SimulatedNode other) {
        return sides[one.number] == sides[other.number]
                && (blocked.isEmpty() || !blocked.contains(List.of(one.number, other.number)));
    }

    void heal() {
        sides = new int[nodes.size() + 1]; // with room for a clone
        blocked.clear();
    }

    /** Makes the nodes, and a cluster of them. */
    void create(int primaries, int all) {
        create(primaries, primaries, all);
    }

    /** Creates a cluster in which only the first {@code owners} primaries have slots. */
    void create(int owners, int primaries, int all) {
        sides = new int[all];
        for (int i = 0; i < all; i++) {
            nodes.add(new SimulatedNode(this, i));
        }
        for (int i = 0; i < all; i++) {
            SimulatedNode node = nodes.get(i);
            int epoch = i + 1;
            run(1, () -> {}); // it reads its data, of which there is none
            run(node, operator -> operator.setConfigEpoch(epoch));
            if (i < owners) {
                BitSet slots = new BitSet();
                slots.set(i * Topology.SLOTS / owners, (i + 1) * Topology.SLOTS / owners);
                run(node, operator -> operator.addSlots(slots));
            }
            SimulatedNode first = nodes.get(0);
            if (i > 0) {
                run(node, operator -> operator.meet(first.ip(), first.port(), first.port() + 10_000));
            }
        }
        run(5_000, () -> {});
        for (int i = primaries; i < all; i++) {
            String primary = nodes.get(i % primaries).id();
            assertNull(run(nodes.get(i), operator -> operator.replicate(primary)));
        }
        run(10_000, () -> {});
        requireWell();
    }

    /** Returns why it was refused, if it was. */
    static @Nullable String run(SimulatedNode node, Consumer<Operator> operation) {
        if (node.isLoading()) {
            return "LOADING";
        }
        try {
            node.machine().run(operation);
            return null;
        } catch (CommandException e) {
            return e.reply();
        }
    }

    /** Peace returns: every node works, and reaches all others. */
    void restore() {
        heal();
        for (SimulatedNode node : nodes) {
            node.stop(0);
            node.disk(SimulatedNode.Disk.GOOD);
            node.slowMillis = 5;
            node.syncMillis = 0;
            node.refusesReplicas = false;
            node.isDeaf = false;
            node.waitsDeliberately = false;
            if (!node.isUp()) {
                node.start();
            }
        }
    }

    /** Everybody agrees on the owner of each slot, and it alone takes writes. */
    void requireWell() {
        SimulatedNode first = nodes.get(0);
        for (SimulatedNode node : nodes) {
            assertEquals(Topology.State.OK, node.topology().state(), () -> "state of node " + node.number);
            assertEquals(nodes.size(), node.topology().nodes().size(), "every node is known");
        }
        for (int slot = 0; slot < Topology.SLOTS; slot++) {
            int number = slot;
            ClusterNode owner = first.topology().owner(slot);
            assertTrue(owner != null, () -> "slot " + number + " has an owner");
            for (SimulatedNode node : nodes) {
                ClusterNode other = node.topology().owner(slot);
                assertEquals(
                        owner.id(),
                        other == null ? null : other.id(),
                        () -> "owner of slot " + number + " as node " + node.number + " sees it");
            }
        }
        for (int slot = 0; slot < Topology.SLOTS; slot += 101) {
            int number = slot;
            long value = writes++;
            long takers =
                    nodes.stream().filter(node -> node.write(number, value)).count();
            boolean isMoving =
                    nodes.stream().anyMatch(node -> node.topology().migrating().containsKey(number));
            assertEquals(isMoving ? 0 : 1, takers, () -> "nodes that take writes to slot " + number);
        }
    }

    /** A connection between two nodes; each end has a link of its own. */
    final class Connection {
        private final SimulatedNode[] ends;
        private final long[] lives;
        private final Link[] links = new Link[2];
        private final long[] arrivesMillis = new long[2];
        private boolean isBroken;
        private boolean isClosed;

        Connection(SimulatedNode from, Link link, SimulatedNode to) {
            ends = new SimulatedNode[] {from, to};
            lives = new long[] {from.life(), to.life()};
            links[0] = link;
            after(random.nextInt(5), this::open);
        }

        private void open() {
            if (!isAlive(0) || !reach(ends[0], ends[1])) {
                return; // nobody is told: the packets are lost
            }
            if (ends[0].isStopped()) {
                after(TICK_MILLIS, this::open); // it does not know yet
                return;
            }
            if (!isAlive(1)) {
                ends[0].machine().closed(links[0]);
                return;
            }
            links[1] = ends[1].machine().accepted(wire(1));
            ends[0].machine().opened(links[0], wire(0));
        }

        private boolean isAlive(int end) {
            return ends[end].isUp() && ends[end].life() == lives[end];
        }

        private Wire wire(int end) {
            return new Wire() {
                @Override
                public void send(BusMessage message) {
                    ends[end].sends(message);
                    Connection.this.send(1 - end, ends[end].onWire(message));
                }

                @Override
                public void close() {
                    Connection.this.close();
                }

                @Override
                public String remoteIp() {
                    return ends[1 - end].ip();
                }

                @Override
                public String localIp() {
                    return ends[end].ip();
                }

                @Override
                public long waitingBytes() {
                    return 0;
                }
            };
        }

        private void send(int to, BusMessage message) {
            trace.record(
                    nowMillis,
                    () -> "send " + message.type() + " " + ends[1 - to].number + " to " + ends[to].number + " "
                            + Trace.summary(MessageWriter.write(message)));
            if (!reach(ends[0], ends[1])) {
                trace.record(nowMillis, () -> "lost in a partition");
                isBroken = true;
            }
            if (isBroken || isClosed) {
                if (reach(ends[0], ends[1])) {
                    close();
                }
                return;
            }
            arrivesMillis[to] =
                    Math.max(arrivesMillis[to], nowMillis + random.nextInt(random.nextInt(50) == 0 ? 300 : 5));
            long at = arrivesMillis[to];
            after(at - nowMillis, () -> arrive(to, message));
        }

        private void arrive(int to, BusMessage message) {
            if (isBroken || isClosed || !reach(ends[0], ends[1])) {
                isBroken = true;
            } else if (!isAlive(to)) {
                close();
            } else if (ends[to].isStopped()) {
                after(TICK_MILLIS, () -> arrive(to, message));
            } else if (!ends[to].isDeaf) {
                ends[to].machine().received(links[to], message);
            }
        }

        void close() {
            if (isClosed) {
                return;
            }
            isClosed = true;
            if (reach(ends[0], ends[1])) {
                after(1, () -> ended(0));
                after(1, () -> ended(1));
            }
        }

        private void ended(int end) {
            if (isAlive(end) && links[end] != null) {
                ends[end].machine().closed(links[end]);
            }
        }
    }
}
