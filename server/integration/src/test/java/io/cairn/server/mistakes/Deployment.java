package io.cairn.server.mistakes;

import io.cairn.server.mistakes.Machine.Archiving;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** The machines that are meant to hold one body of data. Consecutive machines form a shard. */
record Deployment(Topology topology, int shards, List<Machine> machines) {
    private static final int SLOTS = 16_384;

    /** Starts a deployment of the full size, and waits until its replicas are in sync. */
    static Deployment create(Testbed testbed, Topology topology, Random random) throws IOException {
        // An archive is a further copy and reports problems of its own, so it can hide a fault.
        Archiving usual = Archiving.values()[random.nextInt(3)];
        List<Machine> machines = new ArrayList<>();
        for (int i = 0; i < topology.shards * topology.nodesPerShard; i++) {
            Archiving other = Archiving.values()[random.nextInt(3)];
            machines.add(add(testbed, topology, "node" + i, random.nextInt(4) == 0 ? other : usual));
        }
        Deployment deployment = new Deployment(topology, topology.shards, machines);
        if (topology == Topology.PAIR) {
            Node primary = machines.get(0).node.start();
            Node replica = machines.get(1).node;
            if (random.nextBoolean()) {
                replica.with("--replicaof", "127.0.0.1", "" + primary.port()).start();
            } else {
                replica.start().follow(primary);
            }
        } else {
            deployment.nodes().start();
            deployment.join(Await.PATIENCE_MILLIS / 1000).exited(0);
        }
        deployment.nodes().awaitInSync(machines.size() - topology.shards);
        return deployment;
    }

    /** Starts an unrelated deployment of the smallest size. In a cluster, its epoch decides which slots it wins in a merger. */
    static Deployment createNeighbour(Testbed testbed, Topology topology, Random random) throws IOException {
        List<Machine> machines = new ArrayList<>(List.of(add(testbed, topology, "neighbour", Archiving.DIRECTORY)));
        Deployment deployment = new Deployment(topology, 1, machines);
        Node node = machines.get(0).node.start();
        if (topology == Topology.GROUP) {
            machines.add(add(testbed, topology, "neighbour-replica", Archiving.NONE));
            deployment.nodes().start();
            deployment.join(Await.PATIENCE_MILLIS / 1000).exited(0);
        } else if (topology == Topology.CLUSTER) {
            node.text("CLUSTER", "SET-CONFIG-EPOCH", random.nextInt(2 * topology.shards));
            node.text("CLUSTER", "ADDSLOTSRANGE", 0, SLOTS - 1);
            node.awaitReply("cluster_state:ok", "CLUSTER", "INFO");
        }
        return deployment;
    }

    private static Machine add(Testbed testbed, Topology topology, String name, Archiving archiving)
            throws IOException {
        return new Machine(name, testbed.add(Program.IN_PROCESS, topology.directives()), archiving);
    }

    private NodeGroup nodes() {
        return new NodeGroup(machines.stream().map(machine -> machine.node).toList());
    }

    /** Runs {@code cairn group create} or {@code cairn cluster create}, which also add the nodes that are new. */
    CommandRun join(int timeoutSeconds) {
        Stream<Object> command = topology == Topology.GROUP
                ? Stream.of("group", "create", "--timeout", timeoutSeconds)
                : Stream.of("cluster", "create", "--timeout", timeoutSeconds, "--shards", shards);
        return CommandRun.of(
                Stream.concat(command, nodes().stream().map(Node::address)).toArray());
    }

    /** Returns the machines that were set up as one shard with the given one, including it. */
    List<Machine> shardOf(Machine machine) {
        int size = machines.size() / shards;
        int first = machines.indexOf(machine) / size * size;
        return machines.subList(first, first + size);
    }

    /** Returns whether {@code cairn status} finds no problem on any node. */
    boolean isStatusOk() {
        return machines.stream().allMatch(Machine::isStatusOk);
    }
}
