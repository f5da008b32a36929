package io.cairn.server.migrate;

import static io.cairn.server.migrate.MigrateToolIT.assertPrints;
import static io.cairn.server.migrate.MigrateToolIT.migrate;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.cluster.settings.SettingsLimits;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What {@code cairn migrate --check} says about users, settings and commands. */
class MigrationChecksIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node redis(String... directives) throws IOException {
        return testbed.add(Program.peer(PeerServer.INSTALLED), directives)
                .withConfigFile()
                .start();
    }

    private Node cairn(String... directives) throws IOException {
        return testbed.add(Program.IN_PROCESS, "--shutdown-timeout", "0")
                .with(directives)
                .start();
    }

    private static CommandRun check(Object source, Object target) {
        return migrate("--check", "--no-scan", source, target);
    }

    @Test
    void namesSettingsOnlyWhileTheyDiffer() throws IOException {
        Node old = redis("--enable-debug-command", "yes", "--enable-protected-configs", "yes", "--maxclients", "100");
        Node cairn = cairn("--maxclients", "100");
        Object[] change =
                "CONFIG SET appendfsync always maxmemory-policy allkeys-lru notify-keyspace-events Egx timeout 900 maxmemory 100mb"
                        .split(" ");
        old.text(change);
        assertPrints(
                check(old, cairn).exited(0),
                "appendfsync is \"always\" on " + old + ", but \"everysec\" on " + cairn,
                "maxmemory-policy is",
                "notify-keyspace-events is",
                "timeout is",
                "set its maxdisk");

        cairn.text(change);
        assertPrints(check(old, cairn), "set its maxdisk");
        cairn.text("CONFIG", "SET", "maxdisk", "1gb");
        assertEquals("the checks have passed", check(old, cairn).out().strip());
    }

    @Test
    void refusesMoreUsersThanAGroupCanShare() throws IOException {
        Node old = redis();
        try (RespClient client = old.connect()) {
            for (int i = 0; i <= SettingsLimits.MAX_USERS; i++) {
                client.succeed("ACL", "SETUSER", "t" + i, "on");
            }
        }
        NodeGroup targets = testbed.add(3, Program.IN_PROCESS, "--group-enabled", "yes", "--shutdown-timeout", "0")
                .start();
        CommandRun run = migrate("--check", "--no-scan", old, targets.get(0), targets.get(1), targets.get(2));
        assertPrints(run.exited(3), "the shared settings of the group would exceed 20000 users");
    }

    @Test
    void warnsThatSubkeyNotificationsEnd() throws IOException {
        Node old = testbed.add(Program.peer(PeerServer.REDIS_8_8), "--notify-keyspace-events", "Kg$lshzxetdS")
                .start();
        CommandRun run = check(old, cairn("--notify-keyspace-events", "KAS"));
        assertPrints(run, old + " publishes subkey notifications");
        assertFalse(run.out().contains("notify-keyspace-events is"), run.out());
    }

    @Test
    void reportsEachFindingOnceAndEndsWithCommandsThatCorrectIt() throws Exception {
        Node old = redis(
                "--enable-debug-command",
                "yes",
                "--enable-protected-configs",
                "yes",
                "--maxclients",
                "100",
                "--timeout",
                "900");
        old.text("ACL", "SETUSER", "app", "on", ">hidden", "~it's:*", "+@read", "-keys", "(+set ~other)");
        old.text("CONFIG", "SET", "requirepass", "hidden", "repl-diskless-sync-delay", 0);
        NodeGroup targets = testbed.add(
                        3,
                        Program.IN_PROCESS,
                        "--group-enabled",
                        "yes",
                        "--group-share-settings",
                        "yes",
                        "--shutdown-timeout",
                        "0",
                        "--requirepass",
                        "hidden")
                .start();
        Object[] check = {"--check", "-a", "hidden", old, targets.get(0), targets.get(1), targets.get(2)};

        CommandRun run = migrate(check).exited(3);

        for (String finding :
                List.of("timeout is", "app is missing or disabled on each target", "cannot log in to another target")) {
            assertEquals(
                    1, run.out().lines().filter(line -> line.contains(finding)).count(), run::out);
        }
        assertTrue(
                run.out().matches("(?s).*makes it fork.* has 0 keys.*the checks have failed with 4 problems.*"),
                run::out);
        assertFalse(run.out().matches("(?s).*(hidden|[0-9a-f]{64}).*"), run::out);
        ProcessBuilder shell =
                new ProcessBuilder("sh", "-ec", run.out().substring(run.out().indexOf("  redis-cli ")));
        shell.environment().put("REDISCLI_AUTH", "hidden");
        Process process = shell.redirectErrorStream(true).start();
        assertEquals("OK\n".repeat(7), new String(process.getInputStream().readAllBytes(), UTF_8), run::out);
        assertEquals(0, process.waitFor());
        CommandRun again = migrate(check).exited(0);
        assertTrue(again.out().endsWith("the checks have passed with 1 warning\n"), again::out);
        check[0] = "--cut-over";
        migrate(check).exited(0);
        assertEquals("OK", targets.get(2).reply("AUTH", "app", "hidden"));
    }

    @Test
    void suggestsNoCommandThatOpensTheTarget() throws IOException {
        String[] admin = "--user admin on >secret ~* &* +@all".split(" ");
        Node old = redis(admin);
        Node cairn = cairn(admin);
        old.text("ACL", "SETUSER", "guest", "on", "nopass", "+@all");
        old.text("ACL", "SETUSER", "former", "on", ">former");
        cairn.text("ACL", "SETUSER", "former", "off");
        cairn.text("ACL", "SETUSER", "default", "off");
        String login = "redis://admin:secret@";

        CommandRun run = check(login + old, login + cairn).exited(3);

        assertPrints(run, "default is missing or disabled", "guest is missing", "former is missing or disabled");
        assertFalse(run.out().contains(" reset "), run::out);
    }

    @Test
    void suggestsNoCommandThatCreatesAUserWithoutItsPasswords() throws Exception {
        Node old = redis("--user", "app", "on", ">app");
        Node cairn = cairn();
        String command = check(old, cairn)
                .exited(3)
                .out()
                .lines()
                .filter(line -> line.contains("ACL SETUSER app"))
                .findFirst()
                .orElseThrow();
        old.text("CONFIG", "SET", "requirepass", "one");

        Process shell = new ProcessBuilder("sh", "-c", command)
                .redirectErrorStream(true)
                .start();
        String output = new String(shell.getInputStream().readAllBytes(), UTF_8);
        shell.waitFor();
        assertTrue(output.contains("cannot-read-the-passwords"), output);
        assertEquals("[default]", cairn.text("ACL", "USERS"));

        cairn.text("CONFIG", "SET", "requirepass", "two");
        CommandRun run = check("redis://default:one@" + old, "redis://default:two@" + cairn)
                .exited(3);
        assertPrints(run, "app is missing");
        assertFalse(run.out().contains("ACL SETUSER app"), run::out);
    }

    @Test
    void namesTheTargetWhosePasswordsDiffer() throws IOException {
        Node first = cairn("--group-enabled", "yes", "--requirepass", "one", "--masterauth", "one");
        Node second = cairn("--group-enabled", "yes", "--requirepass", "one", "--masterauth", "one");
        Node faulty = cairn("--group-enabled", "yes", "--requirepass", "two", "--masterauth", "two");
        String login = "redis://default:one@";
        assertPrints(
                migrate("--check", "--no-scan", redis(), login + first, login + second, "redis://default:two@" + faulty)
                        .exited(3),
                first + " cannot log in to " + faulty,
                faulty + " cannot log in to " + second);
    }

    @Test
    void doesNotAdviseDisablingTheReplicationUserOfATarget() throws IOException {
        Node cairn =
                cairn("--user replica on >secret +psync +replconf +ping +info --masteruser replica --masterauth secret"
                        .split(" "));
        String out = check(redis(), cairn).exited(3).out();
        assertTrue(out.contains("cannot log in"), out);
        assertFalse(out.contains("disable it"), out);
    }

    @Test
    void refusesATargetThatIsMoreOpen() throws IOException {
        String[] admin = "--user admin on >secret ~* &* +@all --masteruser admin --masterauth secret".split(" ");
        Node old = redis(admin);
        Node cairn = cairn(admin);
        cairn.text("ACL", "SETUSER", "former", "on", ">former");
        cairn.text("ACL", "SETUSER", "extra", "on", ">extra");
        old.text("ACL", "SETUSER", "former", "off", ">former");
        old.text("ACL", "SETUSER", "default", "off");
        String login = "redis://admin:secret@";

        assertPrints(
                check(login + old, login + cairn).exited(3),
                "problem: the user default lets clients without a password",
                "the user former is enabled on " + cairn + ", but disabled",
                "the user extra is enabled on " + cairn + ", but missing");

        cairn.text("ACL", "SETUSER", "default", "off");
        check(login + old, login + cairn).exited(0);
    }

    @Test
    void warnsOfIncludedUsersInEitherDirection() throws IOException {
        Path users = Files.writeString(testbed.directory().resolve("users.conf"), "user app on >app ~* +@all\n");
        Node old = redis("--include", users.toString());
        Node cairn = cairn("--include", users.toString());
        for (CommandRun run : List.of(check(old, cairn), check(cairn, old))) {
            assertPrints(run.exited(0), "CONFIG REWRITE on " + old, "an included file");
        }
    }

    @Test
    void comparesRenamedCommands() throws IOException {
        Node old = redis("--rename-command", "FLUSHDB", "WIPE", "--rename-command", "KEYS", "");
        Node plain = cairn();
        Node same = cairn("--rename-command", "FLUSHDB", "WIPE");
        assertPrints(check(old, plain).exited(0), "has not: FLUSHDB, KEYS");

        old.text("WIPE");
        assertPrints(check(old, plain).exited(3), "replicates these commands: FLUSHDB");
        CommandRun run = check(old, same).exited(0);
        assertPrints(run, old + " skips the write commands that it has renamed: FLUSHDB");
        assertFalse(run.out().contains("lacks"), run::toString);

        same.text("WIPE");
        assertPrints(check(same, old).exited(3), "replicates these commands: FLUSHDB");
    }

    @Test
    void adviceForAnOutdatedServerLeadsBack() throws IOException {
        Node old = redis();
        Node cairn = cairn();
        old.text("SET", "key", "outdated");
        cairn.text("SET", "key", "current");
        assertPrints(check(cairn, old).exited(3), "REPLICAOF 127.0.0.1 " + cairn.port() + " on it");

        old.follow(cairn);
        migrate("--cut-over", "--no-scan", cairn, old).exited(0);
        assertEquals("current", old.text("GETDEL", "key"));
    }

    /** Follows the steps of the guide. */
    @Test
    void sourceWithoutConfigIsCutOverByHand() throws Exception {
        Node old = redis("--rename-command", "CONFIG", "");
        Node cairn = cairn();
        assertPrints(check(old, cairn).exited(3), old + " refuses CONFIG", "\"Without CONFIG\"");

        try (CountingWriter writer = new CountingWriter(testbed.closeLater(old.connect()))) {
            cairn.follow(old);
            cairn.text("SAVEROLE");
            cairn.awaitInfo("master_link_status:up", "link_catching_up:0");
            old.awaitReply("OK", "FAILOVER", "TO", "127.0.0.1", cairn.port(), "TIMEOUT", Await.PATIENCE_MILLIS);
            cairn.awaitInfo("role:master");
            assertEquals(writer.acknowledged() + 1, cairn.call("INCR", "counter"));
        }
    }
}
