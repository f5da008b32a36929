package io.cairn.testing.nodes;

import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A list of nodes, with the operations that concern all of them.
 *
 * <p><i>Immutable.</i>
 */
public final class NodeGroup extends AbstractList<Node> {
    /** A check of a group opens many connections, so it is repeated less often than other conditions. */
    private static final long POLL_MILLIS = 30;

    private final List<Node> nodes;

    /** A condition on one node. */
    public interface Check {
        boolean holds(Node node) throws IOException;
    }

    public NodeGroup(List<Node> nodes) {
        this.nodes = List.copyOf(nodes);
    }

    public static NodeGroup of(Node... nodes) {
        return new NodeGroup(List.of(nodes));
    }

    @Override
    public Node get(int index) {
        return nodes.get(index);
    }

    @Override
    public int size() {
        return nodes.size();
    }

    public NodeGroup without(Node node) {
        return new NodeGroup(stream().filter(other -> other != node).toList());
    }

    public NodeGroup plus(List<Node> others) {
        return new NodeGroup(Stream.concat(stream(), others.stream()).toList());
    }

    public List<Integer> ports() {
        return stream().map(Node::port).toList();
    }

    /** Starts the nodes that are down, processes in parallel, and waits until all have loaded their data. */
    public NodeGroup start() throws IOException {
        revive();
        for (Node node : nodes) {
            node.awaitReady();
        }
        return this;
    }

    /** Resumes or starts every node that is not running, without waiting for it. */
    public void revive() throws IOException {
        for (Node node : nodes) {
            node.revive();
        }
    }

    /** Changes a directive on the running nodes, and for the later starts of all. */
    public void configure(String name, Object value) throws IOException {
        for (Node node : nodes) {
            node.with("--" + name, value.toString());
            if (node.isRunning()) {
                node.awaitReply("OK", "CONFIG", "SET", name, value);
            }
        }
    }

    /** Waits until one of the nodes passes a check, and returns it. */
    public Node awaitOne(String what, Check check) throws IOException {
        List<Node> found = new ArrayList<>();
        Await.await(what, () -> {
            for (Node node : nodes) {
                if (check.holds(node)) {
                    return found.add(node);
                }
            }
            Thread.sleep(POLL_MILLIS);
            return false;
        });
        return found.get(0);
    }

    /** Waits until the given number of nodes follow a primary of this group, and have reached its offset. */
    public void awaitInSync(int replicas) throws IOException {
        Await.await(replicas + " replicas are in sync", () -> {
            // The primaries are asked first, so that the replicas can reach their offsets while clients write.
            Map<String, Long> offsets = new HashMap<>();
            for (Node node : nodes) {
                String info = node.ask("INFO", "replication");
                if (info.contains("role:master")) {
                    offsets.put("" + node.route().port(), Long.valueOf(Await.field(info, "master_repl_offset")));
                }
            }
            return stream()
                            .map(node -> node.ask("INFO", "replication"))
                            .filter(info -> info.contains("master_link_status:up"))
                            .filter(info -> Long.parseLong(Await.field(info, "slave_repl_offset"))
                                    >= offsets.getOrDefault(Await.field(info, "master_port"), Long.MAX_VALUE))
                            .count()
                    == replicas;
        });
    }

    /** Returns the number of lines in the logs of all processes that contain a text. */
    public long countInLogs(String text) throws IOException {
        long count = 0;
        for (Node node : nodes) {
            count += node.log().lines().filter(line -> line.contains(text)).count();
        }
        return count;
    }

    /** Returns the number of full resyncs of the Cairn processes since their first start. */
    public long fullResyncs() throws IOException {
        return countInLogs(" full resynchronization primary=");
    }
}
