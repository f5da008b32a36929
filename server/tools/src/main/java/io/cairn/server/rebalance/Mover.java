package io.cairn.server.rebalance;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.server.rebalance.Plan.Move;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.ListedNode;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerSession;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs slot migrations one at a time. The nodes do the work, so the migration in progress completes even if this
 * process exits.
 *
 * <p><i>Confined to the calling thread</i>, except for {@link #now}.
 */
final class Mover {
    private static final long POLL_MILLIS = 100;
    private static final long RETRY_MILLIS = 1_000;
    private static final int ATTEMPTS = 5; // A topology change may not have reached all nodes yet.

    private final Cluster cluster;
    private final Console console;
    private volatile String now = "";

    Mover(Cluster cluster, Console console) {
        this.cluster = cluster;
        this.console = console;
    }

    /** Describes the migration in progress, for display. Callable from any thread. */
    String now() {
        return now;
    }

    /**
     * Checks that all nodes in a plan support atomic slot migration.
     *
     * @throws IOException if one does not; the message suggests an alternative
     */
    void check(List<Move> moves) throws IOException {
        Set<String> nodes = moves.stream().map(Move::from).collect(Collectors.toSet());
        moves.forEach(move -> nodes.add(move.to()));
        for (String id : nodes) {
            ServerSession connection = cluster.connection(id);
            connection.send("CLUSTER", "HELP");
            boolean isKnown = connection.receiveAll().stream()
                    .anyMatch(
                            line -> line instanceof byte[] text && new String(text, UTF_8).startsWith("MIGRATESLOTS"));
            if (!isKnown) {
                String address = cluster.primary(id).address();
                throw new IOException(address
                        + " does not support atomic slot migration, as Cairn and Valkey 9 do."
                        + " Use redis-cli --cluster rebalance "
                        + address + " --cluster-use-empty-masters; to drain a node, with --cluster-weight ID=0");
            }
        }
    }

    /** Waits for migrations that were started by others. */
    void awaitOthers() throws IOException, InterruptedException {
        for (ListedNode each : cluster.primaries()) {
            boolean isTold = false;
            for (MigrationStatus open = open(each); open != null; open = open(each)) {
                if (!isTold) {
                    console.say("slots " + open.slots() + " are already migrating from " + each.address()
                            + ": waiting for that to finish");
                    isTold = true;
                }
                Thread.sleep(POLL_MILLIS);
            }
        }
    }

    private @Nullable MigrationStatus open(ListedNode node) throws IOException {
        try {
            return MigrationStatus.of(cluster.connection(node.id())).stream()
                    .filter(each -> each.isExport() && !each.isOver())
                    .findFirst()
                    .orElse(null);
        } catch (RefusedException e) {
            return null; // The node does not support atomic slot migration.
        }
    }

    /** Cancels all migrations in progress. Returns the number of nodes that had any. */
    int cancel() throws IOException {
        int cancelled = 0;
        for (ListedNode each : cluster.primaries()) {
            if (open(each) != null) {
                cluster.connection(each.id()).call("CLUSTER", "CANCELSLOTMIGRATIONS");
                cancelled++;
            }
        }
        return cancelled;
    }

    /**
     * Migrates slots, and returns when the source reports success.
     *
     * @param said receives the errors that are retried
     * @throws IOException if the migration fails, with the reason
     */
    void run(Move move, Consumer<String> said) throws IOException, InterruptedException {
        for (int attempt = 1; ; attempt++) {
            String reason = attempt(move);
            if (reason.isEmpty()) {
                return;
            }
            String what = cluster.primary(move.from()).address() + " could not migrate slots to "
                    + cluster.primary(move.to()).address() + ": " + reason;
            if (attempt == ATTEMPTS) {
                throw new IOException(what + "; the slots were not moved");
            }
            said.accept(what + "; trying again");
            Thread.sleep(RETRY_MILLIS);
        }
    }

    /**
     * Returns whether the source no longer owns any of the slots. Needed because it may keep no finished migrations.
     */
    private static boolean hasLeft(ServerSession source, Move move) throws IOException {
        return ListedNode.primaries(source.call("CLUSTER", "NODES"), "").stream()
                .noneMatch(each -> each.isMyself() && each.slots().intersects(move.slots()));
    }

    /** Tries the migration once. Returns the failure reason, or an empty string on success. */
    private String attempt(Move move) throws IOException, InterruptedException {
        ServerSession source = cluster.connection(move.from());
        Set<String> before =
                MigrationStatus.of(source).stream().map(MigrationStatus::name).collect(Collectors.toSet());
        List<String> command = new ArrayList<>(List.of("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE"));
        for (int first = move.slots().nextSetBit(0); first >= 0; ) {
            int end = move.slots().nextClearBit(first);
            command.addAll(List.of(Integer.toString(first), Integer.toString(end - 1)));
            first = move.slots().nextSetBit(end);
        }
        command.addAll(List.of("NODE", move.to()));
        try {
            source.call(command.toArray(String[]::new));
        } catch (RefusedException e) {
            return e.error();
        }
        while (true) {
            MigrationStatus own = MigrationStatus.of(source).stream()
                    .filter(each -> each.isExport() && each.target().equals(move.to()) && !before.contains(each.name()))
                    .findFirst()
                    .orElse(null);
            if (own == null) {
                return hasLeft(source, move) ? "" : "the source no longer reports the migration";
            }
            now = String.format(
                    Locale.ROOT,
                    "%s -> %s %s",
                    cluster.primary(move.from()).address(),
                    cluster.primary(move.to()).address(),
                    own.state());
            if (own.isOver()) {
                return own.hasSucceeded() ? "" : own.state() + (own.message().isEmpty() ? "" : ", " + own.message());
            }
            Thread.sleep(POLL_MILLIS);
        }
    }
}
