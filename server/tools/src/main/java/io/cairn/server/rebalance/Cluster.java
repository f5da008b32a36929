package io.cairn.server.rebalance;

import io.cairn.engine.entry.SlotRanges;
import io.cairn.server.tool.ListedNode;
import io.cairn.server.tool.ServerAddress;
import io.cairn.server.tool.ServerSession;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The primaries of a cluster, each with the slots that it reports for itself and a connection to it.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Cluster implements Closeable {
    private static final int TIMEOUT_MILLIS = 30_000;
    private static final int ATTEMPTS = 20;
    private static final long RETRY_MILLIS = 200;

    /** Signals that the nodes disagree, which is normal for a short time after a migration. */
    private static final class UnsettledException extends IOException {
        private static final long serialVersionUID = 1;

        UnsettledException(String message) {
            super(message);
        }
    }

    private final Map<String, ListedNode> primaries = new LinkedHashMap<>();
    private final Map<String, ServerSession> connections = new LinkedHashMap<>();

    private Cluster() {}

    /**
     * Queries all primaries.
     *
     * @throws IOException if one is unreachable, or a slot does not have exactly one owner; the message says what to do
     */
    static Cluster of(ServerAddress server) throws IOException, InterruptedException {
        for (int left = ATTEMPTS; ; left--) {
            try {
                return ask(server);
            } catch (UnsettledException e) {
                if (left == 0) {
                    throw e;
                }
                Thread.sleep(RETRY_MILLIS);
            }
        }
    }

    private static Cluster ask(ServerAddress server) throws IOException {
        Cluster cluster = new Cluster();
        try {
            List<ListedNode> known;
            try (ServerSession first = server.connect()) {
                first.timeout(TIMEOUT_MILLIS);
                known = ListedNode.primaries(first.call("CLUSTER", "NODES"), server.host());
            }
            for (ListedNode each : known) {
                cluster.add(each, server);
            }
            cluster.check();
            return cluster;
        } catch (IOException | RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    private void add(ListedNode known, ServerAddress server) throws IOException {
        if (known.isFailed()) {
            if (known.slots().isEmpty()) {
                return;
            }
            throw new IOException(known.address() + " owns slots and has failed: start it, or fail over to a replica");
        }
        ServerSession connection = server.connect(known.host(), known.port());
        connections.put(known.id(), connection);
        connection.timeout(TIMEOUT_MILLIS);
        List<ListedNode> own = ListedNode.primaries(connection.call("CLUSTER", "NODES"), known.host());
        ListedNode itself = own.stream()
                .filter(each -> each.isMyself() && each.id().equals(known.id()))
                .findFirst()
                .orElseThrow(() -> new UnsettledException(known.address() + " is no longer a primary: try again"));
        primaries.put(known.id(), itself);
    }

    private void check() throws IOException {
        BitSet all = new BitSet(SlotRanges.SLOTS);
        for (ListedNode each : primaries.values()) {
            if (each.openSlot() != null) {
                throw new IOException(
                        "slot " + each.openSlot() + " is being migrated with SETSLOT, according to " + each.address()
                                + ": wait for redis-cli --cluster reshard, or run redis-cli --cluster fix "
                                + each.address());
            }
            if (all.intersects(each.slots())) {
                throw new UnsettledException("nodes disagree about slot ownership: try again in a moment");
            }
            all.or(each.slots());
        }
        if (all.cardinality() < SlotRanges.SLOTS) {
            throw new UnsettledException("no node owns slot " + all.nextClearBit(0) + ": run redis-cli --cluster fix "
                    + primaries.values().iterator().next().address());
        }
    }

    List<ListedNode> primaries() {
        return List.copyOf(primaries.values());
    }

    ListedNode primary(String id) {
        return Objects.requireNonNull(primaries.get(id));
    }

    ServerSession connection(String id) {
        return Objects.requireNonNull(connections.get(id));
    }

    /** Finds a primary by its node ID, a prefix of the ID, or its address. */
    ListedNode named(String name) {
        List<ListedNode> found = primaries.values().stream()
                .filter(each -> (!name.isEmpty() && each.id().startsWith(name))
                        || each.address().equals(name))
                .toList();
        if (found.size() != 1) {
            throw new IllegalArgumentException((found.isEmpty() ? "no primary is " : "several primaries are ")
                    + "called " + name + "; there are "
                    + String.join(
                            ", ",
                            primaries.values().stream()
                                    .map(each -> each.address() + " (" + each.id() + ")")
                                    .toList()));
        }
        return found.get(0);
    }

    @Override
    public void close() throws IOException {
        for (ServerSession each : new ArrayList<>(connections.values())) {
            each.close();
        }
    }
}
