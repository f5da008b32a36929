package io.cairn.server.crash;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.testing.Processes;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.JavaCommand;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A server in a child process, on a free port.
 *
 * <p>Life cycle: {@link #start} waits until the server listens or has exited. It then runs until {@link #kill} or until
 * it exits; {@link #close} also kills it.
 *
 * <p><i>Thread-safe.</i>
 */
final class ServerChild implements AutoCloseable {
    private final Process process;
    private final Path log;
    private final int port;

    private ServerChild(Process process, Path log, int port) {
        this.process = process;
        this.log = log;
        this.port = port;
    }

    /** Starts one on a data directory, with its messages in {@code log}; it may be told to halt at a step. */
    static ServerChild start(Path directory, Path log, @Nullable Step step, long passage, List<String> directives)
            throws IOException {
        return start(directory, log, step, passage, CrashChild.Way.HALT, directives, Map.of());
    }

    /** Starts a server in which a thread blocks forever when it reaches a step. */
    static ServerChild stalling(Path directory, Path log, Step step, long passage, List<String> directives)
            throws IOException {
        return start(directory, log, step, passage, CrashChild.Way.STALL, directives, Map.of());
    }

    /** Starts one that meets a storage failure when it passes a step. */
    static ServerChild failing(Path directory, Path log, Step step, long passage, List<String> directives)
            throws IOException {
        return start(directory, log, step, passage, CrashChild.Way.FAIL, directives, Map.of());
    }

    /** Starts a server whose syncs are recorded for a power loss. */
    static ServerChild watched(Path directory, Path log, PowerLoss power, List<String> directives) throws IOException {
        return start(directory, log, null, 0, CrashChild.Way.HALT, directives, power.environment());
    }

    private static ServerChild start(
            Path directory,
            Path log,
            @Nullable Step step,
            long passage,
            CrashChild.Way way,
            List<String> directives,
            Map<String, String> environment)
            throws IOException {
        List<String> flags = new ArrayList<>();
        flags.add("-Djava.io.tmpdir=" + System.getProperty("java.io.tmpdir"));
        if (step != null) {
            flags.add("-Dcrash.step=" + step);
            flags.add("-Dcrash.passage=" + passage);
            flags.add("-Dcrash.way=" + way);
        }
        List<String> arguments =
                new ArrayList<>(List.of("--port", "0", "--bind", "127.0.0.1", "--dir", directory.toString()));
        arguments.addAll(List.of("--io-threads", "2", "--disk-threads", "2", "--enable-debug-command", "yes"));
        arguments.addAll(List.of("--min-free-disk-bytes", "0", "--save", ""));
        arguments.addAll(directives);
        ProcessBuilder builder = new ProcessBuilder(JavaCommand.of(flags, CrashChild.class.getName(), arguments))
                .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.environment().putAll(environment);
        Process process = builder.start();
        BufferedReader out = process.inputReader(StandardCharsets.US_ASCII);
        String line = out.readLine();
        return new ServerChild(process, log, line == null ? -1 : Integer.parseInt(line));
    }

    /** Whether it got as far as to listen; else it ended before. */
    boolean listened() {
        return port > 0;
    }

    int port() {
        if (port < 0) {
            throw new AssertionError("server did not start, its messages:\n" + messages());
        }
        return port;
    }

    RespClient connect() throws IOException {
        return new RespClient(port());
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /** Waits for its end; its exit status. */
    int awaitEnd() throws InterruptedException {
        if (!process.waitFor(Await.PATIENCE_MILLIS, TimeUnit.MILLISECONDS)) {
            throw new AssertionError("server does not end, its messages:\n" + messages());
        }
        return process.exitValue();
    }

    /** Waits a while for its end; whether it came. */
    boolean endsWithin(long millis) throws InterruptedException {
        return process.waitFor(millis, TimeUnit.MILLISECONDS);
    }

    /** Ends it as a power switch would, but for the kernel. */
    void kill() throws InterruptedException {
        process.destroyForcibly();
        awaitEnd();
    }

    /** Its process. */
    ProcessHandle process() {
        return process.toHandle();
    }

    /** Asks it to end. */
    int terminate() throws InterruptedException {
        process.destroy();
        return awaitEnd();
    }

    /** What it logged, and what servers before it with the same file did. */
    String messages() {
        try {
            return Files.readString(log, StandardCharsets.UTF_8);
        } catch (IOException e) {
            return e.toString();
        }
    }

    @Override
    public void close() {
        Processes.kill(process);
    }
}
