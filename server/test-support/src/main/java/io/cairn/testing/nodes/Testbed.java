package io.cairn.testing.nodes;

import io.cairn.testing.Latin1;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.opentest4j.TestAbortedException;

/**
 * Owns the nodes of one test, their files, and whatever else must be closed after it. A test class declares it as
 * {@code @RegisterExtension final Testbed testbed = new Testbed();}.
 *
 * <p>After the test, the processes are killed and their files deleted. If the test has failed, the files stay, and the
 * log and the INFO of each node are copied below {@code target/failsafe-reports}. A suppressed exception of the failure
 * names both directories and shows the end of each log.
 *
 * <p><i>Confined to the test's thread.</i>
 */
public final class Testbed implements BeforeEachCallback, AfterEachCallback {
    private static final int SHOWN_LINES = 30;

    private final Path reports;
    private final List<Node> nodes = new ArrayList<>();
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final Map<String, String> lastInfo = new HashMap<>();
    private @Nullable Path directory;

    public Testbed() {
        this(Path.of("target", "failsafe-reports"));
    }

    Testbed(Path reports) {
        this.reports = reports.toAbsolutePath();
    }

    /** Returns a testbed for nodes that several tests share. The caller {@linkplain #stop stops} it and deletes the directory. */
    public static Testbed in(Path directory) {
        Testbed testbed = new Testbed();
        testbed.directory = directory;
        return testbed;
    }

    @Override
    public void beforeEach(ExtensionContext context) throws IOException {
        directory = Files.createTempDirectory("nodes");
    }

    /** Returns the parent of the nodes' data directories, in which the test may create files too. */
    public Path directory() {
        return Objects.requireNonNull(directory, "the testbed is not a registered extension");
    }

    /** Adds a node, which is not started yet. */
    public Node add(Program program, String... directives) throws IOException {
        Node node = new Node(directory(), program).with(directives);
        nodes.add(node);
        return node;
    }

    /** Adds one node for each program. */
    public NodeGroup add(List<Program> programs, String... directives) throws IOException {
        List<Node> added = new ArrayList<>();
        for (Program program : programs) {
            added.add(add(program, directives));
        }
        return new NodeGroup(added);
    }

    /** Adds equal nodes. */
    public NodeGroup add(int count, Program program, String... directives) throws IOException {
        return add(Collections.nCopies(count, program), directives);
    }

    /** Adds a node without save points on a data directory that other nodes may have used. */
    public Node addOn(Path data, Program program, List<String> directives) throws IOException {
        return add(program, "--disk-threads", "2", "--save", "")
                .with(directives.toArray(String[]::new))
                .directory(data);
    }

    /** Starts a {@link CrashingServer} without a fault on such a directory, and waits until it has started or exited. */
    public Node startOn(Path data, List<String> directives) throws IOException {
        return addOn(data, CrashingServer.PROGRAM, directives).startOrExit();
    }

    /** Starts cluster nodes in this process, which know no other node and never suspect one. */
    public NodeGroup startClusterNodes(int count, String... directives) throws IOException {
        return add(count, Program.IN_PROCESS, Presets.cluster(Presets.NEVER_MILLIS, directives))
                .start();
    }

    /** Returns all nodes that have been added. */
    public NodeGroup nodes() {
        return new NodeGroup(nodes);
    }

    /** Closes a resource after the test, before the nodes are killed and before the resources that were added earlier. */
    public <T extends AutoCloseable> T closeLater(T resource) {
        resources.push(resource);
        return resource;
    }

    /** Closes the resources and kills the nodes now, so that the test can inspect their files. */
    public void stop() {
        List<AutoCloseable> steps = new ArrayList<>(resources);
        resources.clear();
        for (Node node : nodes) {
            steps.add(0, () -> recordInfo(node));
            steps.add(node::kill);
        }
        List<Throwable> failures = new ArrayList<>();
        for (AutoCloseable step : steps) {
            try {
                step.close();
            } catch (Exception | AssertionError e) {
                failures.add(e);
            }
        }
        if (!failures.isEmpty()) {
            AssertionError failure = new AssertionError("stopping the testbed failed", failures.get(0));
            failures.stream().skip(1).forEach(failure::addSuppressed);
            throw failure;
        }
    }

    private void recordInfo(Node node) {
        if (node.isUp()) {
            lastInfo.put(node.name(), node.ask("INFO") + node.ask("CLUSTER", "NODES"));
        }
    }

    @Override
    public void afterEach(ExtensionContext context) throws IOException {
        Throwable failure = context.getExecutionException()
                .filter(thrown -> !(thrown instanceof TestAbortedException))
                .orElse(null);
        try {
            stop();
        } catch (AssertionError e) {
            failure = failure == null ? e : failure;
            throw e;
        } finally {
            if (failure != null) {
                String test = context.getRequiredTestClass().getSimpleName() + "."
                        + context.getRequiredTestMethod().getName();
                failure.addSuppressed(new AssertionError(keepLogs(test, failure)));
            } else {
                deleteFiles();
            }
        }
    }

    private void deleteFiles() throws IOException {
        try (Stream<Path> files = Files.walk(directory())) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    /** Returns the text for the failure. It also saves the failure, which JUnit reports only after all seeds of a long run. */
    private String keepLogs(String test, Throwable failure) throws IOException {
        Path kept = Files.createTempDirectory(Files.createDirectories(reports), test + "-");
        try (PrintStream trace = new PrintStream(kept.resolve("failure.txt").toFile(), StandardCharsets.UTF_8)) {
            failure.printStackTrace(trace);
        }
        StringBuilder text =
                new StringBuilder("the logs of the nodes are in " + kept + "\ntheir data is in " + directory());
        for (Node node : nodes) {
            Files.write(kept.resolve(node.name() + ".info"), Latin1.bytes(lastInfo.getOrDefault(node.name(), "")));
            String log = node.log();
            if (!log.isEmpty()) {
                Files.write(kept.resolve(node.name() + ".log"), Latin1.bytes(log));
                List<String> lines =
                        log.lines().filter(line -> !line.startsWith("\t")).toList();
                text.append("\n\n").append(node.name()).append(".log ends with:\n");
                text.append(String.join("\n", lines.subList(Math.max(0, lines.size() - SHOWN_LINES), lines.size())));
            }
        }
        return text.toString();
    }
}
