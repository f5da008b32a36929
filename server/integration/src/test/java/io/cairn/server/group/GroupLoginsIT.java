package io.cairn.server.group;

import static io.cairn.server.group.GroupIT.assertContains;
import static io.cairn.testing.nodes.ConfiguredGroup.initial;
import static io.cairn.testing.nodes.ConfiguredGroup.tool;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.platform.files.LocalFiles;
import io.cairn.testing.nodes.ConfiguredGroup;
import io.cairn.testing.nodes.LoginSetup;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What the health and the tools do with nodes whose logins differ. */
class GroupLoginsIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    /** The node timeout never expires, so the periodic check of logins cannot be what reports them. */
    @Test
    void reportsRefusedLoginsAndLocalPasswords() throws IOException {
        NodeGroup nodes = new ConfiguredGroup(testbed, Program.IN_PROCESS, new LoginSetup(false, false, true)).nodes();
        Node primary = nodes.get(0);
        Node replica = nodes.get(1);
        List<String> refusal = List.of("code=replica_unfollowable", primary + ": WRONGPASS");
        replica.text("CONFIG", "SET", "masterauth", "wrong");
        replica.awaitAll(refusal, "INFO", "health");
        replica.text("CONFIG", "SET", "masterauth", initial("default"));
        Await.await("the warning ends", () -> !replica.text("INFO", "health").contains("replica_unfollowable"));

        primary.text("CONFIG", "SET", "requirepass", "fresh");
        replica.awaitAll(refusal, "INFO", "health");
        nodes.get(2).stop();
        String status = CommandRun.of("status", "-p", primary.port(), "-a", "fresh")
                .exited(3)
                .out();
        assertContains("default is also the replication user", status);
        assertContains(replica + " (login_refused)", status);
        assertContains("replica  refused", status);
        assertContains(nodes.get(2) + " (unreachable)", status);
        assertFalse(status.matches("(?is).*(cluster|shard|slots).*"), status);
    }

    @Test
    void replacesNodesAfterTheSharedPasswordHasChanged() throws IOException {
        ConfiguredGroup group = new ConfiguredGroup(testbed, Program.IN_PROCESS, new LoginSetup(true, false, true));
        Node first = group.nodes().get(0);
        Node second = group.nodes().get(1);
        Node lost = group.nodes().get(2);
        first.text("SET", "key", "value");
        first.text("CONFIG", "SET", "requirepass", "fresh");
        assertFalse(tool("status", "-p", first.port()).out().contains("stays on one node"));
        Object[] create = {"group", "create", "-a", "fresh", first, second, lost};

        lost.kill();
        LocalFiles.deleteRecursively(lost.directory());
        lost.start("--group-enabled", "no", "--group-share-settings", "no").text("SET", "own", "data");
        lost.stop();
        lost.start();
        assertContains("holds data", CommandRun.of(create).exited(1).messages());

        lost.kill();
        LocalFiles.deleteRecursively(lost.directory());
        lost.start("--user", "replica", "on", ">outdated");
        assertContains(
                "the current password of that user",
                CommandRun.of(create).exited(1).messages());
        lost.stop();
        lost.start();
        CommandRun.of(create).exited(0);
        lost.awaitReply("value", "GET", "key");

        new StandaloneGroup(group.nodes()).awaitHealthy();
        group.nodes().awaitInSync(2);
        first.kill();
        second.text("GROUP", "FAILOVER", "TAKEOVER"); // in place of an election after the node timeout
        second.awaitCounting(1);
        Node spare = group.add().start();
        assertContains(
                "run cairn group remove " + first,
                CommandRun.of("group", "create", "-a", "fresh", spare, second, lost)
                        .exited(0)
                        .messages());
        tool("group", "remove", "-p", second.port(), first).exited(0);
        spare.awaitReply("value", "GET", "key");
        group.assertLogin(false, "default", initial("default"));
        assertEquals("3", second.field("quorum_members"));
    }
}
