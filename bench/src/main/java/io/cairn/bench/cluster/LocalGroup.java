package io.cairn.bench.cluster;

import io.cairn.bench.process.Endpoint;
import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.Poll;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.ServerProcess;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * Three nodes that elect their primary, as a standalone group or as the only shard of a cluster.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class LocalGroup {
    private static final Poll POLL = new Poll(180, 100);

    private final Product product;
    private final String mode;
    private final Map<ServerProcess, Endpoint> endpoints = new LinkedHashMap<>();

    /**
     * Prepares the nodes, each with a memory limit in MiB unless that is 0.
     *
     * @param mode {@code group} or {@code cluster}
     */
    public LocalGroup(Fleet fleet, Product product, String mode, long megabytes)
            throws IOException, InterruptedException {
        this.product = product;
        this.mode = mode;
        boolean isGroup = mode.equals("group");
        for (String name : List.of("a", "b", "c")) {
            int primaryPort = ServerProcess.freePort();
            Product member = product.named(name)
                    .with(
                            "--" + mode + "-enabled",
                            "yes",
                            "--cluster-port",
                            Integer.toString(ServerProcess.freePort()));
            ServerProcess node = fleet.add(
                    isGroup ? member.with("--primary-port", Integer.toString(primaryPort)) : member, megabytes);
            endpoints.put(node, new Endpoint("127.0.0.1", isGroup ? primaryPort : node.port()));
        }
    }

    /** Starts a standalone group of this checkout. */
    static LocalGroup start(Fleet fleet, String... directives) throws IOException, InterruptedException {
        Product product = Product.cairn("cairn").with("--memory-budget", "1gb").with(directives);
        LocalGroup group = new LocalGroup(fleet, product, "group", 0);
        group.create();
        return group;
    }

    /** Starts the nodes, and makes the first one the primary. */
    public void create() throws IOException, InterruptedException {
        List<String> create = new ArrayList<>(List.of(mode, "create"));
        for (ServerProcess node : nodes()) {
            node.start();
            create.add("127.0.0.1:" + node.port());
        }
        product.tool(create.toArray()).orThrow();
    }

    public List<ServerProcess> nodes() {
        return List.copyOf(endpoints.keySet());
    }

    public List<ServerProcess> others(ServerProcess node) {
        return nodes().stream().filter(other -> !other.equals(node)).toList();
    }

    /** Returns the address for clients. In a group it is the primary port, so a replica relays. */
    public Endpoint endpoint(ServerProcess node) {
        return Objects.requireNonNull(endpoints.get(node));
    }

    public static boolean isPrimary(ServerProcess node) {
        return "master".equals(node.info("replication", "role"));
    }

    /** Waits for a primary for which both replicas count. */
    public ServerProcess awaitPrimary() throws IOException, InterruptedException {
        return awaitPrimary("a primary with two replicas", node -> true);
    }

    /** Also waits until they have applied its writes. */
    ServerProcess awaitInSync() throws IOException, InterruptedException {
        return awaitPrimary("a primary with two replicas in sync", primary -> {
            long written = primary.offset();
            return others(primary).stream().allMatch(replica -> replica.applied() >= written);
        });
    }

    private ServerProcess awaitPrimary(String what, Predicate<ServerProcess> condition)
            throws IOException, InterruptedException {
        Predicate<ServerProcess> leads =
                node -> isPrimary(node) && node.number("replication", "counting_replicas") == 2 && condition.test(node);
        List<ServerProcess> found = new ArrayList<>();
        POLL.await(
                what,
                Poll.whenAnswered(
                        () -> found.addAll(nodes().stream().filter(leads).toList())));
        return found.get(0);
    }
}
