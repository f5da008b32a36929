package io.cairn.checks.launch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Processes;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/**
 * Runs command lines with bash in a temporary directory, as a user would. The launchers are on the PATH and under {@code bin/}, and use the
 * jar that this build has packaged.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class Shell implements AutoCloseable {
    static final Path ROOT =
            Path.of(Objects.requireNonNull(System.getProperty("cairn.root"), "the build sets cairn.root"));

    private final Path directory;
    private final List<Job> jobs = new ArrayList<>();
    private final Map<String, String> exported = new HashMap<>();

    /** A command that has been started, with the file that receives its output. */
    record Job(String command, Process process, Path log) {
        String output() throws IOException {
            return new String(Files.readAllBytes(log), StandardCharsets.UTF_8);
        }

        int awaitExit() throws IOException {
            Await.await("the exit of " + command + ", see " + log, () -> !process.isAlive());
            return process.exitValue();
        }

        /** Sends SIGTERM and requires a clean shutdown. */
        void stop() throws IOException {
            process.destroy();
            assertEquals(0, awaitExit(), command + "\n" + output());
        }

        void kill() {
            List<ProcessHandle> children = process.descendants().toList();
            Processes.kill(process);
            children.forEach(ProcessHandle::destroyForcibly);
        }
    }

    Shell(Path directory) throws IOException {
        this.directory = directory;
        for (String name : List.of("bin", "server")) {
            Files.createSymbolicLink(directory.resolve(name), ROOT.resolve(name));
        }
    }

    /** Sets an environment variable for the commands that follow. */
    void export(String name, String value) {
        exported.put(name, value);
    }

    Job start(String command) throws IOException {
        Path log = Files.createTempFile(directory, "output", ".log");
        ProcessBuilder builder = new ProcessBuilder("bash", "-c", command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        Map<String, String> environment = builder.environment();
        environment.put(
                "PATH", ROOT.resolve("bin") + ":" + System.getProperty("java.home") + "/bin:" + System.getenv("PATH"));
        environment.put("CAIRN_NO_BUILD", "1");
        // These processes are too short-lived for the optimizing compiler.
        environment.merge("CAIRN_JAVA_OPTS", " -XX:TieredStopAtLevel=1", String::concat);
        environment.put("REDISCLI_CLUSTER_YES", "1");
        environment.putAll(exported);
        Job job = new Job(command, builder.start(), log);
        jobs.add(job);
        job.process().getOutputStream().close();
        return job;
    }

    /** Runs a command that must succeed, and returns its output. */
    String run(String command) throws IOException {
        Job job = start(command);
        assertEquals(0, job.awaitExit(), command + "\n" + job.output());
        return job.output();
    }

    /** Starts a Cairn or Redis server and waits until it accepts connections. */
    Job startServer(String command) throws IOException {
        return startServer(command, "ready to accept connections");
    }

    /** Starts a server and waits until its output, in lower case, contains {@code ready}. */
    Job startServer(String command, String ready) throws IOException {
        Job job = start("exec " + command);
        Await.awaitText(ready, () -> {
            assertTrue(job.process().isAlive(), command + "\n" + job.output());
            return job.output().toLowerCase(Locale.ROOT);
        });
        return job;
    }

    @Override
    public void close() throws IOException {
        jobs.forEach(Job::kill);
        Files.delete(directory.resolve("bin"));
        Files.delete(directory.resolve("server"));
    }
}
