package io.cairn.server.join;

import io.cairn.server.tool.Console;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.LoginOptions;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The options that name the peers of a node, and the decision whether that node may start from a backup.
 *
 * <p>Only the first node of a shard may, and only while no other node of the shard has data and no node is in a group
 * or a cluster. The first nodes of other shards may be restoring or restored. All other nodes must answer, because an
 * absent one may have newer data than the backup.
 *
 * <p><i>Confined to the main thread.</i>
 */
public final class Peers {
    @Option(
            names = "--layout",
            paramLabel = "FILE",
            description = "The addresses of all nodes, as for cairn join. Without it, the node has no peers")
    private @Nullable Path layoutFile;

    @Option(
            names = "--node",
            paramLabel = "HOST:PORT",
            converter = Address.Converter.class,
            description = "The node that will use DIR, as the layout names it")
    private @Nullable Address self;

    @Mixin
    private Rounds rounds = new Rounds();

    @Mixin
    private LoginOptions login = new LoginOptions();

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec = CommandSpec.create();

    private @Nullable String objection;

    /** Creates the options. */
    public Peers() {}

    /** Waits for the peers, and returns why this node must not start from a backup, or null if it may. */
    public @Nullable String objection(Console console) throws IOException, InterruptedException {
        if (layoutFile != null || self != null) {
            rounds.repeat(console, () -> objection = survey(layout(), Objects.requireNonNull(self)));
        }
        return objection;
    }

    /** Returns the host of the primary that this node would replicate from, or null if no such peer answers. */
    public @Nullable String primaryHost() throws IOException {
        List<Address> others = layout().shardOf(Objects.requireNonNull(self)).stream()
                .filter(peer -> !peer.equals(self))
                .toList();
        Survey<InfoFields> survey = new Survey<>(others, this::ask);
        Address primary = null;
        long latest = -1;
        for (Address peer : others.stream().filter(survey::hasAnswered).toList()) {
            InfoFields info = survey.of(peer);
            // Under Sentinel, a restarted replica reports the role of a primary too, but has won no election.
            boolean isPrimary = info.isPrimary()
                    && !info.has("repl_standby")
                    && !info.text("quorum_state").matches("electing|fetching|disputed");
            if (isPrimary && isMember(info) && info.offset() > 0 && info.epoch() > latest) {
                primary = peer;
                latest = info.epoch();
            }
        }
        return primary == null ? null : primary.host();
    }

    private Layout layout() throws IOException {
        if (layoutFile == null || self == null) {
            throw new ParameterException(
                    spec.commandLine(), "--layout and --node need each other, and --as-replica needs both");
        }
        login.timeout(Rounds.REPLY_MILLIS);
        Layout layout = Layout.read(layoutFile);
        if (!layout.nodes().contains(self)) {
            throw new ToolException(layoutFile + " does not list " + self, "check the address");
        }
        return layout;
    }

    private static boolean isMember(InfoFields info) {
        return info.epoch() > 0 || info.number("cluster_known_nodes") > 1;
    }

    private @Nullable String survey(Layout layout, Address node) throws IOException {
        List<Address> shard = layout.shardOf(node);
        if (!shard.get(0).equals(node)) {
            return "this node is not the first one of its shard";
        }
        List<Address> peers =
                layout.nodes().stream().filter(peer -> !peer.equals(node)).toList();
        Survey<InfoFields> survey = new Survey<>(peers, this::ask);
        for (Address peer : peers.stream().filter(survey::hasAnswered).toList()) {
            InfoFields info = survey.of(peer);
            if (isMember(info)) {
                return peer + " belongs to a group or a cluster";
            }
            if (shard.contains(peer) && info.offset() > 0) {
                return peer + " holds data";
            }
        }
        survey.of(peers.stream()
                .filter(peer -> !layout.shardOf(peer).get(0).equals(peer))
                .toList());
        return null;
    }

    private InfoFields ask(Address peer) throws IOException {
        InfoFields info = peer.loadedInfo(login);
        return info.number("cluster_enabled") == 1 || info.isGroup()
                ? NodeView.of(peer, login).info()
                : info;
    }
}
