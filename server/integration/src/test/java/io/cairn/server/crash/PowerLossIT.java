package io.cairn.server.crash;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.DataDirectory;
import io.cairn.server.crash.PowerLoss.Sync;
import io.cairn.testing.server.JavaCommand;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cuts the power during and after every sync of a {@link PowerLossChild}, and discards all unsynced data and directory entries. The
 * directory must then recover to the last promised state or to the next one. The test also proves that the simulation
 * finds a missing sync: without the syncs of any one kind of file, some promise must be broken.
 */
class PowerLossIT {
    private static final Logger LOG = LoggerFactory.getLogger(PowerLossIT.class);

    /** Patterns of the paths whose syncs both engines need. */
    private static final List<String> NEEDED_SYNCS = List.of(
            "/",
            "/CURRENT\\.tmp",
            "/gen-\\d+",
            ".*/wal",
            ".*/wal/\\d+\\.log",
            "/temp-cut-off",
            "/cut-off",
            "/replaced",
            "/replaced/[^/]+",
            "/replaced/.*/CURRENT\\.tmp");

    /** A state that must be durable once a number of syncs have happened. */
    private record Promise(int syncs, String state) {}

    @TempDir
    Path path;

    private final List<Promise> promises = new ArrayList<>();
    private final Map<Map<String, String>, String> recovered = new HashMap<>();
    private List<Sync> syncs = List.of();
    private boolean memory;

    @Test
    void rowsOnDisk() throws Exception {
        record();
        requirePromisesAtEverySync();
        requireFailureWithout(NEEDED_SYNCS);
        requireFailureWithout(List.of(".*\\.sst", ".*/MANIFEST-\\d+", ".*/store"));
    }

    @Test
    @Tag("full")
    void rowsInMemory() throws Exception {
        memory = true;
        record();
        requirePromisesAtEverySync();
        requireFailureWithout(NEEDED_SYNCS);
        requireFailureWithout(List.of(".*\\.image"));
    }

    private void record() throws IOException, InterruptedException {
        Path data = path.resolve("data");
        PowerLoss power = PowerLoss.watch(data, path);
        ProcessBuilder builder = new ProcessBuilder(JavaCommand.of(
                        List.of(), PowerLossChild.class.getName(), List.of(data.toString(), Boolean.toString(memory))))
                .redirectError(path.resolve("log").toFile());
        builder.environment().putAll(power.environment());
        Process child = builder.start();
        try (BufferedReader out = child.inputReader(StandardCharsets.US_ASCII)) {
            out.lines()
                    .map(line -> line.split(" ", 2))
                    .forEach(words -> promises.add(new Promise(Integer.parseInt(words[0]), words[1])));
            assertEquals(0, child.waitFor(), Files.readString(path.resolve("log")));
        } finally {
            child.destroyForcibly();
        }
        syncs = power.syncs();
    }

    private void requirePromisesAtEverySync() throws IOException {
        int first = 1;
        String previous = promises.get(0).state();
        for (Promise promise : promises) {
            List<String> allowed = List.of(previous, promise.state());
            for (int count = first + 1; count <= promise.syncs(); count++) {
                List<Sync> done = syncs.subList(0, count);
                String moment = " sync " + count + " of " + done.get(count - 1).path() + ", promised " + allowed + ": ";
                String during = recover(PowerLoss.torn(done));
                assertTrue(allowed.contains(during), "during" + moment + during);
                String after = recover(done);
                assertTrue(allowed.contains(after), "after" + moment + after);
            }
            assertEquals(promise.state(), recover(syncs.subList(0, promise.syncs())));
            first = promise.syncs();
            previous = promise.state();
        }
        LOG.info("recovered at every sync syncs={} distinct_trees={}", syncs.size(), recovered.size());
    }

    private void requireFailureWithout(List<String> patterns) throws IOException {
        for (String pattern : patterns) {
            boolean isKept = true;
            for (int i = promises.size() - 1; i >= 0 && isKept; i--) {
                Promise promise = promises.get(i);
                String state = recover(syncs.subList(0, promise.syncs()).stream()
                        .filter(sync -> !sync.path().matches(pattern))
                        .toList());
                isKept = state.equals(promise.state());
            }
            assertFalse(isKept, "nothing is lost without the syncs of " + pattern);
        }
    }

    /** Returns the state that a restart finds after these syncs, or the reason why it fails. */
    private String recover(List<Sync> done) throws IOException {
        Map<String, String> tree = PowerLoss.durableTree(done);
        String state = recovered.get(tree);
        if (state == null) {
            Path directory = path.resolve("recovered");
            PowerLoss.write(tree, directory);
            try (Engine engine = CrashedState.open(directory, memory)) {
                state = PowerLossChild.state(engine);
                for (Path replaced : DataDirectory.unlocked(directory).replaced()) {
                    try (Engine old = CrashedState.open(replaced, memory)) {
                        String keys = Contents.of(
                                        old.keyspace().store(), old.keyspace().state())
                                .values()
                                .keySet()
                                .toString();
                        state += keys.matches(".*common.*first.*second.*")
                                ? ""
                                : ", but the replaced data has only " + keys;
                    }
                }
            } catch (IOException | RuntimeException e) {
                state = "recovery failed: " + e;
            }
            Directories.delete(directory);
            recovered.put(tree, state);
        }
        return state;
    }
}
