package io.cairn.server.crash;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.Spill;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.server.crash.PowerLoss.Sync;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.server.JavaCommand;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Cuts the power during and after every sync of a flush that three threads write. It must survive whole or not at all,
 * also if a spill replaces the rows of its memtable.
 */
class DividedFlushPowerLossIT {
    private static final int ROWS = 300;
    private static final List<Family> FAMILIES = List.of(Family.ROWS, Family.SCORES);
    private static final RocksOptions OPTIONS =
            RocksOptions.small().withWriteBufferBytes(128 << 10).withFlushThreads(3);

    @TempDir
    Path path;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @RotatedArguments(oneIn = 2)
    void aFlushSurvivesWholeOrNotAtAll(boolean spills) throws Exception {
        Path data = path.resolve("data");
        Path syncsBefore = path.resolve("syncs-before");
        PowerLoss power = PowerLoss.watch(data, path);
        ProcessBuilder builder = new ProcessBuilder(JavaCommand.of(
                        List.of(),
                        Child.class.getName(),
                        List.of(data.toString(), syncsBefore.toString(), Boolean.toString(spills))))
                .redirectErrorStream(true)
                .redirectOutput(path.resolve("log").toFile());
        builder.environment().putAll(power.environment());
        Process child = builder.start();
        try {
            assertEquals(0, child.waitFor(), Files.readString(path.resolve("log")));
        } finally {
            child.destroyForcibly();
        }

        List<Sync> syncs = power.syncs();
        int first = Integer.parseInt(Files.readString(syncsBefore));
        List<String> states = new ArrayList<>(List.of(recover(syncs.subList(0, first))));
        for (int count = first + 1; count <= syncs.size(); count++) {
            for (List<Sync> done : List.of(PowerLoss.torn(syncs.subList(0, count)), syncs.subList(0, count))) {
                String state = recover(done);
                if (!state.equals(states.get(states.size() - 1))) {
                    states.add(state);
                }
            }
        }
        assertEquals(List.of(state(1), state(spills ? 3 : 2)), states);

        List<Sync> withoutOnePart = new ArrayList<>(syncs);
        withoutOnePart.subList(first, syncs.size()).removeIf(sync -> sync.path().endsWith("/window-rows-2.sst"));
        assertNotEquals(syncs.size(), withoutOnePart.size(), "the flush has a third part");
    }

    private static String state(int generation) {
        return Map.of(generation, FAMILIES.size() * ROWS).toString();
    }

    /** Returns the number of rows of each generation that a restart finds, or the reason why it fails. */
    private String recover(List<Sync> done) throws IOException {
        Path directory = path.resolve("recovered");
        PowerLoss.write(PowerLoss.durableTree(done), directory);
        Map<Integer, Integer> rows = new TreeMap<>();
        try (RocksRowStore store = RocksRowStore.open(directory, OPTIONS, "another boot")) {
            for (Family family : FAMILIES) {
                try (RowCursor cursor = store.cursor(family, new byte[0], null, ReadMode.DISK_ONCE)) {
                    for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                        rows.merge((int) cursor.value()[0], 1, Integer::sum);
                    }
                }
            }
            return rows.toString();
        } catch (StorageException e) {
            return "recovery failed: " + e;
        } finally {
            Directories.delete(directory);
        }
    }

    /** Flushes two generations of the same rows, and writes the number of syncs before the second to a file. */
    static final class Child {
        private Child() {}

        public static void main(String[] args) throws IOException {
            RocksRowStore store = RocksRowStore.open(Path.of(args[0]), OPTIONS);
            store.write(rows(store, 1));
            store.flush();
            Files.writeString(Path.of(args[1]), Long.toString(PowerLoss.ownSyncs()));
            store.write(rows(store, 2));
            if (Boolean.parseBoolean(args[2])) {
                RowBatch large = rows(store, 3);
                large.put(Family.SYSTEM, new byte[1], new byte[1]);
                try (Spill spill = store.newSpill(0)) {
                    store.commit(spill, large, () -> store.write(large));
                }
            }
            store.flush();
            Runtime.getRuntime().halt(0);
        }

        private static RowBatch rows(RocksRowStore store, int generation) {
            byte[] row = new byte[100];
            Arrays.fill(row, (byte) generation);
            RowBatch batch = store.newBatch();
            for (Family family : FAMILIES) {
                for (int i = 0; i < ROWS; i++) {
                    batch.put(
                            family, ByteBuffer.allocate(Integer.BYTES).putInt(i).array(), row);
                }
            }
            return batch;
        }
    }
}
