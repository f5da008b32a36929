package io.cairn.server.heap.paths;

import io.cairn.engine.budget.MemoryBudget;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;

/**
 * Checks in the recording of an {@link AuditedServer} that its reservations have covered its heap:
 *
 * <ul>
 *   <li>No collection has left much more than the reservations, or a heap that is nearly full.
 *   <li>No large array was allocated while less than its size was reserved. This finds short peaks too.
 * </ul>
 *
 * <p>The limits of the server are those of {@code memory-budget 512mb}, but its JVM has far more heap. It therefore survives
 * a fault, and one run reports all of them.
 */
final class HeapAudit {
    static final int FRAMES = 8;
    static final long HEAP_BYTES = MemoryBudget.heapLimit(512 << 20);

    private static final long SPARE_BYTES = 1L << 30;
    private static final long LARGE_ARRAY_BYTES = 6 << 20;

    static final Program PROGRAM = Program.main(AuditedServer.class)
            .withOptions(
                    "-Xmx" + ((HEAP_BYTES + SPARE_BYTES) >> 20) + "m",
                    "-D" + HeapLimit.HEADROOM_PROPERTY + "=" + SPARE_BYTES,
                    "-Xmn16m",
                    "-XX:+UseSerialGC",
                    "-XX:MarkSweepDeadRatio=0", // or a collection would leave some garbage
                    "-XX:MaxHeapFreeRatio=100");

    private final NavigableMap<Instant, String> steps = new TreeMap<>(Map.of(Instant.MIN, "the start"));
    private final List<String> findings = new ArrayList<>();

    /** Names what the servers do from now on. */
    void step(String name) {
        steps.put(Instant.now(), name);
    }

    /** Returns the violations on the servers that have been examined. */
    List<String> findings() {
        return findings;
    }

    /** Reads the recording of a running server, which is possible once. */
    void examine(Node node) throws IOException {
        Path file = Path.of(node.directory() + "-" + findings.size() + "-" + System.nanoTime() + ".jfr");
        node.input(file.toString());
        Await.await("the recording of " + node, () -> Files.exists(file) || !node.isRunning());
        List<RecordedEvent> events = new ArrayList<>();
        try (RecordingFile recording = new RecordingFile(file)) {
            while (recording.hasMoreEvents()) {
                RecordedEvent event = recording.readEvent();
                if (!is(event, AuditedServer.ALLOCATION) || event.getLong("allocationSize") >= LARGE_ARRAY_BYTES) {
                    events.add(event);
                }
            }
        }
        Files.delete(file);
        findExcesses(events);
        findUnreservedArrays(events);
    }

    private void findExcesses(List<RecordedEvent> events) {
        of(events, AuditedServer.EXCESS)
                .collect(Collectors.groupingBy(
                        this::stepOf, TreeMap::new, Collectors.maxBy(Comparator.comparingLong(HeapAudit::bytes))))
                .forEach((step, worst) ->
                        findings.add(step + ": " + worst.orElseThrow().getString("description")));
    }

    private void findUnreservedArrays(List<RecordedEvent> events) {
        List<RecordedEvent> samples = of(events, AuditedServer.RESERVED).toList();
        of(events, AuditedServer.ALLOCATION)
                .filter(array -> samples.stream().noneMatch(sample -> covers(sample, array)))
                .collect(Collectors.toMap(
                        array -> stepOf(array) + ": an array has no reservation in " + origin(array),
                        array -> array.getLong("allocationSize"),
                        Math::max,
                        TreeMap::new))
                .forEach((finding, bytes) -> findings.add(finding + ", " + (bytes >> 20) + " MB"));
    }

    private static boolean covers(RecordedEvent sample, RecordedEvent array) {
        return bytes(sample) >= array.getLong("allocationSize")
                && !sample.getStartTime().isAfter(array.getStartTime())
                && !sample.getEndTime().isBefore(array.getStartTime());
    }

    private static Stream<RecordedEvent> of(List<RecordedEvent> events, String type) {
        return events.stream().filter(event -> is(event, type));
    }

    private static boolean is(RecordedEvent event, String type) {
        return event.getEventType().getName().equals(type);
    }

    private static long bytes(RecordedEvent event) {
        return event.getLong("bytes");
    }

    private String stepOf(RecordedEvent event) {
        return steps.floorEntry(event.getStartTime()).getValue();
    }

    private static String origin(RecordedEvent array) {
        return String.join(
                " < ",
                ownFrames(array.getStackTrace().getFrames().stream()
                        .map(frame -> frame.getMethod().getType().getName() + "."
                                + frame.getMethod().getName())));
    }

    /** Returns the first methods of Cairn in a stack, without their packages. */
    static List<String> ownFrames(Stream<String> methods) {
        return methods.filter(method -> method.startsWith("io.cairn."))
                .map(method -> method.replaceFirst("^[a-z.]+", ""))
                .limit(FRAMES)
                .toList();
    }
}
