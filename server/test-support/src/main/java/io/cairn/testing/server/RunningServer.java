package io.cairn.testing.server;

import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.platform.threads.TaskScheduler;
import io.cairn.platform.time.Clock;
import io.cairn.server.Server;
import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.ClusterStart;
import io.cairn.server.command.Command;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.session.Session;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A server in this process on a free port, with its data in a temporary directory.
 *
 * <p><i>Confined to the test's thread.</i>
 */
public final class RunningServer implements AutoCloseable {
    private final Path directory;
    private final Server server;
    private final CountDownLatch shutdown;

    private RunningServer(Path directory, Server server, CountDownLatch shutdown) {
        this.directory = directory;
        this.server = server;
        this.shutdown = shutdown;
    }

    /** Starts one with these directives on top of those that a test wants anyway. */
    public static RunningServer start(String... directives) throws IOException {
        return start(Clock.SYSTEM, directives);
    }

    /** Starts a server on a clock that the test controls. */
    public static RunningServer start(Clock clock, String... directives) throws IOException {
        return start(null, clock, StepObserver.NONE, directives);
    }

    /** Starts a server with an observer of its steps. */
    public static RunningServer start(StepObserver steps, String... directives) throws IOException {
        return start(null, Clock.SYSTEM, steps, directives);
    }

    /** Starts a server on a clock that the test controls, with an observer of its steps. */
    public static RunningServer start(Clock clock, StepObserver steps, String... directives) throws IOException {
        return start(null, clock, steps, directives);
    }

    /** Starts a cluster node that knows no other nodes. Its node timeout is too long for a slow machine to cause a failover. */
    public static RunningServer clusterNode(String... directives) throws IOException {
        return clusterNode(StepObserver.NONE, directives);
    }

    /** The same, with an observer of the engine's steps. */
    public static RunningServer clusterNode(StepObserver steps, String... directives) throws IOException {
        List<String> all = new ArrayList<>(List.of("--cluster-enabled", "yes", "--cluster-node-timeout", "600000"));
        all.addAll(List.of("--cluster-port", Integer.toString(FreePort.find())));
        all.addAll(List.of(directives));
        return start(steps, all.toArray(String[]::new));
    }

    /** A node of the cluster that {@code cluster} makes. */
    public static RunningServer inCluster(ClusterStart cluster, String... directives) throws IOException {
        List<String> all = new ArrayList<>(List.of("--cluster-enabled", "yes"));
        all.addAll(List.of(directives));
        return start(cluster, Clock.SYSTEM, StepObserver.NONE, all.toArray(String[]::new));
    }

    private static RunningServer start(
            @Nullable ClusterStart cluster, Clock clock, StepObserver steps, String... directives) throws IOException {
        Path directory = Files.createTempDirectory("cairn");
        List<String> args = new ArrayList<>(List.of("--port", "0", "--bind", "127.0.0.1"));
        args.addAll(List.of("--dir", directory.toString(), "--enable-debug-command", "yes", "--io-threads", "2"));
        args.addAll(List.of("--enable-protected-configs", "yes"));
        args.addAll(List.of("--min-free-disk-bytes", "0", "--disk-threads", "4"));
        boolean hasFile = directives.length > 0 && !directives[0].startsWith("-");
        args.addAll(List.of(directives).subList(hasFile ? 1 : 0, directives.length));
        if (hasFile) {
            args.add(0, directives[0]);
        }
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, args.toArray(String[]::new));
        CountDownLatch shutdown = new CountDownLatch(1);
        return new RunningServer(
                directory,
                Server.start(configuration, (save, force) -> shutdown.countDown(), steps, cluster, clock),
                shutdown);
    }

    /** In memory, without a log: nothing but sockets and commands. */
    public static RunningServer inMemory(String... directives) throws IOException {
        List<String> all = new ArrayList<>(List.of("--engine", "memory", "--wal", "no"));
        all.addAll(List.of(directives));
        return start(all.toArray(String[]::new));
    }

    /** Waits until SHUTDOWN wants the process to end; the test does that. */
    public void awaitShutdown() throws InterruptedException {
        if (!shutdown.await(Await.PATIENCE_MILLIS, TimeUnit.MILLISECONDS)) {
            throw new AssertionError("SHUTDOWN does not come to an end");
        }
    }

    /** Ends the server as a process that ends does, and leaves its files until {@link #close}. */
    public void end() throws IOException {
        server.close();
    }

    /** All commands, subcommands too, but not what only holds them. */
    public List<Command> commands() {
        return server.commands().stream()
                .flatMap(command -> Stream.concat(Stream.of(command), command.subcommands().stream()))
                .filter(command -> command.handler() != null)
                .toList();
    }

    public int port() {
        return server.port();
    }

    public Collection<Session> sessions() {
        return server.sessions();
    }

    /** What it does in a cluster; it must be in one. */
    public ClusterControl cluster() {
        return Objects.requireNonNull(server.cluster());
    }

    public EngineContext context() {
        return server.engine().context();
    }

    /** Controls the server's periodic tasks. */
    public TaskScheduler scheduler() {
        return context().scheduler();
    }

    /** Waits until the periodic tasks that are not held have done the work that is due. */
    public void awaitIdle() {
        scheduler().awaitIdle();
    }

    /**
     * Holds the tasks that flush, so that later writes are only in the WAL until a memtable is full. The server can shut down
     * without closing the result, which releases them.
     */
    public Closeable holdFlushes() {
        List<TaskScheduler.Hold> holds =
                List.of(scheduler().hold("wal-retention"), scheduler().hold("garbage"));
        scheduler().awaitIdle("wal-retention"); // An image or a flush can outlast the round that began it.
        return () -> holds.forEach(TaskScheduler.Hold::close);
    }

    /** Runs SCRUB to its end. */
    public void scrub() throws IOException {
        scheduler().awaitIdle("scrub");
        try (RespClient client = new RespClient(port())) {
            client.succeed("SCRUB");
        }
        scheduler().awaitIdle("scrub");
    }

    /** Where its data is. */
    public Path directory() {
        return directory;
    }

    /** A new client. */
    public RawClient connect() throws IOException {
        return new RawClient(port());
    }

    @Override
    public void close() throws IOException {
        server.close();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        }
    }
}
