package io.cairn.bench.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisException;

/**
 * A server that runs as a child process, with a port and directory that stay the same across restarts.
 *
 * <p>Life cycle: {@link #start} followed by {@link #kill} or {@link #stop}, any number of times. {@link #close} kills
 * the server, and so does a shutdown hook if this process exits first.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class ServerProcess implements AutoCloseable {
    private static final long READY_TIMEOUT_MILLIS = 600_000;
    private static final long STOP_TIMEOUT_SECONDS = 60;

    private final String name;
    private final List<String> command;
    private final Path directory;
    private final int port;
    private final Map<String, String> environment = new HashMap<>();
    private @Nullable Process process;
    private @Nullable MemoryLimit limit;

    private ServerProcess(String name, List<String> command, Path directory, int port) {
        this.name = name;
        this.command = command;
        this.directory = directory;
        this.port = port;
        Runtime.getRuntime().addShutdownHook(new Thread(this::kill, "kill-" + name));
    }

    /** Prepares a Cairn server from the checkout at {@code root}, without starting it. */
    public static ServerProcess cairn(String name, Path root, Path directory, int port, String... directives)
            throws IOException {
        return peer(name, root.resolve("bin/cairn-server").toString(), directory, port, directives);
    }

    /** Prepares a server that accepts Redis's directives, without starting it. */
    public static ServerProcess peer(String name, String program, Path directory, int port, String... directives)
            throws IOException {
        Files.createDirectories(directory);
        List<String> command = new ArrayList<>(List.of(program, "--port", Integer.toString(port)));
        Collections.addAll(command, "--bind", "127.0.0.1", "--dir", directory.toString());
        Collections.addAll(command, directives);
        return new ServerProcess(name, command, directory, port);
    }

    /** Returns a port that is currently free. */
    public static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }

    /** Sets an environment variable, effective from the next start. */
    public ServerProcess environment(String variable, String value) {
        environment.put(variable, value);
        return this;
    }

    /** Runs the server under a memory limit, which is closed with it. */
    ServerProcess within(MemoryLimit group) {
        limit = group;
        command.addAll(0, group.prefix());
        return this;
    }

    /** Returns how often the kernel has killed the server at its memory limit. */
    public long oomKills() throws IOException {
        return limit == null ? 0 : limit.kills();
    }

    /** Starts the server and waits until it answers PING. Returns the elapsed milliseconds. */
    public long start(String... moreDirectives) throws IOException, InterruptedException {
        List<String> line = new ArrayList<>(command);
        line.addAll(List.of(moreDirectives));
        ProcessBuilder builder = new ProcessBuilder(line)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log().toFile()));
        builder.environment().putAll(environment);
        long started = System.nanoTime();
        Process child = builder.start();
        process = child;
        while (!answers()) {
            if (!child.isAlive()) {
                throw new IOException(name + " exited with status " + child.exitValue() + ", see " + log());
            }
            long waitedMillis = (System.nanoTime() - started) / 1_000_000;
            if (waitedMillis > READY_TIMEOUT_MILLIS) {
                throw new IOException(name + " does not answer after " + waitedMillis + " ms, see " + log());
            }
            Thread.sleep(5);
        }
        return (System.nanoTime() - started) / 1_000_000;
    }

    private boolean answers() {
        try (Jedis jedis = client()) {
            return jedis.ping().equals("PONG");
        } catch (JedisException e) {
            return false; // It is not listening yet, or is still loading.
        }
    }

    /** Kills the server with SIGKILL. */
    public void kill() {
        Process child = process;
        if (child != null && child.isAlive()) {
            child.destroyForcibly();
            await(child);
        }
    }

    /** Stops the server with SIGTERM. */
    public void stop() {
        Process child = process;
        if (child != null && child.isAlive()) {
            child.destroy();
            await(child);
        }
    }

    /** Sends SIGSTOP. */
    public void suspend() throws IOException, InterruptedException {
        Program.run("kill", "-STOP", pid()).orThrow();
    }

    /** Sends SIGCONT. */
    public void resume() throws IOException, InterruptedException {
        Program.run("kill", "-CONT", pid()).orThrow();
    }

    /** Returns whether the process exists, even if it is suspended. */
    public boolean isRunning() {
        return process != null && process.isAlive();
    }

    /** Returns the exit status of a server that has been started and has exited. */
    public int exitStatus() {
        return Objects.requireNonNull(process).exitValue();
    }

    private void await(Process child) {
        try {
            if (!child.waitFor(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                child.destroyForcibly();
                throw new IllegalStateException(name + " did not exit within " + STOP_TIMEOUT_SECONDS + " s");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            child.destroyForcibly();
        }
    }

    /** Opens a new connection. */
    public Jedis client() {
        return new Endpoint("127.0.0.1", port).client();
    }

    /** Returns an INFO field, or null if it is absent. */
    public @Nullable String info(String section, String field) {
        return new Endpoint("127.0.0.1", port).info(section, field);
    }

    /** Returns a numeric INFO field, or 0 if it is absent. */
    public long number(String section, String field) {
        return Long.parseLong(Objects.requireNonNullElse(info(section, field), "0"));
    }

    /** Runs a command on a new connection, and returns its reply as text. */
    public String call(String commandName, Object... arguments) {
        String[] words = Stream.of(arguments).map(String::valueOf).toArray(String[]::new);
        try (Jedis jedis = client()) {
            Object reply = jedis.sendCommand(() -> commandName.getBytes(UTF_8), words);
            return reply instanceof byte[] bytes ? new String(bytes, UTF_8) : String.valueOf(reply);
        }
    }

    public long keys() {
        return Long.parseLong(call("DBSIZE"));
    }

    /** Returns the end of the server's replication stream. */
    public long offset() {
        return number("replication", "master_repl_offset");
    }

    /** Returns the offset that a replica has applied. */
    public long applied() {
        return number("replication", "slave_repl_offset");
    }

    public boolean isLinkUp() {
        return "up".equals(info("replication", "master_link_status"));
    }

    /** Returns the CPU time since the server started, in nanoseconds. */
    public long cpuNanos() {
        return cpuNanos(pid());
    }

    static long cpuNanos(long pid) {
        return ProcessHandle.of(pid)
                .flatMap(process -> process.info().totalCpuDuration())
                .map(Duration::toNanos)
                .orElse(0L);
    }

    /** Returns the display name. */
    public String name() {
        return name;
    }

    /** Returns the port on 127.0.0.1. */
    public int port() {
        return port;
    }

    /** Returns the data directory. */
    public Path directory() {
        return directory;
    }

    /** Returns the file that captures the server's output. */
    public Path log() {
        return directory.resolveSibling(directory.getFileName() + ".log");
    }

    /** Returns the process ID of the running server. */
    public long pid() {
        Process child = process;
        if (child == null) {
            throw new IllegalStateException(name + " was never started");
        }
        return child.pid();
    }

    @Override
    public void close() throws IOException {
        kill();
        if (limit != null) {
            limit.close();
        }
    }
}
