package io.cairn.testing.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A server or a Sentinel of a {@link Testbed}. It keeps its ports, its data and its log across restarts. Changes of its
 * setup take effect at the next start.
 *
 * <p><i>Confined to the test's thread</i>, except for commands and queries.
 */
public final class Node extends Endpoint implements AutoCloseable {
    /** The address at which other nodes reach a node. */
    public record Route(String host, int port, int busPort) {}

    private final int port = FreePort.find();
    private final int busPort = FreePort.find();
    private final Path home;
    private final NodeProcess process;
    private final SlowableClock clock = new SlowableClock();
    private final List<String> directives = new ArrayList<>();
    private Program program;
    private Path directory;
    private List<String> wrapper = List.of();
    private final Map<String, String> environment = new HashMap<>();
    private boolean hasConfigFile;
    private @Nullable Path givenFile;
    private volatile int[] groupPorts = {0, 0};
    private volatile Route route = new Route("127.0.0.1", port, busPort);
    private volatile @Nullable FaultyDisk disk;
    private volatile @Nullable RunningServer server;
    private volatile StepObserver steps = StepObserver.NONE;
    private volatile String lastId = "";

    Node(Path home, Program program) throws IOException {
        this.home = home;
        this.program = program;
        directory = home.resolve(name());
        process = new NodeProcess(home.resolve(name() + ".log"));
        hasConfigFile = program.kind() == Program.Kind.SENTINEL;
    }

    String name() {
        return "node-" + port;
    }

    @Override
    public int port() {
        return port;
    }

    /** Returns the port for {@link #withGroupPorts}. */
    public int primaryPort() {
        return groupPorts[0];
    }

    /** Returns the port for {@link #withGroupPorts}. */
    public int discoveryPort() {
        return groupPorts[1];
    }

    /** Gives a node of a standalone group a primary port and a discovery port. */
    public Node withGroupPorts() throws IOException {
        groupPorts = new int[] {FreePort.find(), FreePort.find()};
        return with("--primary-port", "" + primaryPort(), "--discovery-port", "" + discoveryPort());
    }

    public int busPort() {
        return busPort;
    }

    public Route route() {
        return route;
    }

    /** Makes the harness give another address to the nodes that connect to this one. */
    public void route(Route other) {
        route = other;
    }

    public Path directory() {
        return directory;
    }

    /** Uses another data directory. */
    public Node directory(Path other) {
        directory = other;
        return this;
    }

    public boolean isCairn() {
        return program.kind() == Program.Kind.CAIRN;
    }

    /** Runs another program, such as a newer release. */
    public Node program(Program other) {
        program = other;
        return this;
    }

    /** Adds directives, in the form of the command line. They override earlier ones. */
    public Node with(String... more) {
        directives.addAll(List.of(more));
        return this;
    }

    /** Writes the directives to a file at the first start. Later starts read that file, as CONFIG REWRITE left it. */
    public Node withConfigFile() {
        hasConfigFile = true;
        return this;
    }

    /** Starts from a file that the test maintains, also in this process. The other directives override it. */
    public Node withFile(Path file) {
        givenFile = file;
        return this;
    }

    /** Puts the data of a process on a {@link FaultyDisk}. Such a node may exit by itself. */
    public Node withFaultyDisk() throws IOException, InterruptedException {
        FaultyDisk faulty = new FaultyDisk(directory, home);
        disk = faulty;
        return directory(faulty.data()).withEnvironment(faulty.environment());
    }

    /** Adds environment variables of the process. */
    public Node withEnvironment(Map<String, String> variables) {
        environment.putAll(variables);
        return this;
    }

    /** Puts a command in front of the command line. It must execute the rest in its own process. */
    public void wrap(List<String> command) {
        wrapper = List.copyOf(command);
    }

    public FaultyDisk disk() {
        return Objects.requireNonNull(disk, "the node has no faulty disk");
    }

    /** Returns the running server of {@link Program#IN_PROCESS}. Its data is in the {@link #directory()} of the node. */
    public RunningServer server() {
        return Objects.requireNonNull(server, "the node is not running in this process");
    }

    SlowableClock clock() {
        return clock;
    }

    /** Reports the engine's steps of a server in this process, from now on. */
    public void observe(StepObserver observer) {
        steps = observer;
    }

    /** Starts the node, with further directives for this run only, and waits until it has loaded its data. */
    public Node start(String... more) throws IOException {
        launch(more);
        awaitReady();
        return this;
    }

    /** Starts a {@link CrashingServer}, and waits until it {@link #hasStarted} or has exited. */
    public Node startOrExit() throws IOException {
        launch();
        Await.await("the start or the exit of " + this, () -> !isAlive() || hasStarted());
        return this;
    }

    /** Returns whether a {@link CrashingServer} has completed its start. It may have exited since. */
    public boolean hasStarted() throws IOException {
        return log().contains(CrashingServer.startedLine(process.latest().pid()));
    }

    public Node startAsReplicaOf(Node primary) throws IOException {
        return start("--replicaof", primary.route.host(), "" + primary.route.port());
    }

    /** Resumes the node if it is suspended, and starts it if it is down, without waiting for it. */
    public void revive() throws IOException {
        if (server == null && !process.isAlive()) {
            requireNoExit();
            launch();
        }
        resume();
    }

    private void launch(String... more) throws IOException {
        assertFalse(server != null || process.isAlive(), this + " is already running");
        List<String> arguments = new ArrayList<>(List.of("--bind", "127.0.0.1", "--port", "" + port));
        arguments.addAll(List.of("--dir", Files.createDirectories(directory).toString()));
        if (directives.contains("--cluster-enabled") || isInGroup()) {
            arguments.addAll(List.of("--cluster-port", "" + busPort));
        }
        Stream.of(program.defaults(), directives, List.of(more)).forEach(arguments::addAll);
        if (givenFile != null) {
            arguments.add(0, givenFile.toString());
        }
        if (program.equals(Program.IN_PROCESS)) {
            server = RunningServer.start(clock, new CurrentObserver(), arguments.toArray(String[]::new));
            return;
        }
        List<String> command = new ArrayList<>(wrapper);
        command.addAll(program.commandLine(hasConfigFile ? List.of(configFile(arguments)) : arguments));
        process.launch(command, environment);
    }

    /** Passes the engine's steps to the latest observer. */
    private final class CurrentObserver implements StepObserver {
        @Override
        public void at(Step step) {
            steps.at(step);
        }

        @Override
        public void mayBeOvertaken() {
            steps.mayBeOvertaken();
        }
    }

    private String configFile(List<String> arguments) throws IOException {
        Path file = home.resolve(name() + ".conf");
        if (!Files.exists(file)) {
            Files.writeString(
                    file,
                    arguments.stream()
                            .map(word -> word.startsWith("--") ? "\n" + word.substring(2) : " \"" + word + "\"")
                            .collect(Collectors.joining("", "", "\n")));
        }
        return file.toString();
    }

    void awaitReady() throws IOException {
        Await.await("the start of " + this, () -> {
            assertFalse(process.hasExited(), this + " exited during its start");
            try {
                if (server != null) { // a member of a group suspends its shared users until it is sure of them
                    return !Files.exists(directory().resolve("group-settings"))
                            || !ask("PING").contains("LOADING");
                }
                return !reply("PING").contains("LOADING");
            } catch (IOException e) {
                return false; // It does not listen yet.
            }
        });
    }

    /** Returns whether the node has been started and is not suspended. It fails if the node has exited by itself. */
    @Override
    public boolean isRunning() {
        requireNoExit();
        return isUp();
    }

    boolean isUp() {
        return server != null || (process.isAlive() && !process.isSuspended());
    }

    private void requireNoExit() {
        assertFalse(disk == null && process.hasExited(), () -> this + " exited by itself");
    }

    /** Shuts the node down if it is running. A process gets SIGTERM, and must exit with status 0. */
    public void stop() throws IOException {
        if (process.isAlive()) {
            assertEquals(0, process.terminate(), "the exit status of " + this);
        }
        kill();
    }

    /** Sends SIGKILL and waits for the exit. A server in this process is closed instead. */
    public void kill() throws IOException {
        process.kill();
        RunningServer running = server;
        if (running != null) {
            running.close();
            server = null;
        }
    }

    /** Kills the node before the end of the test. */
    @Override
    public void close() throws IOException {
        kill();
    }

    /** Sends SIGTERM, and returns the exit status. */
    public int terminate() throws IOException {
        return process.terminate();
    }

    /** Returns whether the node has a process, which may be suspended. */
    public boolean isAlive() {
        return process.isAlive();
    }

    /** Waits for at most the given time, and returns whether the process has exited. */
    public boolean exitsWithin(long millis) throws InterruptedException {
        return process.latest().waitFor(millis, TimeUnit.MILLISECONDS);
    }

    /** Waits until the process has exited, and returns its exit status. */
    public int awaitExit() throws InterruptedException {
        assertTrue(exitsWithin(Await.PATIENCE_MILLIS), this + " does not exit");
        return process.latest().exitValue();
    }

    /** Sends SIGSTOP. */
    public void suspend() throws IOException {
        assertNull(server, "only a process can be suspended");
        process.suspend(true);
    }

    /** Sends SIGCONT, if the process is suspended. */
    public void resume() throws IOException {
        process.suspend(false);
    }

    /** Writes a line to the standard input of the process. */
    public void input(String line) throws IOException {
        process.input(line);
    }

    /** Returns what the node's processes have logged. */
    public String log() throws IOException {
        return process.log();
    }

    /** Returns the cluster node ID, which is the last known one while the node is down. */
    public String id() throws IOException {
        Await.await("the ID of " + this, () -> {
            String reply = ask(busCommand(), "MYID");
            boolean isId = reply.matches("[0-9a-f]{40}");
            lastId = isId ? reply : lastId;
            return !lastId.isEmpty() && (isId || !isUp());
        });
        return lastId;
    }

    private boolean isInGroup() {
        return directives.contains("--group-enabled");
    }

    /** Returns the command that administers the node's bus: CLUSTER, or GROUP in a standalone group. */
    public String busCommand() {
        return isInGroup() ? "GROUP" : "CLUSTER";
    }

    String lastId() {
        return lastId;
    }
}
