package io.cairn.engine.rows.buffer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;

/** Checks that, however the journal is corrupted, startup recovers a consistent state from the last flush or later. */
class CorruptJournalTest {
    private static final byte[] LAST = {0};
    private static final int ROUNDS = 30;

    @TempDir
    Path directory;

    @Seeded(runs = 3, longRuns = 100)
    void recoversAConsistentPrefixOfTheWrites(long seed) throws IOException {
        Random random = new Random(seed);
        int last = 0;
        int flushed = 0;
        StringBuilder history = new StringBuilder();
        for (int round = 0; round < ROUNDS; round++) {
            try (RocksRowStore store = RocksRowStore.open(directory, RocksOptions.small(), "boot")) {
                int found = last(store);
                assertTrue(
                        found >= flushed && found <= last,
                        "found " + found + " of " + flushed + " to " + last + history);
                requireWhole(store, found, history);
                last = found;
                for (int i = random.nextInt(40); i > 0; i--) {
                    last++;
                    write(store, last, random);
                    if (random.nextInt(60) == 0) {
                        store.flush();
                        flushed = last;
                        history.append("\nflush ").append(last);
                    }
                }
                history.append("\nround ").append(round).append(" to ").append(last);
            }
            if (random.nextInt(2) == 0) {
                damage(random, history);
            }
        }
    }

    private static int last(RocksRowStore store) {
        byte[] row = store.get(Family.SYSTEM, LAST, ReadMode.DISK);
        return row == null ? 0 : ByteBuffer.wrap(row).getInt();
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(5).put((byte) 1).putInt(number).array();
    }

    /** One row in one family a batch, as well as the number of the batch. */
    private static void write(RocksRowStore store, int number, Random random) {
        RowBatch batch = store.newBatch();
        batch.put(Family.ROWS, key(number), new byte[1 + random.nextInt(100_000)]);
        batch.put(number % 3 == 0 ? Family.SCORES : Family.EXPIRES, key(number), new byte[1]);
        batch.put(Family.SYSTEM, LAST, ByteBuffer.allocate(4).putInt(number).array());
        store.write(batch);
    }

    private static void requireWhole(RocksRowStore store, int last, CharSequence history) {
        int found = 0;
        try (RowCursor cursor = store.cursor(Family.ROWS, key(0), null, ReadMode.DISK)) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                found++;
                assertEquals(found, ByteBuffer.wrap(cursor.key(), 1, 4).getInt(), "row of " + last + history);
            }
        }
        assertEquals(last, found, "rows" + history);
    }

    private void damage(Random random, StringBuilder history) throws IOException {
        List<Path> journal;
        try (Stream<Path> files = Files.list(directory)) {
            journal = files.filter(file -> file.getFileName().toString().startsWith("buffer-"))
                    .sorted()
                    .toList();
        }
        if (journal.isEmpty()) {
            return;
        }
        boolean changes = random.nextBoolean();
        Path log = journal.get(random.nextInt(journal.size()));
        byte[] bytes = Files.readAllBytes(log);
        int at = bytes.length == 0 ? 0 : random.nextInt(bytes.length);
        String how;
        if (!changes) {
            Files.write(log, Arrays.copyOf(bytes, at));
            how = "cut at " + at + " ";
        } else if (bytes.length > 0) {
            bytes[at] = (byte) (bytes[at] ^ 1 << random.nextInt(8));
            Files.write(log, bytes);
            how = "changed at " + at + " ";
        } else {
            how = "left ";
        }
        history.append("\n")
                .append(how)
                .append(log.getFileName())
                .append(" of ")
                .append(journal);
    }
}
