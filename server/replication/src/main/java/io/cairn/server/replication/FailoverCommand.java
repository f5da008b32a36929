package io.cairn.server.replication;

import io.cairn.engine.Engine;
import io.cairn.replication.Failover;
import io.cairn.replication.Replication;
import io.cairn.replication.primary.ReplicaFeed;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * FAILOVER: a coordinated role switch between this primary and one of its replicas.
 *
 * <p><i>Thread-safe.</i>
 */
final class FailoverCommand {
    private final Engine engine;
    private final Failover failover;
    private final Replication replication;
    private final boolean isInCluster;
    private final BooleanSupplier isInGroup;

    /**
     * @param isInCluster whether cluster mode is enabled, in which CLUSTER FAILOVER is used instead
     */
    FailoverCommand(
            Engine engine, Failover failover, Replication replication, boolean isInCluster, BooleanSupplier isInGroup) {
        this.isInGroup = isInGroup;
        this.isInCluster = isInCluster;
        this.engine = engine;
        this.failover = failover;
        this.replication = replication;
    }

    List<Command> commands() {
        return List.of(Command.of("failover", -1, this::run)
                .flags(Flag.ADMIN, Flag.NOSCRIPT, Flag.STALE, Flag.EXCLUSIVE, Flag.PREEMPTS)
                .group("server")
                .build());
    }

    private Reply run(Call call) {
        if (isInCluster) {
            throw new CommandException("ERR FAILOVER not allowed in cluster mode.");
        }
        if (isInGroup.getAsBoolean()) {
            throw new CommandException("ERR FAILOVER not allowed in a standalone group: use GROUP FAILOVER.");
        }
        if (call.count() == 2 && call.is(1, "abort")) {
            if (!failover.abort("aborted by a client")) {
                throw new CommandException("ERR No failover in progress.");
            }
            return Reply.OK;
        }
        Failover.Request request = request(call);
        if (failover.state() != Failover.State.NONE) {
            throw new CommandException("ERR FAILOVER already in progress.");
        }
        if (engine.isReplica()) {
            throw new CommandException("ERR FAILOVER is not valid when server is a replica.");
        }
        List<ReplicaFeed> replicas = replication.feeds().all().stream()
                .filter(feed -> feed.hello().canTakeOver())
                .toList();
        if (replicas.isEmpty()) {
            throw new CommandException("ERR FAILOVER requires connected replicas.");
        }
        String host = request.host();
        if (request.isForced() && (request.timeoutMillis() == 0 || host == null)) {
            throw new CommandException(
                    "ERR FAILOVER with force option requires both a timeout and target HOST and IP.");
        }
        if (host != null) {
            requireOnline(replicas, host, request.port());
        } else if (replicas.stream().allMatch(feed -> feed.lackedCommand() != null)) {
            throw new CommandException("ERR FAILOVER found only replicas that have skipped writes. Resynchronize one.");
        } else if (replicas.stream().allMatch(ReplicaFeed::isCorrupt)) {
            throw new CommandException(
                    "ERR FAILOVER found only replicas with corrupt data. Repair one, or name it with TO.");
        }
        failover.begin(request);
        return Reply.OK;
    }

    private static void requireOnline(List<ReplicaFeed> replicas, String host, int port) {
        ReplicaFeed target = replicas.stream()
                .filter(feed -> feed.isAt(host, port))
                .findFirst()
                .orElseThrow(() -> new CommandException("ERR FAILOVER target HOST and PORT is not a replica."));
        if (target.state() != ReplicaFeed.State.ONLINE) {
            throw new CommandException("ERR FAILOVER target replica is not online.");
        }
        if (target.lackedCommand() != null) {
            throw new CommandException(
                    "ERR FAILOVER target replica has skipped writes, because it lacks " + target.lackedCommand() + ".");
        }
    }

    private static Failover.Request request(Call call) {
        @Nullable String host = null;
        int port = 0;
        boolean isForced = false;
        long timeoutMillis = 0;
        for (int i = 1; i < call.count(); i++) {
            if (timeoutMillis == 0 && call.is(i, "timeout") && i + 1 < call.count()) {
                timeoutMillis = call.integer(++i);
                if (timeoutMillis <= 0) {
                    throw new CommandException("ERR FAILOVER timeout must be greater than 0");
                }
            } else if (host == null && call.is(i, "to") && i + 2 < call.count()) {
                host = call.text(i + 1);
                port = (int) call.integer(i + 2);
                i += 2;
            } else if (!isForced && call.is(i, "force")) {
                isForced = true;
            } else {
                throw CommandException.syntax();
            }
        }
        return new Failover.Request(host, port, isForced, timeoutMillis);
    }
}
