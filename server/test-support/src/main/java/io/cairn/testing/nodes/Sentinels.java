package io.cairn.testing.nodes;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Running Sentinels that monitor one primary with two replicas.
 *
 * <p><i>Immutable.</i>
 */
public record Sentinels(NodeGroup nodes) {
    /** The name under which the primary is monitored. */
    public static final String NAME = "group";

    /** Shortens the periods of the Sentinels, which otherwise reconfigure an old primary after eight seconds. */
    public void shortenPeriods(int infoMillis) throws IOException {
        for (Node sentinel : nodes) {
            sentinel.text("SENTINEL", "DEBUG", "PUBLISH-PERIOD", 250, "INFO-PERIOD", infoMillis);
        }
    }

    /** Monitors a primary with the majority as the quorum, and waits until the Sentinels know all nodes. */
    public void monitor(Node primary, Object... settings) throws IOException {
        primary.awaitInfo("connected_slaves:2"); // Otherwise the replicas are discovered only with a later INFO.
        for (Node sentinel : nodes) {
            beginMonitoring(sentinel, primary);
        }
        set(settings);
        for (Node sentinel : nodes) {
            sentinel.awaitAll(completeView(), "SENTINEL", "MASTER", NAME);
        }
    }

    private void beginMonitoring(Node sentinel, Node primary) throws IOException {
        Node.Route route = primary.route();
        sentinel.text("SENTINEL", "MONITOR", NAME, route.host(), route.port(), nodes.size() / 2 + 1);
    }

    /**
     * Makes each Sentinel monitor the primary anew if it names another node in the same epoch, as an operator would.
     *
     * <p>Sentinels never resolve that themselves. It happens when a second failover returns to the first primary while
     * the leader of the first one still reconfigures replicas. That leader adopts the new epoch, sees no change of the
     * address, and then completes its own failover.
     */
    public void repairConflicts(Node primary, Object... settings) throws IOException {
        String port = Integer.toString(primary.route().port());
        Map<Node, String> views = new LinkedHashMap<>();
        nodes.forEach(sentinel -> views.put(sentinel, sentinel.ask("SENTINEL", "MASTER", NAME)));
        views.values().removeIf(view -> !view.contains(" config-epoch, ") || view.contains("failover_in_progress"));
        List<String> epochs = views.values().stream()
                .filter(view -> field(view, "port").equals(port))
                .map(view -> field(view, "config-epoch"))
                .toList();
        for (Map.Entry<Node, String> view : views.entrySet()) {
            if (!field(view.getValue(), "port").equals(port)
                    && epochs.contains(field(view.getValue(), "config-epoch"))) {
                view.getKey().text("SENTINEL", "REMOVE", NAME);
                beginMonitoring(view.getKey(), primary);
                set(settings);
            }
        }
    }

    private static String field(String view, String name) {
        int start = view.indexOf(" " + name + ", ") + name.length() + 3;
        return view.substring(start, view.indexOf(',', start));
    }

    private List<String> completeView() {
        return List.of("num-slaves, 2,", "num-other-sentinels, " + (nodes.size() - 1) + ",");
    }

    /** Runs SENTINEL SET with names and values. */
    public void set(Object... settings) throws IOException {
        for (Node sentinel : nodes) {
            sentinel.text(Stream.concat(Stream.of("SENTINEL", "SET", NAME), Stream.of(settings))
                    .toArray());
        }
    }

    /** Returns the port that the majority gives for the primary, or -1. */
    public int primaryPort() {
        List<String> ports = new ArrayList<>();
        for (Node sentinel : nodes) {
            String address = sentinel.ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", NAME);
            if (address.startsWith("[")) {
                String port = address.substring(address.indexOf(' ') + 1, address.length() - 1);
                ports.add(port);
                if (Collections.frequency(ports, port) > nodes.size() / 2) {
                    return Integer.parseInt(port);
                }
            }
        }
        return -1;
    }

    /** Returns whether every Sentinel knows all nodes, and regards the given one as a working primary. */
    public boolean agreeOn(Node primary) {
        return nodes.stream()
                .map(sentinel -> sentinel.ask("SENTINEL", "MASTER", NAME))
                .allMatch(view -> view.contains(" port, " + primary.route().port() + ",")
                        && view.contains(" flags, master,")
                        && completeView().stream().allMatch(view::contains));
    }
}
