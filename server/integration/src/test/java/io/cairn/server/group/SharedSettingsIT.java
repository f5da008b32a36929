package io.cairn.server.group;

import static io.cairn.server.group.GroupIT.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.files.LocalFiles;
import io.cairn.server.cluster.settings.SettingsLimits;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.Variant;
import io.cairn.testing.nodes.ConfiguredGroup;
import io.cairn.testing.nodes.LoginSetup;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.PreviousRelease;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.wal.SyncPolicy;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes directives and users on the primary of a group, and looks for them on the other members. */
class SharedSettingsIT {
    private static final String[] SHARING = {"--group-share-settings", "yes"};
    private static final String[] NOT_SHARING = {"--group-share-settings", "no"};

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private NodeGroup nodes;
    private StandaloneGroup group;

    private void add(Program program, int nodeTimeoutMillis, String... more) throws IOException {
        nodes = testbed.add(3, program, Presets.group(nodeTimeoutMillis, Presets.patient(1, more)));
        nodes.forEach(node -> node.with("--user", "retired", "on", ">old", "~*", "+@all"));
        nodes.configure("cluster-manual-failover-timeout", Await.PATIENCE_MILLIS);
    }

    private Node create() throws IOException {
        group = StandaloneGroup.create(nodes.start());
        return group.awaitHealthy();
    }

    private Node createInProcess() throws IOException {
        add(Program.IN_PROCESS, Presets.NEVER_MILLIS);
        return create();
    }

    private static void change(Node primary) throws IOException {
        primary.text("CONFIG", "SET", "appendfsync", "always", "notify-keyspace-events", "Ex");
        primary.text("ACL", "SETUSER", "application", "on", ">plaintext", "~*", "+@all");
        assertEquals("1", primary.text("ACL", "DELUSER", "retired"));
    }

    private static void assertChanged(Node node) throws IOException {
        assertEquals(
                "[appendfsync, always, notify-keyspace-events, xE]",
                node.text("CONFIG", "GET", "appendfsync", "notify-keyspace-events"));
        assertEquals("OK", node.text("AUTH", "application", "plaintext"));
        assertNull(node.call("ACL", "GETUSER", "retired"));
    }

    private static void awaitChanged(Node node) throws IOException {
        node.awaitReply("[application, default]", "ACL", "USERS");
        assertChanged(node);
    }

    private static void awaitProblem(Node node, String code, String detail) throws IOException {
        node.awaitAll(List.of("code=" + code, detail), "INFO", "health");
    }

    private static void handOver(Node successor) throws IOException {
        successor.text("GROUP", "FAILOVER");
        successor.awaitReply("myself,master", "GROUP", "NODES");
        successor.awaitCounting(2);
    }

    /** The file cannot be replaced until the returned directory is deleted. */
    private static Path blockFile(Node node) throws IOException {
        return Files.createDirectory(node.directory().resolve("group-settings.tmp"));
    }

    @Test
    void changesReachAMemberThatWasDownAndSurviveAHandover() throws Exception {
        Node primary = createInProcess();
        Node present = nodes.without(primary).get(0);
        Node absent = nodes.without(primary).get(1);
        absent.stop();
        change(primary);
        assertChanged(present); // The replies have waited for it.
        awaitChanged(absent.start());
        group.awaitHealthy();
        handOver(absent);
        assertEquals(
                SyncPolicy.ALWAYS, absent.server().context().keyspace().wal().policy());
        assertEquals(
                "[[directive, appendfsync, always], [directive, notify-keyspace-events, xE],"
                        + " [user, application, defined], [user, retired, deleted]]",
                absent.text("GROUP", "SETTINGS"));
        for (Node node : nodes) {
            node.stop();
        }
        assertEquals(List.of("group-settings"), filesWith(primary, "application"));
        assertEquals(List.of(), filesWith(primary, "plaintext"));
        primary.start().awaitReply("OK", "AUTH", "application", "plaintext"); // although it reaches no member
        assertChanged(primary);
    }

    /** A replication user that may not run PSYNC keeps it from following its primary, but not from the bus. */
    @Test
    void aMemberThatWasAwayAdmitsNoRevokedLogin() throws Exception {
        Node primary = createInProcess();
        Node absent = nodes.without(primary).get(0);
        absent.stop();
        primary.text("ACL", "SETUSER", "retired", "resetpass", ">new");
        primary.text("ACL", "SETUSER", "default", "-psync");
        absent.start();
        Await.await("the primary is known for longer than a start waits for it", () -> {
            assertContains("LOADING", absent.reply("AUTH", "retired", "old"));
            return Long.parseLong(Await.field(absent.text("INFO", "server"), "uptime_in_seconds")) > 3;
        });
        primary.text("ACL", "SETUSER", "default", "+@all");
        Await.await("the new password arrives", () -> {
            assertNotEquals("OK", absent.reply("AUTH", "retired", "old"));
            return absent.reply("AUTH", "retired", "new").equals("OK");
        });
    }

    @Test
    void aMemberThatHasMissedTheReplicationPasswordAdmitsNoRevokedLogin() throws Exception {
        ConfiguredGroup configured =
                new ConfiguredGroup(testbed, Program.IN_PROCESS, new LoginSetup(true, false, true));
        Node primary = configured.awaitPrimary();
        Node absent = configured.nodes().without(primary).get(0);
        absent.stop();
        primary.text("ACL", "DELUSER", "app");
        for (Node node : configured.nodes().without(absent)) {
            node.text("ACL", "SETUSER", "replica", "resetpass", ">new");
            node.text("CONFIG", "SET", "masterauth", "new");
        }
        absent.logInAs("replica", ConfiguredGroup.initial("replica"));
        absent.start();
        Await.await("the bus refuses it for longer than a start waits for an answer", () -> {
            assertContains("LOADING", absent.reply("AUTH", "app", ConfiguredGroup.initial("app")));
            return Long.parseLong(Await.field(absent.text("INFO", "server"), "uptime_in_seconds")) > 4;
        });
        for (Node node : configured.nodes().without(absent)) {
            assertContains("wrong_password", node.text("INFO", "cluster"));
            node.text("ACL", "SETUSER", "replica", ">" + ConfiguredGroup.initial("replica"));
        }
        Await.await(
                "the users arrive",
                () -> absent.reply("AUTH", "app", ConfiguredGroup.initial("app"))
                        .contains("WRONGPASS"));
    }

    @Test
    @Tag("full")
    void anEmptiedMemberThatCannotFollowSuspendsTheUsersOfItsFiles() throws Exception {
        Node primary = createInProcess();
        Node emptied = nodes.without(primary).get(0);
        primary.text("ACL", "DELUSER", "retired");
        emptied.kill();
        LocalFiles.deleteRecursively(emptied.directory());
        primary.text("ACL", "SETUSER", "default", "-psync");
        emptied.start();
        primary.text("GROUP", "MEET", "127.0.0.1", emptied.port(), emptied.busPort());
        Await.await(
                "the user is suspended",
                () -> emptied.reply("AUTH", "retired", "old").contains("LOADING"));
        primary.text("ACL", "SETUSER", "default", "+@all");
        Await.await(
                "the users arrive",
                () -> emptied.reply("AUTH", "retired", "old").contains("WRONGPASS"));
    }

    @Test
    @Tag("full")
    void aLoginThatWasRevokedWhileItsMemberWasAloneIsClosed() throws Exception {
        Node primary = createInProcess();
        Node absent = nodes.without(primary).get(0);
        absent.stop();
        primary.text("ACL", "SETUSER", "retired", "resetpass", ">new");
        for (Node node : nodes.without(absent)) {
            node.stop();
        }
        absent.start().awaitReply("OK", "AUTH", "retired", "old");
        try (RespClient client = absent.connect()) {
            client.succeed("AUTH", "retired", "old");
            nodes.start();
            absent.awaitReply("OK", "AUTH", "retired", "new");
            assertThrows(IOException.class, () -> client.call("PING"));
        }
    }

    @Test
    void aUserThatWasRemovedFromTheFilesIsSuspendedAndReported() throws Exception {
        ConfiguredGroup configured = new ConfiguredGroup(testbed, Program.IN_PROCESS, new LoginSetup(true, true, true));
        Node primary = configured.awaitPrimary();
        assertFalse(ConfiguredGroup.tool("status", "-p", primary.port()).out().contains("warning: the files"));
        for (Node node : configured.nodes()) {
            ConfiguredGroup.edit(configured.userFile(node), "^user app .*", "");
        }
        Node restarted = configured.nodes().get(1);
        configured.restart(restarted);
        assertContains("WRONGPASS", restarted.reply("AUTH", "app", ConfiguredGroup.initial("app")));
        assertEquals("OK", primary.reply("AUTH", "app", ConfiguredGroup.initial("app")));
        restarted.awaitAll(List.of("code=users_suspended", "those of app", "ready:1"), "INFO", "health");
        primary.text("ACL", "SETUSER", "tenant", "on", ">secret");
        assertContains(
                " omit the user app, which still exists; to keep the value in effect, run ACL SAVE on those nodes;"
                        + " to apply the files, run GROUP RESET-SETTINGS USER app on the primary",
                ConfiguredGroup.tool("status", "-p", primary.port()).out());
        assertEquals("1", primary.text("GROUP", "RESET-SETTINGS", "USER", "app"));
        configured.nodes().awaitInSync(2);
        configured.assertLogin(false, "app", ConfiguredGroup.initial("app"));
        assertFalse(restarted.text("INFO", "health").contains("users_suspended"));
        assertFalse(ConfiguredGroup.tool("status", "-p", primary.port()).out().contains("warning: the files"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @RotatedArguments(oneIn = 2)
    void anEmptiedMemberAdoptsTheChoiceOfItsGroup(boolean shares) throws Exception {
        add(Program.IN_PROCESS, Presets.NEVER_MILLIS, shares ? new String[0] : NOT_SHARING);
        Node primary = create();
        Node emptied = nodes.without(primary).get(0);
        emptied.kill();
        LocalFiles.deleteRecursively(emptied.directory());
        emptied.with(shares ? NOT_SHARING : SHARING).start();
        StandaloneGroup.create(nodes).awaitHealthy();
        String choice = shares ? "yes" : "no";
        Await.await(
                "the choice is stored", () -> Files.exists(emptied.directory().resolve("group-settings")));
        emptied.stop();
        emptied.start();
        group.failOver(emptied);
        assertEquals("[group-share-settings, " + choice + "]", emptied.text("CONFIG", "GET", "group-share-settings"));
        assertContains("[directive, group-share-settings, different", emptied.text("GROUP", "SOURCES"));
        emptied.text("ACL", "DELUSER", "retired");
        nodes.awaitInSync(2);
        assertEquals(!shares, primary.text("ACL", "USERS").contains("retired"));
    }

    @Test
    @Tag("full")
    void aCommandOnThePrimaryTurnsSharingOffAndOn() throws Exception {
        Node primary = createInProcess();
        Node absent = nodes.without(primary).get(0);
        change(primary);
        nodes.awaitInSync(2);
        assertContains("Only the primary", absent.reply("CONFIG", "SET", "group-share-settings", "no"));
        absent.stop();
        primary.text("CONFIG", "SET", "group-share-settings", "no");
        primary.text("ACL", "SETUSER", "own");
        absent.start().awaitReply("group_settings_source:former_group", "INFO", "cluster");
        awaitChanged(absent);
        absent.text("ACL", "SETUSER", "other");
        primary.text("CONFIG", "SET", "group-share-settings", "yes");
        absent.awaitReply("[application, default, own]", "ACL", "USERS");
        group.awaitHealthy();
    }

    @Test
    @Tag("full")
    void aDirectiveThatIsSetOnAReplicaEndsWithItsPromotion() throws Exception {
        Node primary = createInProcess();
        Node replica = nodes.without(primary).get(0);
        replica.text("CONFIG", "SET", "slowlog-max-len", 7);
        assertEquals("[slowlog-max-len, 7]", replica.text("CONFIG", "GET", "slowlog-max-len"));
        handOver(replica);
        replica.awaitReply("[slowlog-max-len, 128]", "CONFIG", "GET", "slowlog-max-len");
    }

    private static List<String> filesWith(Node node, String text) throws IOException {
        List<String> names = new ArrayList<>();
        try (Stream<Path> files = Files.walk(node.directory())) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (Files.readString(file, StandardCharsets.ISO_8859_1).contains(text)) {
                    names.add(file.getFileName().toString());
                }
            }
        }
        return names;
    }

    @Test
    void aChangeThatCannotBeReplicatedIsLocalUntilItCan() throws Exception {
        Node primary = createInProcess();
        Node replica = nodes.without(primary).get(0);
        Path obstacle = blockFile(primary);
        primary.text("CONFIG", "SET", "timeout", 1000);
        awaitProblem(primary, "settings_not_shared", "cannot_store");
        assertContains("a failover can undo it", primary.reply("ACL", "SETUSER", "retired", "off"));
        assertEquals("[timeout, 0]", replica.text("CONFIG", "GET", "timeout"));
        Files.delete(obstacle);
        replica.awaitReply("1000", "CONFIG", "GET", "timeout");

        for (Node node : nodes.without(primary)) {
            node.stop();
        }
        Await.await(
                "the quorum is lost",
                () -> primary.server().context().committed().lacksReplicas());
        primary.text("CONFIG", "SET", "appendfsync", "always", "notify-keyspace-events", "Ex");
        for (String command : List.of(
                "GROUP RESET-SETTINGS USER retired",
                "ACL SETUSER application on >plaintext ~* +@all",
                "ACL DELUSER retired",
                "ACL DELUSER retired")) {
            assertContains("a failover can undo it", primary.reply((Object[]) command.split(" ")));
        }
        assertChanged(primary);
        awaitProblem(primary, "settings_not_shared", "no_quorum");
        awaitChanged(replica.start());
        Await.await("the warning ends", () -> !primary.text("INFO", "health").contains("settings_not_shared"));
    }

    /** Gives a node users whose long patterns exceed what release 2.0 accepts, or users beyond the limit. */
    private void giveUsers(Node node, int count, int patternLength) throws IOException {
        Path file = testbed.directory().resolve("tenants.conf");
        String rules = " on >secret +ping ~" + "x".repeat(patternLength);
        node.withFile(Files.write(
                file,
                IntStream.range(0, count).mapToObj(i -> "user t" + i + rules).toList()));
    }

    @Test
    void largeSettingsAndTheirChangesSurviveAKillAndAHandover() throws Exception {
        add(Program.IN_PROCESS, Presets.NEVER_MILLIS);
        giveUsers(nodes.get(0), 600, 4_000);
        Node primary = create();
        Node successor = nodes.without(primary).get(0);
        assertEquals("1", primary.text("ACL", "DELUSER", "t1"));
        primary.text("ACL", "SETUSER", "t2", "resetpass", ">changed");
        nodes.awaitInSync(2);
        successor.kill();
        successor.start();
        group.awaitHealthy();
        handOver(successor);
        assertEquals("OK", successor.reply("AUTH", "t599", "secret"));
        assertEquals("OK", successor.reply("AUTH", "t2", "changed"));
        assertContains("WRONGPASS", successor.reply("AUTH", "t1", "secret"));
    }

    @Test
    void aGroupWithTooManyUsersIsNotCreated() throws Exception {
        add(Program.IN_PROCESS, Presets.NEVER_MILLIS);
        giveUsers(nodes.get(0), SettingsLimits.MAX_USERS, 1);
        assertContains(
                "would exceed 20000 users",
                StandaloneGroup.tryCreate(nodes.start()).exited(1).messages());
        assertContains("group_state:joining", nodes.get(0).text("INFO", "cluster"));
    }

    /** That member runs the previous release, so this needs {@code -Dcairn.former=JAR}. */
    @Test
    @Tag("full")
    void settingsStayWithinWhatAMemberOfThePreviousReleaseAccepts() throws Exception {
        add(Program.IN_PROCESS, Presets.NEVER_MILLIS);
        giveUsers(nodes.get(0), 485, 4_000);
        Node old = nodes.get(2).program(PreviousRelease.program());
        Node primary = create();
        Object[] growth = {"ACL", "SETUSER", "large", "on", "~" + "x".repeat(100_000)};
        assertContains("need release 3.0 on all members", primary.reply(growth));
        assertEquals("1", primary.text("ACL", "DELUSER", "t1"));
        old.awaitReply("WRONGPASS", "AUTH", "t1", "secret");

        Node downgraded = nodes.get(1);
        nodes.awaitInSync(2);
        downgraded.stop();
        downgraded.program(PreviousRelease.program()).start().awaitReply("OK", "AUTH", "t2", "secret");
        for (Node node : List.of(old, downgraded)) {
            node.stop();
            node.program(Program.IN_PROCESS).start();
            group.awaitHealthy();
        }
        primary.awaitReply("OK", growth);
    }

    @Test
    @Variant
    void acknowledgedChangesSurviveKills() throws Exception {
        add(Program.CAIRN, 3_000);
        Node primary = create();
        Node absent = nodes.without(primary).get(0);
        absent.kill();
        change(primary);
        Set<String> acknowledged = createUsersDuring(primary, "user", primary::kill);
        absent.start();
        Node successor = nodes.without(primary)
                .awaitOne("a successor", node -> node.ask("SET", "key", 1).equals("OK"));
        for (Node node : List.of(successor, absent, primary.start())) {
            assertHasUsers(node, acknowledged);
            // Until it follows the successor, a restarted node may have missed a revocation, and refuses shared users.
            Await.await(
                    "logins are answered",
                    () -> !node.ask("AUTH", "application", "plaintext").contains("LOADING"));
            assertChanged(node);
        }
        nodes.awaitInSync(2);
        assertEquals(successor.text("ACL", "LIST"), primary.text("ACL", "LIST"));
    }

    @Test
    @Variant
    void handoversUndoNoAcknowledgedChange() throws Exception {
        createInProcess();
        for (int round = 0; round < 4; round++) {
            Node primary = group.awaitHealthy();
            Node successor = nodes.without(primary).get(round % 2);
            assertHasUsers(successor, createUsersDuring(primary, "round" + round, () -> handOver(successor)));
        }
    }

    /** Creates users on several connections until a fault closes those, and returns the acknowledged ones. */
    private static Set<String> createUsersDuring(Node primary, String prefix, AutoCloseable fault) throws Exception {
        Set<String> acknowledged = ConcurrentHashMap.newKeySet();
        List<FutureTask<IOException>> writers = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            RespClient client = primary.connect();
            String name = prefix + "-" + i + "-";
            writers.add(new FutureTask<>(() -> assertThrows(IOException.class, () -> {
                try (client) {
                    for (int number = 0; ; number++) {
                        client.succeed("ACL", "SETUSER", name + number, "on");
                        acknowledged.add(name + number);
                    }
                }
            })));
            new Thread(writers.get(i), name).start();
        }
        Await.await("users are created", () -> acknowledged.size() > 50);
        fault.close();
        for (FutureTask<IOException> writer : writers) {
            writer.get();
        }
        return acknowledged;
    }

    private static void assertHasUsers(Node node, Set<String> expected) throws IOException {
        List<String> actual = List.of(node.text("ACL", "USERS").split("[\\[\\], ]+"));
        assertEquals(
                List.of(),
                expected.stream().filter(name -> !actual.contains(name)).toList());
    }

    @Test
    @Tag("full")
    void localSettingsAndOutsidersAreLeftAlone() throws Exception {
        Node primary = createInProcess();
        Node replica = nodes.without(primary).get(0);
        Node outsider = testbed.add(Program.IN_PROCESS, Presets.group(Presets.NEVER_MILLIS))
                .startAsReplicaOf(primary);
        primary.text("ACL", "SETUSER", "default", "-keys");
        primary.text("CONFIG", "SET", "masterauth", "secret", "replica-announce-ip", "127.0.0.1", "hz", 20);
        primary.text("CONFIG", "SET", "min-replicas-to-ack", 1);
        replica.text("CONFIG", "SET", "timeout", 1000);
        testbed.nodes().awaitInSync(3);
        assertEquals("[[directive, hz, 20]]", replica.text("GROUP", "SETTINGS"));
        assertEquals("[]", outsider.text("GROUP", "SETTINGS"));
        awaitProblem(primary, "settings_differ", replica.address());
        awaitProblem(replica, "users_differ", primary.address());

        assertTrue(replica.reply("GROUP", "RESET-SETTINGS", "ALL").contains("Only the primary"));
        assertEquals("1", primary.text("GROUP", "RESET-SETTINGS", "DIRECTIVE", "HZ"));
        replica.awaitReply("[hz, 10]", "CONFIG", "GET", "hz");

        nodes.configure("masteruser", "retired");
        nodes.configure("masterauth", "old");
        primary.text("ACL", "SETUSER", "default", "+keys");
        primary.text("CONFIG", "SET", "requirepass", "new");
        Await.await(
                "the shared default user has the password",
                () -> replica.ask("AUTH", "new").equals("OK"));
    }

    @Test
    @Tag("full")
    void transactionsSelfDeletionAndRejectedValues() throws Exception {
        add(Program.IN_PROCESS, Presets.NEVER_MILLIS);
        Node replica = nodes.get(1).with("--engine", "memory");
        Node primary = create();
        nodes.get(2).stop();
        try (RespClient client = primary.connect()) {
            client.succeed("AUTH", "retired", "old");
            client.succeed("MULTI");
            client.succeed("FLUSHALL");
            client.succeed("CONFIG", "SET", "timeout", 1000, "maxmemory-policy", "allkeys-lru");
            client.succeed("ACL", "SETUSER", "artist", "+lolwut");
            assertEquals("[OK, OK, OK]", client.text("EXEC"));
            assertEquals("[timeout, 1000]", replica.text("CONFIG", "GET", "timeout"));
            client.succeed("CLIENT", "PAUSE", Presets.NEVER_MILLIS, "WRITE");
            assertEquals("1", client.text("ACL", "DELUSER", "retired"));
        }
        assertEquals("[artist, default]", replica.text("ACL", "USERS"));
        awaitProblem(replica, "settings_rejected", "maxmemory-policy");
        primary.text("CLIENT", "UNPAUSE");
        primary.text("GROUP", "RESET-SETTINGS", "ALL");
        assertFalse(replica.text("INFO", "health").contains("settings_rejected"));
    }

    @Test
    @Tag("full")
    void aCorruptFileIsSentAgainAndAnEditStaysIgnoredWhenItsNodeLeads() throws Exception {
        Node primary = createInProcess();
        Node replica = nodes.without(primary).get(0);
        change(primary);
        replica.stop();
        Path file = Files.writeString(replica.directory().resolve("group-settings"), "cairn-settings 2\n");
        assertTrue(assertThrows(IOException.class, replica::start).getMessage().contains("is corrupt"));
        Files.delete(file);
        awaitChanged(replica.start());
        nodes.awaitInSync(2);

        replica.stop();
        replica.start("--appendfsync", "no");
        group.awaitHealthy();
        assertChanged(primary);
        handOver(replica);
        for (Node node : nodes) {
            assertChanged(node);
        }
    }

    @Test
    @Tag("full")
    void withoutSharingHealthWarnsUntilAllNodesHaveTheChange() throws Exception {
        add(Program.IN_PROCESS, Presets.NEVER_MILLIS, NOT_SHARING);
        Node primary = create();
        primary.text("CONFIG", "SET", "appendfsync", "always");
        for (Node node : nodes) {
            awaitProblem(node, "settings_differ", "ready:1");
        }
        nodes.configure("appendfsync", "always");
        group.awaitHealthy();
    }

    /** Leaves the directories as a release that has never stored settings does. */
    private void stopAndForgetTheChoice() throws IOException {
        for (Node node : nodes) {
            node.stop();
            Files.delete(node.directory().resolve("group-settings"));
        }
    }

    @Test
    @Tag("full")
    void anOlderGroupKeepsNotSharing() throws Exception {
        createInProcess();
        stopAndForgetTheChoice();
        nodes.start();
        Node primary = group.awaitHealthy();
        change(primary);
        nodes.awaitInSync(2);
        for (Node node : nodes) {
            assertEquals("[group-share-settings, no]", node.text("CONFIG", "GET", "group-share-settings"));
            assertEquals(node != primary, node.text("ACL", "USERS").contains("retired"));
        }
    }

    @Test
    @Tag("full")
    void aNewMemberDoesNotImposeItsUsersOnAnOlderGroup() throws Exception {
        createInProcess();
        stopAndForgetTheChoice();
        for (Node node : nodes) {
            node.with(SHARING).with("--user", "only" + node.port(), "on", ">secret");
        }
        nodes.start();
        Node added = testbed.add(Program.IN_PROCESS).with(Presets.group(Presets.NEVER_MILLIS, Presets.patient(1)));
        added.with(SHARING).with("--cluster-manual-failover-timeout", "" + Await.PATIENCE_MILLIS);
        StandaloneGroup.create(nodes.plus(List.of(added.start())));
        added.awaitReply("master_link_status:up", "INFO", "replication");
        added.text("GROUP", "FAILOVER");
        added.awaitCounting(3);
        added.text("ACL", "SETUSER", "marker");
        for (Node node : nodes) {
            node.awaitReply("marker", "ACL", "USERS");
            assertEquals("OK", node.text("AUTH", "retired", "old"));
        }
    }
}
