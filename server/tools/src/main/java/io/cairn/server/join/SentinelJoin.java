package io.cairn.server.join;

import io.cairn.server.join.Rounds.Pending;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.LoginOptions;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * One round of giving a node the role that the Sentinels report, and of telling new Sentinels what to monitor.
 *
 * <p>Nothing is changed during a failover, or without an answer from a majority of the Sentinels. The safety of the
 * data does not depend on these rules but on {@code min-replicas-to-ack}, which is therefore required: a promoted node
 * first fetches the writes that it lacks, and no replica follows a primary that lacks confirmed writes.
 */
final class SentinelJoin {
    private static final long MIN_FAILOVER_TIMEOUT_MILLIS = 10_000;

    /** The nodes and the Sentinels that should monitor them under a name. */
    record Group(String name, List<Address> nodes, List<Address> sentinels, int downAfterMillis) {}

    private record Node(Address address, InfoFields info) {
        boolean follows(Address primary) {
            return info.follows(primary.host(), primary.port());
        }
    }

    /** @param fields the reply to SENTINEL MASTER, or none if the Sentinel does not monitor the group */
    private record Sentinel(Address address, InfoFields fields) {
        boolean monitors() {
            return fields.has("ip");
        }

        Address primary() {
            return new Address(fields.text("ip"), (int) fields.number("port"));
        }

        long epoch() {
            return fields.number("config-epoch");
        }
    }

    private final Group group;
    private final LoginOptions login;
    private final Set<Address> authenticated;
    private final Consumer<String> changes;
    private final Survey<Node> nodes;
    private final Survey<Sentinel> sentinels;

    /**
     * Surveys the nodes and then the Sentinels, which therefore know of any promotion that the nodes have reported.
     *
     * @param authenticated the Sentinels that this process has given its password. It does so once, because another
     *     process may have given them one that is being replaced
     * @param changes receives a description of each change
     */
    SentinelJoin(Group group, LoginOptions login, Set<Address> authenticated, Consumer<String> changes)
            throws IOException {
        this.authenticated = authenticated;
        this.group = group;
        this.login = login;
        this.changes = changes;
        nodes = new Survey<>(group.nodes(), node -> new Node(node, node.loadedInfo(login)));
        sentinels = new Survey<>(group.sentinels(), sentinel -> ask(sentinel, group.name(), login));
    }

    private static Sentinel ask(Address sentinel, String name, LoginOptions login) throws IOException {
        try {
            return new Sentinel(sentinel, new InfoFields(sentinel.pairs(login, "SENTINEL", "MASTER", name)));
        } catch (RefusedException e) {
            if (!e.error().contains("No such master")) {
                throw new ToolException(sentinel + " replied " + e.error(), "check that it is a Sentinel", e);
            }
            return new Sentinel(sentinel, new InfoFields(Map.of()));
        }
    }

    /** Moves a node towards its role, and returns if it is the primary or a replica that is in sync. */
    void join(Address self) throws IOException {
        Node node = nodes.of(self);
        String acks = "min-replicas-to-ack";
        if (self.pairs(login, "CONFIG", "GET", acks).getOrDefault(acks, "0").equals("0")) {
            throw new ToolException(
                    self + " has no " + acks + ", so a change of its role could lose data", "set it on all nodes");
        }
        if (sentinels.answers().size() < majority(group.sentinels())) {
            throw new Pending("a majority of the Sentinels to answer");
        }
        if (sentinels.answers().stream()
                        .anyMatch(one -> one.fields().text("flags").contains("failover_in_progress"))
                || nodes.answers().stream()
                        .anyMatch(
                                one -> one.info().text("master_failover_state").matches("waiting.*|failover.*"))) {
            throw new Pending("a failover to complete");
        }
        Address primary = primary();
        for (Sentinel sentinel : sentinels.answers()) {
            configure(sentinel, primary);
        }
        assignRole(node, primary);
    }

    /** The primary of the latest failover. Among equal epochs the first Sentinel decides, so that all nodes agree. */
    private Address primary() throws IOException {
        Sentinel latest = sentinels.answers().stream()
                .filter(Sentinel::monitors)
                .max(Comparator.comparingLong(Sentinel::epoch))
                .orElse(null);
        if (latest == null) {
            return mostAdvanced();
        }
        if (!group.nodes().contains(latest.primary())) {
            throw new ToolException(
                    latest.address() + " reports the primary " + latest.primary() + ", which is not in the layout",
                    "check --name, and that the nodes and the Sentinels announce the names of the layout");
        }
        return latest.primary();
    }

    /** Chooses the primary for Sentinels that are all new: the working one, or else the node with the newest data. */
    private Address mostAdvanced() throws IOException {
        List<Node> answers = nodes.answers();
        if (answers.size() < majority(group.nodes())
                || answers.stream().allMatch(node -> node.info().offset() == 0)) {
            nodes.all(); // An absent node may have the data.
        }
        return answers.stream()
                .max(Comparator.comparing(
                                (Node node) -> node.info().text("quorum_state").equals("ok"))
                        .thenComparingLong(node -> node.info().epoch())
                        .thenComparingLong(node -> node.info().offset()))
                .orElseThrow()
                .address();
    }

    private void configure(Sentinel sentinel, Address primary) throws IOException {
        String quorum = Integer.toString(majority(group.sentinels()));
        if (!sentinel.monitors()) {
            change(sentinel, "MONITOR", primary.host(), Integer.toString(primary.port()), quorum);
            changes.accept(sentinel.address() + " now monitors " + primary);
        } else if (!sentinel.primary().equals(primary)
                && sentinels.answers().stream().allMatch(other -> other.epoch() == 0)) {
            // Two nodes have chosen differently. Sentinels resolve a disagreement only by epoch.
            change(sentinel, "REMOVE");
            throw new Pending("the Sentinels to agree on the primary");
        }
        // A new primary waits for its replicas, so Sentinel must reconfigure all of them at once.
        Map<String, String> settings = Map.of(
                "parallel-syncs", Integer.toString(group.nodes().size()),
                "quorum", quorum,
                "down-after-milliseconds", Integer.toString(group.downAfterMillis()),
                "failover-timeout", Long.toString(Math.max(MIN_FAILOVER_TIMEOUT_MILLIS, 3L * group.downAfterMillis())));
        if (!authenticated.contains(sentinel.address())
                || !sentinel.fields().values().entrySet().containsAll(settings.entrySet())) {
            List<String> arguments = new ArrayList<>();
            List<String> credentials = login.credentials();
            if (credentials.size() == 2) {
                arguments.addAll(List.of("auth-user", credentials.get(0)));
            }
            if (!credentials.isEmpty()) {
                arguments.addAll(List.of("auth-pass", credentials.get(credentials.size() - 1)));
            }
            settings.forEach((name, value) -> arguments.addAll(List.of(name, value)));
            change(sentinel, "SET", arguments.toArray(String[]::new));
            authenticated.add(sentinel.address());
        }
    }

    private void assignRole(Node node, Address primary) throws IOException {
        Address self = node.address();
        if (self.equals(primary)) {
            if (node.info().isLinkUp()) {
                throw new Pending("the Sentinels to notice that " + self + " is a replica");
            }
            if (!node.info().isPrimary()) {
                self.call(login, "REPLICAOF", "NO", "ONE");
                changes.accept(self + " is now the primary");
            }
            return;
        }
        if (!node.follows(primary)) {
            boolean hasRole = node.info().isPrimary() || group.nodes().stream().anyMatch(node::follows);
            if (hasRole && !nodes.of(primary).info().isPrimary()) {
                throw new Pending(primary + " to become the primary");
            }
            self.call(login, "REPLICAOF", primary.host(), Integer.toString(primary.port()));
            changes.accept(self + " is now a replica of " + primary);
        }
        if (!node.follows(primary) || !node.info().isLinkUp()) {
            throw new Pending(self + " to catch up with " + primary + "; its server log has the details");
        }
    }

    /** Runs a subcommand of SENTINEL. It fails if another node was faster, or a name does not resolve yet. */
    private void change(Sentinel sentinel, String subcommand, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of("SENTINEL", subcommand, group.name()));
        command.addAll(List.of(arguments));
        try {
            sentinel.address().call(login, command.toArray(String[]::new));
        } catch (RefusedException e) {
            if (!e.error().startsWith("ERR")) {
                throw e;
            }
            throw new Pending(sentinel.address() + " to accept SENTINEL " + subcommand + ": " + e.error());
        }
    }

    private static int majority(List<Address> voters) {
        return voters.size() / 2 + 1;
    }
}
