package io.cairn.server.migrate;

import static io.cairn.server.migrate.MigrateToolIT.assertPrints;
import static io.cairn.server.migrate.MigrateToolIT.migrate;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.tool.Console;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.server.CommandRun;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import picocli.CommandLine;

/** Kills the command, and makes it or a server fail, at each step of a cut-over. */
class CutOverFaultsIT {
    private static final String PATIENT = "--max-pause=" + Await.PATIENCE_MILLIS;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node source;
    private Node target;

    /** The command handles no error, so this one only closes its connections, as SIGKILL does. */
    private static final class Killed extends Error {
        private static final long serialVersionUID = 1;
    }

    private interface Action {
        void run() throws IOException;
    }

    @BeforeEach
    void start() throws IOException {
        source = testbed.add(
                        Program.peer(PeerServer.INSTALLED),
                        "--save",
                        "3600",
                        "1",
                        "--appendonly",
                        "no",
                        "--repl-diskless-sync",
                        "no",
                        "--repl-ping-replica-period",
                        "3600")
                .withConfigFile()
                .start();
        target = testbed.add(
                        Program.IN_PROCESS,
                        "--repl-diskless-sync",
                        "no",
                        "--repl-ping-replica-period",
                        "3600",
                        "--shutdown-timeout",
                        "0")
                .start();
        source.text("SET", "counter", 1);
    }

    private CommandRun run(Participant.Observer observer, String answer, String... more) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Console console = Console.of(out, out);
        MigrateTool command = new MigrateTool(console, observer, new ByteArrayInputStream(answer.getBytes(UTF_8)));
        new CommandLine(command)
                .parseArgs(Stream.concat(Stream.of("--no-scan", source.address(), target.address()), Stream.of(more))
                        .toArray(String[]::new));
        try {
            return new CommandRun(command.call(), out.toString(UTF_8), "");
        } catch (IOException | InterruptedException | Killed e) {
            return new CommandRun(1, out.toString(UTF_8), e.toString());
        }
    }

    /** Runs an action at the first event that starts with a text. */
    private static Participant.Observer once(String event, Action action) {
        AtomicBoolean hasRun = new AtomicBoolean();
        return seen -> {
            if (seen.startsWith(event) && !hasRun.getAndSet(true)) {
                action.run();
            }
        };
    }

    private String fence() {
        return source + " REPLICAOF 127.0.0.1 0";
    }

    private void killAt(String event, String... more) {
        assertPrints(
                run(
                        once(event, () -> {
                            throw new Killed();
                        }),
                        "y",
                        more),
                "Killed");
    }

    @Test
    void cutsOverOnlyWhenToldTo() throws IOException {
        migrate("--check", source, target).exited(0);
        assertTrue(target.isPrimary());
        assertPrints(migrate("--no-scan", source, target).exited(0), "is still the primary");
        target.stop();
        Files.delete(target.directory().resolve("REPLICAOF"));
        target.start(); // as a primary with a copy
        for (String answer : List.of("", "\n", "no\n")) {
            assertPrints(run(Participant.Observer.NONE, answer, PATIENT).exited(0), "[y/N]");
            assertTrue(source.isPrimary() && !target.isPrimary());
        }
        assertPrints(migrate(target, source).exited(3), "swapped");
        Action second = () -> assertPrints(migrate("--cut-over", source, target).exited(1), "another cut-over");
        run(once("after " + fence(), second), "yes\n", PATIENT).exited(0);
        assertEquals("2", target.text("INCR", "counter"));
        source.text("CONFIG", "SET", "maxmemory", 1000, "save", "");
        assertPrints(migrate("--no-scan", target, source).exited(3), "would evict keys", "would lose all data");
        source.text("CONFIG", "SET", "maxmemory", 0, "save", "3600 1");
        target.text("ACL", "SETUSER", "default", "-saverole");
        assertPrints(
                migrate("--cut-over", "--no-scan", target, source).exited(0), target + " cannot save its new role");
    }

    @Test
    @Tag("full")
    void canBeRepeatedAfterAKillAtAnyStep() throws Exception {
        failAtEachStep(true);
    }

    @Tag("full")
    @Test
    void errorRestoresTheSourceOnlyBeforeThePromotion() throws Exception {
        failAtEachStep(false);
    }

    private void failAtEachStep(boolean kills) throws Exception {
        killAt("after " + target + " REPLICAOF", PATIENT);
        int step = 0;
        while (failsAt(step, kills)) {
            failsAt(step, kills); // on the way back
            step++;
        }
        assertTrue(step >= 14, "steps: " + step);
    }

    /** Exchanges the roles, with a fault at an event of the first run. Returns false if it has fewer events. */
    private boolean failsAt(int step, boolean kills) throws Exception {
        List<String> events = new ArrayList<>();
        Participant.Observer fault = event -> {
            assertFalse(source.isPrimary() && target.isPrimary(), event);
            events.add(event);
            if (events.size() == step + 1 && kills) {
                throw new Killed();
            } else if (events.size() == step + 1) {
                throw new IOException("injected " + event);
            }
        };
        CommandRun first = run(
                event -> {
                    if (events.isEmpty()) {
                        source.text("INCR", "counter");
                    }
                    fault.at(event);
                },
                "y",
                PATIENT);
        if (!kills && !events.contains("before " + target + " REPLICAOF NO ONE")) {
            assertPrints(first.exited(1), "is still the primary");
            source.text("INCR", "counter");
        } else if (!kills) {
            assertTrue(target.isPrimary(), first::toString);
        }
        long count = Long.parseLong(source.text("GET", "counter"));
        if (target.isPrimary()) {
            assertEquals(++count, target.call("INCR", "counter"));
        }
        run(Participant.Observer.NONE, "y", PATIENT).exited(0);
        assertEquals(count + 1, target.call("INCR", "counter"), events::toString);
        source.awaitReply("" + (count + 1), "GET", "counter");
        assertTrue(source.reply("INCR", "counter").contains("READONLY"));
        Node former = source;
        source = target;
        target = former;
        return events.size() > step;
    }

    /** Acknowledges a write that the target cannot receive, as if the pause had expired. */
    private void writePastThePause() throws IOException {
        source.text("CLIENT", "UNPAUSE");
        source.text("ACL", "SETUSER", "default", "-psync", "-sync");
        source.text("CLIENT", "KILL", "TYPE", "replica");
        source.text("INCR", "counter");
    }

    @Test
    void restoresTheSourceAndTriesAgainIfTheTargetLacksItsLastWrite() throws IOException {
        Participant.Observer write = once("before " + fence(), this::writePastThePause);
        Participant.Observer repair =
                once("after " + source + " REPLICAOF NO ONE", () -> source.text("ACL", "SETUSER", "default", "+@all"));
        CommandRun run = run(
                event -> {
                    write.at(event);
                    repair.at(event);
                },
                "y",
                "--max-pause=200");
        assertPrints(run.exited(0), "the writes were resumed");
        assertEquals("3", target.text("INCR", "counter"));
    }

    /** Migrates to Cairn, so that the next run migrates back. */
    private void prepareTheWayBack() {
        run(Participant.Observer.NONE, "y", PATIENT).exited(0);
        Node redis = source;
        source = target;
        target = redis;
    }

    @Test
    void cairnSourceWithoutAFileRestartsAsAReplica() throws IOException {
        prepareTheWayBack();
        killAt("before " + source + " CLIENT UNPAUSE", PATIENT);
        source.kill();
        assertFalse(source.start().isPrimary());

        run(Participant.Observer.NONE, "y", PATIENT).exited(0);
        source.kill();
        assertEquals("" + target.port(), source.start().field("master_port"));
    }

    @Test
    void wayBackSavesAgainAfterAnotherFullResync() throws IOException {
        prepareTheWayBack();
        target.text("CONFIG", "SET", "repl-diskless-load", "swapdb");
        Action resync = () -> {
            target.promote();
            target.text("SET", "counter", "diverged");
            source.text("INCR", "counter");
            target.follow(source);
        };
        run(once("after " + target + " BGSAVE", resync), "n", PATIENT).exited(0);
        source.kill();
        target.kill();
        assertEquals("2", target.start().text("GET", "counter"));
    }

    @Test
    void wayBackNamesAnAofRewriteInProgress() throws IOException {
        prepareTheWayBack();
        Action begin = () -> target.text("CONFIG", "SET", "rdb-key-save-delay", 600_000_000, "appendonly", "yes");
        Action end = () -> target.text("CONFIG", "SET", "rdb-key-save-delay", 0, "appendonly", "no");
        Participant.Observer rewrite = once("before " + fence(), begin);
        Participant.Observer cancel = once("after " + source + " CLIENT UNPAUSE", end);
        Participant.Observer both = event -> {
            rewrite.at(event);
            cancel.at(event);
        };
        assertPrints(run(both, "y", PATIENT).exited(0), "has not finished rewriting its AOF");
    }

    @Test
    void restoresTheSourceIfThePromotionIsRefused() throws IOException {
        Action forbid = () -> target.text("ACL", "SETUSER", "default", "-replicaof");
        assertPrints(run(once("after " + fence(), forbid), "y", PATIENT).exited(1), "NOPERM", "is still the primary");
        assertEquals("2", source.text("INCR", "counter"));
        source.kill();
        assertTrue(source.start().isPrimary());
    }

    @Test
    void sourceThatRestartsEmptyAfterItsDemotionIsNotPromoted() throws IOException {
        killAt("before " + target + " REPLICAOF NO ONE", PATIENT);
        assertPrints(
                migrate("--cut-over", source, "localhost:" + target.port()).exited(1), "for a server on 127.0.0.1");
        source.kill();
        Files.delete(source.directory().resolve("dump.rdb"));
        source.start();
        assertPrints(run(Participant.Observer.NONE, "y", "--max-pause=1").exited(1), "the one with the newer data");
        assertFalse(source.isPrimary());
        assertEquals("1", target.text("GET", "counter"));
    }

    @Test
    void targetThatRestartsBeforeItsPromotionTakesOverOnlyWithItsData() throws IOException {
        Path data = target.directory();
        Action restartEmpty = () -> {
            target.kill();
            target.directory(testbed.directory().resolve("empty")).start();
        };
        assertPrints(
                run(once("before " + target + " REPLICAOF NO ONE", restartEmpty), "y", PATIENT)
                        .exited(1),
                "the one with the newer data");
        assertEquals("1", source.text("GET", "counter"));
        target.kill();
        run(Participant.Observer.NONE, "y", PATIENT).exited(1);
        assertFalse(source.isPrimary());
        target.directory(data).start();
        run(Participant.Observer.NONE, "y", PATIENT).exited(0);
        assertEquals("2", target.text("INCR", "counter"));
    }

    @Tag("full")
    @Test
    void createsTheGroupAfterKills() throws IOException {
        NodeGroup nodes = testbed.add(3, Program.IN_PROCESS, Presets.group(Presets.NEVER_MILLIS, Presets.patient(1)))
                .start();
        target = nodes.get(0);
        String[] more = {nodes.get(1).address(), nodes.get(2).address(), PATIENT};
        killAt("after " + nodes.get(1) + " REPLICAOF", more);
        killAt("after " + fence(), more);
        assertPrints(
                migrate("--cut-over", source, nodes.get(1), target, nodes.get(2))
                        .exited(1),
                "in the same order");
        killAt("after " + target + " REPLICAOF NO ONE", more);
        killAt("after " + source + " REPLICAOF", more);
        killAt("before " + source + " CLIENT UNPAUSE", more);
        run(Participant.Observer.NONE, "y", more).exited(0);
        assertEquals("2", new StandaloneGroup(nodes).awaitHealthy().text("INCR", "counter"));
    }
}
