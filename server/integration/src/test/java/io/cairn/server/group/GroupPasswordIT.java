package io.cairn.server.group;

import static io.cairn.testing.nodes.ConfiguredGroup.initial;
import static io.cairn.testing.nodes.ConfiguredGroup.tool;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.tool.Console;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.ConfiguredGroup;
import io.cairn.testing.nodes.LoginSetup;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.NumberedKeys;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.StickyClient;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.nodes.TrackingWriter;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.CommandRun;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

/** Runs {@code cairn group password}, also with faults. */
class GroupPasswordIT {
    private static final String NEW = "n\u00e9w \"pass\" #1";

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private ConfiguredGroup group;

    static List<LoginSetup> setups() {
        return Tier.rotate(1, LoginSetup.all());
    }

    private NodeGroup create(Program program, LoginSetup setup) throws IOException {
        group = new ConfiguredGroup(testbed, program, setup);
        return group.nodes();
    }

    private Object[] arguments(String password, Object... more) throws IOException {
        Path file = Files.writeString(testbed.directory().resolve("password"), password + "\n");
        return Stream.concat(
                        Stream.of(
                                "group", "password", "-p", group.nodes().get(1).port(), "--password-file", file),
                        Stream.of(more))
                .toArray();
    }

    @ParameterizedTest
    @MethodSource("setups")
    void changesEachUserWithoutRefusingAWrite(LoginSetup setup) throws IOException {
        NodeGroup nodes = create(Program.IN_PROCESS, setup);
        List<String> users = List.of("app", "replica", "default");
        StickyClient client = new StickyClient(nodes.get(0)::port, Await.PATIENCE_MILLIS);
        client.call("", "AUTH", "app", initial("app"));
        try (TrackingWriter writer = new TrackingWriter(client, new NumberedKeys("key:"), 2)) {
            for (String user : users) {
                CommandRun.withPassword(initial("default"), arguments(NEW, user))
                        .exited(0);
                group.assertLogin(true, user, initial(user));
                group.assertLogin(true, user, NEW);
                for (int i = 0; i < 2; i++) { // at last with a login that the command has revoked
                    CommandRun.withPassword(initial("default"), arguments(NEW, user, "--finish"))
                            .exited(0);
                }
                group.assertLogin(false, user, initial(user));
                writer.awaitWrites(5);
            }
            assertEquals(0, writer.observe().errors());
        }
        for (Node node : nodes) {
            if (setup.hasAclFile()) {
                ConfiguredGroup.edit(group.userFile(node), "^user default .*", "");
                node.text("ACL", "LOAD");
                group.assertLogin(false, "default", initial("default"));
            }
            assertFalse(Files.readString(group.configFile(node)).contains("old-"));
            group.restart(node);
        }
        for (String user : users) {
            group.assertLogin(true, user, NEW);
            group.assertLogin(false, user, initial(user));
        }
        new StandaloneGroup(nodes).awaitHealthy();
    }

    /** Ends the command as SIGKILL would, since it has no state of its own and undoes nothing. */
    private static final class Killed extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    /** Restarts the node of one step right after it. Returns false if the command has fewer steps. */
    private boolean runWithFault(int step, boolean killsCommand, Object[] arguments) throws Exception {
        AtomicInteger left = new AtomicInteger(step);
        GroupPasswordCommand command = new GroupPasswordCommand(Console.of(System.out, System.out), done -> {
            if (left.decrementAndGet() == 0) {
                restartNodeOf(done);
                if (killsCommand) {
                    throw new Killed();
                }
            }
        });
        new CommandLine(command)
                .parseArgs(Stream.concat(
                                Stream.of(arguments).skip(2).map(Object::toString),
                                Stream.of("--user", ConfiguredGroup.ADMIN, "--askpass"))
                        .toArray(String[]::new));
        InputStream former = System.in;
        System.setIn(new ByteArrayInputStream(ConfiguredGroup.ADMIN.getBytes(UTF_8)));
        try {
            assertEquals(0, command.call());
        } catch (Killed e) {
            tool(arguments).exited(0);
        } finally {
            System.setIn(former);
        }
        return left.get() <= 0;
    }

    private void restartNodeOf(String step) {
        try {
            group.restart(group.nodes().stream()
                    .filter(node -> step.startsWith(node + " "))
                    .findFirst()
                    .orElseThrow());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void survivesFaults(String user, int firstStep, int stride) throws Exception {
        String old = initial(user);
        boolean hasStep = true;
        for (int step = firstStep; hasStep; step += stride) {
            String next = "password" + step;
            runWithFault(step, step % 2 == 0, arguments(next, user));
            group.assertLogin(true, user, old);
            hasStep = runWithFault(step, step % 2 == 1, arguments(next, user, "--finish"));
            group.assertLogin(true, user, next);
            group.assertLogin(false, user, old);
            old = next;
        }
    }

    @ParameterizedTest
    @MethodSource("setups")
    void canBeRepeatedAfterAFaultAtAnyStep(LoginSetup setup) throws Exception {
        create(Program.IN_PROCESS, setup);
        int stride = Tier.choose(7, 1);
        int first = Tier.rotate(1, IntStream.rangeClosed(1, stride).boxed().toList())
                .get(0);
        survivesFaults(setup.shares() ? "default" : setup.replicationUser(), first, stride);
    }

    @Test
    @Tag("full")
    void canBeRepeatedAfterSigkillOfANode() throws Exception {
        create(Program.CAIRN, new LoginSetup(false, true, true));
        survivesFaults("default", 7, 3);
    }

    @Test
    void leavesTheAclFilesAloneIfAConfigurationIsReadOnly() throws IOException {
        NodeGroup nodes = create(Program.IN_PROCESS, new LoginSetup(false, true, false));
        Files.createDirectory(Path.of(group.configFile(nodes.get(2)) + ".tmp"));
        tool(arguments(NEW, "default")).exited(1).assertOneLine(nodes.get(2) + " cannot save");
        for (Node node : nodes) {
            assertFalse(Files.readString(group.userFile(node)).contains("user default"));
        }
    }

    @Test
    void warnsThatItOverridesAnIncludedFile() throws IOException {
        Node node =
                create(Program.IN_PROCESS, new LoginSetup(true, false, false)).get(2);
        Path included =
                Files.writeString(testbed.directory().resolve("secret.conf"), "requirepass " + initial("default"));
        ConfiguredGroup.edit(group.configFile(node), "^requirepass .*", "include " + included);
        group.restart(node);
        String messages = tool(arguments(NEW, "app")).exited(0).messages();
        assertTrue(messages.contains("warning: CONFIG REWRITE has saved the passwords of " + node), messages);
    }

    @Test
    void refusesWhatItCannotCompleteBeforeAnyChange() throws IOException {
        NodeGroup nodes = create(Program.IN_PROCESS, new LoginSetup(true, true, true));
        Node last = nodes.get(2);
        CommandRun.of(arguments(NEW, "-a", "secret")).exited(2).assertOneLine("no password from the command line");
        CommandRun.of(arguments(NEW, "-u", "redis://secret@127.0.0.1"))
                .exited(2)
                .assertOneLine("no password from");
        tool(arguments(NEW, "nobody")).exited(1).assertOneLine("no user of that name");
        tool(arguments(NEW, "--finish")).exited(1).assertOneLine("without --finish first");
        nodes.get(0).text("ACL", "SETUSER", "open", "on", "nopass");
        tool(arguments(NEW, "open")).exited(1).assertOneLine("needs no password");

        group.restart(last, "--requirepass", initial("default"), "--masterauth", initial("replica"));
        for (String user : List.of("default", "replica")) {
            tool(arguments(NEW, user))
                    .exited(1)
                    .assertOneLine(
                            last + " takes this password from its arguments", "Rotate the password", "By restarts");
            group.assertLogin(false, user, NEW);
        }

        group.restart(last);
        Files.createDirectory(Path.of(group.userFile(last) + ".tmp")); // permissions would not stop root
        tool(arguments(NEW, "replica")).exited(1).assertOneLine(last + " cannot save", "By restarts");
        group.assertLogin(false, "replica", NEW);
        assertTrue(tool(arguments(NEW, "app")).exited(0).messages().contains("warning: " + last + " cannot save"));

        last.stop();
        assertTrue(tool(arguments(NEW, "app", "--finish", "--timeout", 1))
                .exited(1)
                .messages()
                .contains(last + ", which is down"));
        group.assertLogin(true, "app", initial("app"));
        last.start();
        tool(arguments(NEW, "app", "--finish")).exited(0);
        group.restart(last);
        group.assertLogin(false, "app", initial("app"));

        last.text("CONFIG", "SET", "masterauth", "wrong");
        tool(arguments(NEW, "app")).exited(1).assertOneLine("refuses the masterauth of " + last);
    }
}
