package io.cairn.server.join;

import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.LoginOptions;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code cairn join}.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "join",
        description = {
            "Gives a running server its place in a cluster, in a standalone group or under Sentinel.",
            "An orchestrator runs it next to every node, after every start."
        },
        footer = {
            "",
            "It creates the cluster or the group if all nodes are new, reconnects a node whose IP address has changed,"
                    + " and adds a node with an empty directory as a replica. It is safe to repeat, and leaves"
                    + " failovers to the cluster or the Sentinels.",
            "",
            "One node of each new shard may be restored from a backup, and becomes its primary. Then every shard needs"
                    + " a restored node or --empty-shard, and the slots of their keys must not overlap."
                    + " Slots that belonged to none of the restored shards need --give-up-slots.",
            "",
            "Under Sentinel, start every node with min-replicas-to-ack and with replicaof 127.0.0.1 0, so that it has"
                    + " no role of its own. The Sentinels must accept the same login and certificate as the nodes.",
            "",
            "See docs/operate/kubernetes.md."
        })
@Examples({
    "cairn join --layout nodes.txt db-1:6379",
    "cairn join --layout nodes.txt --sentinel s-0:26379 --sentinel s-1:26379 --sentinel s-2:26379 db-1:6379"
})
public final class JoinCommand implements Callable<Integer> {
    private final Console console;

    @Parameters(
            paramLabel = "HOST:PORT",
            converter = Address.Converter.class,
            description = "The node, as the layout names it")
    private Address self = new Address("", 0);

    @Option(
            names = "--layout",
            paramLabel = "FILE",
            required = true,
            description = "The addresses of all nodes, one line per shard, separated by spaces")
    private Path layoutFile = Path.of("");

    @Option(
            names = "--sentinel",
            paramLabel = "HOST:PORT",
            converter = Address.Converter.class,
            description =
                    "A Sentinel; list all of them. Without this option the node needs cluster-enabled or group-enabled")
    private List<Address> sentinels = List.of();

    @Option(names = "--name", paramLabel = "NAME", description = "The name of the group in Sentinel. Default: cairn")
    private String name = "cairn";

    @Option(
            names = "--down-after",
            paramLabel = "MILLIS",
            description = "Sentinel's down-after-milliseconds. Default: 5000")
    private int downAfterMillis = 5_000;

    @Option(
            names = "--watch",
            description = "Keep running, and repeat every two seconds. Errors are reported but do not end the command")
    private boolean watches;

    @Mixin
    private MissingBackups missing = new MissingBackups();

    @Mixin
    private Rounds rounds = new Rounds();

    @Mixin
    private LoginOptions login = new LoginOptions();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    private final Set<Address> authenticated = new HashSet<>();
    private boolean hasJoined;

    /** Creates the command. */
    public JoinCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (downAfterMillis < 1) {
            throw new ParameterException(spec.commandLine(), "--down-after must be positive");
        }
        login.timeout(Rounds.REPLY_MILLIS);
        if (watches) {
            Rounds.watch(console, () -> {
                try {
                    join();
                } catch (ToolException e) {
                    login.reloadCertificates(); // They may have expired and been renewed.
                    throw e;
                }
            });
        } else {
            rounds.repeat(console, this::join);
        }
        return ExitStatus.SUCCESS;
    }

    private void join() throws IOException {
        boolean hadJoined = hasJoined;
        hasJoined = false;
        Layout layout = Layout.read(layoutFile);
        if (!layout.nodes().contains(self)) {
            throw new ToolException(layoutFile + " does not list " + self, "check the address");
        }
        if (!sentinels.isEmpty()) {
            if (layout.shards().size() > 1) {
                throw new ToolException(layoutFile + " has several shards", "put the nodes of a group on one line");
            }
            SentinelJoin.Group group = new SentinelJoin.Group(name, layout.nodes(), sentinels, downAfterMillis);
            new SentinelJoin(group, login, authenticated, console::say).join(self);
        } else if (!hadJoined
                || !new GroupInvitation(layout, login)
                        .view(self)
                        .isSettled(layout.nodes().size())) {
            // Otherwise all nodes would keep querying each other.
            ClusterJoin join = new ClusterJoin(layout, login, console::say);
            if (join.isGroup()) {
                new GroupBootstrap(layout, join).bootstrapIfNew(self.equals(layout.first()));
            } else if (join.canCreate()) {
                if (self.equals(layout.first())) {
                    join.create(missing);
                } else {
                    join.plan(missing); // Every node reports why the cluster is not created.
                }
            }
            join.join(join.survey().of(self));
        }
        hasJoined = true;
        if (!hadJoined) {
            console.line("%s has joined", self);
        }
    }
}
