package io.cairn.snapshot.chunk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.KeyRange;
import io.cairn.engine.directory.KeyScan;
import io.cairn.engine.directory.SortQuota;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.ReadMode;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.snapshot.digest.DumpDiff;
import io.cairn.testing.Latin1;
import io.cairn.testing.dataset.Dump;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests snapshots in which the keys that have rows are sorted by version. */
class VersionOrderTest {
    private static final int KEYS = 600;
    private static final long UNLIMITED = Long.MAX_VALUE;

    private final List<String> streams = new ArrayList<>(); // in the order of their creation

    @TempDir
    private Path directory;

    /** Loads strings and streams into three databases, in random order. */
    private Engine engineWith(int keys, int nameBytes) throws IOException {
        Engine engine = Engine.open(EngineOptions.defaults(directory), new SimpleCommands());
        Random random = new Random(1);
        engine.load(sink -> {
            for (int i = 0; i < keys; i++) {
                String name = random.nextLong() + "x".repeat(nameBytes);
                byte[] value = new byte[i == 1 ? 900_000 : 2000];
                random.nextBytes(value);
                if (i % 2 == 0) {
                    sink.string(i % 3, Latin1.bytes(name), -1, value);
                    continue;
                }
                StreamId id = new StreamId(1, i);
                sink.begin(i % 3, Latin1.bytes(name), -1, ValueType.STREAM, 1);
                sink.part(new StreamPart.Entry(id, new byte[][] {{'f'}, value}));
                sink.part(new StreamPart.State(1, id, id, StreamId.ZERO, 1, 0));
                sink.end();
                streams.add(name);
            }
        });
        return engine;
    }

    private static List<String> sortedNames(Checkpoint checkpoint, long spareBytes, Checkpoint.SortListener listener)
            throws IOException {
        List<String> sorted = new ArrayList<>();
        long count = 0;
        try (KeyScan scan = checkpoint.scan(0, new byte[0], new SortQuota(() -> spareBytes), listener)) {
            for (KeyRange range = scan.next(10_000); range != null; range = scan.next(10_000)) {
                for (KeyRange.Key key : range.keys()) {
                    range.drain(key, new EntrySink.Discarding());
                    count++;
                    if (key.rank() != null) {
                        sorted.add(Dump.text(key.name()));
                    }
                    assertEquals(key.rank() == null, sorted.isEmpty(), "the sorted keys are last");
                }
            }
        }
        assertEquals(checkpoint.keys(), count);
        return sorted;
    }

    @Test
    void readsTheRowsWithoutASeekPerKey() throws IOException {
        try (Engine engine = engineWith(KEYS, 0);
                Checkpoint checkpoint = engine.checkpoint()) {
            List<ReadMode> seeks = new CopyOnWriteArrayList<>();
            DiskReads.injectFaults(seeks::add);
            try {
                assertEquals(streams, sortedNames(checkpoint, UNLIMITED, () -> {}));
            } finally {
                DiskReads.injectFaults(null);
            }
            assertTrue(seeks.contains(ReadMode.SEQUENTIAL) && seeks.size() < KEYS / 20, seeks::toString);
        }
    }

    @Test
    @Tag("full")
    void sortsMoreKeysThanFitIntoItsHeapAndReportsProgress() throws IOException {
        int nameBytes = 16_000;
        int keys = (int) (3 * HeapLimit.SNAPSHOT_SORT.bytes() / nameBytes);
        try (Engine engine = engineWith(keys, nameBytes);
                Checkpoint checkpoint = engine.checkpoint()) {
            AtomicLong reports = new AtomicLong();
            List<String> sorted = sortedNames(checkpoint, UNLIMITED, reports::incrementAndGet);
            assertEquals(streams.size() - keys / 1024, sorted.size(), "the first few are exempt");
            streams.retainAll(Set.copyOf(sorted));
            assertTrue(streams.equals(sorted));
            assertEquals(3L * streams.size(), reports.get(), "each key is collected, written and merged");
        }
    }

    @Test
    void sortsOnlyAsManyKeysAsTheDiskHasSpaceFor() throws IOException {
        try (Engine engine = engineWith(KEYS, 2000);
                Checkpoint checkpoint = engine.checkpoint()) {
            assertEquals(List.of(), sortedNames(checkpoint, 0, () -> {}));
            int sorted = sortedNames(checkpoint, 1 << 20, () -> {}).size();
            assertTrue(sorted > 100 && sorted * 2000 < 1 << 18, "sorted=" + sorted);
        }
    }

    @Test
    void leavesVeryLongKeysInKeyOrder() throws IOException {
        try (Engine engine = engineWith(4, 20_000);
                Checkpoint checkpoint = engine.checkpoint()) {
            assertEquals(List.of(), sortedNames(checkpoint, UNLIMITED, () -> {}));
        }
    }

    @Test
    void canBeCancelledDuringTheSort() throws IOException {
        try (Engine engine = engineWith(KEYS, 0);
                Checkpoint checkpoint = engine.checkpoint()) {
            assertThrows(InterruptedIOException.class, () -> sortedNames(checkpoint, UNLIMITED, checkpoint::abandon));
        }
    }

    /** Takes one chunk from each attempt. The disk has much more space after the first time that it was short. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 100})
    void resumesAtEveryChunkWhateverTheFreeSpaceIsByThen(int grants) throws IOException {
        AtomicLong checks = new AtomicLong();
        SortQuota quota = new SortQuota(() -> checks.getAndIncrement() == grants ? 0 : UNLIMITED);
        int keys = 1100; // one of which is exempt from the sort
        try (Engine engine = engineWith(keys, 600);
                Checkpoint checkpoint = engine.checkpoint()) {
            Deque<Chunk> chunks = new ArrayDeque<>();
            List<String> sortedPositions = new ArrayList<>();
            for (ChunkPosition position = ChunkPosition.START; !position.isEnd(); ) {
                try (ChunkSource source =
                        ChunkSource.start(checkpoint, position, quota, task -> new Thread(task).start(), 2)) {
                    chunks.add(source.next());
                }
                position = ChunkPosition.parse(chunks.getLast().end(position).encode());
                if (position.isInVersionOrder()) {
                    sortedPositions.add(position.encode());
                }
            }
            assertEquals(grants == 0, sortedPositions.isEmpty());
            assertTrue(
                    grants == 0 || sortedPositions.get(0).matches("2147483646:0:[0-9]+:"), sortedPositions::toString);

            DumpDiff diff = new DumpDiff();
            checkpoint.drain(diff.left());
            ChunkPosition end = ChunkPosition.START;
            for (Chunk chunk : chunks) {
                end = chunk.end(end);
            }
            assertEquals(keys + streams.size(), end.rows(), "no key is sent twice");
            new ChunkDecoder(ChunkPosition.START, ChunkPosition.END, false, chunks::poll).decode(diff.right(), 16);
            assertEquals(List.of(), diff.differences(3));
        }
    }
}
