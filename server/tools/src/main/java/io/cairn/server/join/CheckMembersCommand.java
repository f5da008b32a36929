package io.cairn.server.join;

import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.LoginOptions;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * {@code cairn check-members}.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "check-members",
        description = {
            "Checks that all members of a shard are among the listed nodes.",
            "Run it before you stop other nodes of the shard for good, because an election would wait for them."
        },
        footer = {
            "",
            "It works in a cluster and under Sentinel, and changes nothing. The exit status is 3 if a shard has other"
                    + " members. A listed node that does not answer is taken for a member. A shard in which no listed node is running is not checked, because the change that"
                    + " follows may be its repair.",
            "",
            "See docs/operate/kubernetes.md."
        })
@Examples({"cairn check-members db-0:6379 db-1:6379 db-2:6379"})
public final class CheckMembersCommand implements Callable<Integer> {
    /** There is only one round, so a node that is busy must not be mistaken for one that is down. */
    private static final long REPLY_MILLIS = 30_000;

    private final Console console;

    @Mixin
    private LayoutOptions nodes = new LayoutOptions();

    @Mixin
    private LoginOptions login = new LoginOptions();

    /** Creates the command. */
    public CheckMembersCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        login.timeout(REPLY_MILLIS);
        int status = ExitStatus.SUCCESS;
        for (List<Address> shard : nodes.layout().shards()) {
            List<InfoFields> answers =
                    new Survey<>(shard, node -> InfoFields.parse(node.call(login, "INFO", "replication"))).answers();
            // A replica that was absent may report an earlier membership.
            InfoFields newest = answers.stream()
                    .max(Comparator.comparingLong(InfoFields::epoch)
                            .thenComparing(info -> info.has("quorum_state"))
                            .thenComparingLong(info -> info.number("quorum_members")))
                    .orElse(null);
            if (newest == null) {
                console.say("warning: the shard of " + shard.get(0) + " is not checked, because no node answers");
                continue;
            }
            long listed = shard.size() - nonMembers(answers, newest);
            if (newest.number("quorum_members") > listed) {
                status = ExitStatus.PROBLEM_FOUND;
                console.line(
                        "the shard of %s has %d members, but only %d nodes are listed%s; make the others replicas with"
                                + " replica-priority 0 before you remove them",
                        shard.get(0),
                        newest.number("quorum_members"),
                        listed,
                        listed < shard.size() ? " that can be members" : "");
            } else {
                console.line("the shard of %s has at most %d members", shard.get(0), shard.size());
            }
        }
        return status;
    }

    /** Counts the nodes that are known not to be members. A node without a quorum reports no IDs of members. */
    private static long nonMembers(List<InfoFields> answers, InfoFields newest) {
        if (!newest.has("quorum_member_ids")) {
            return 0;
        }
        List<String> members = List.of(newest.text("quorum_member_ids").split(",", -1));
        return answers.stream()
                .filter(info -> !members.contains(info.text("repl_node_id")))
                .count();
    }
}
