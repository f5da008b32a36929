package io.cairn.engine.maintenance;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.TestClock;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.testing.LiveDirectory;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.rocksdb.LiveFileMetaData;

/** Checks that a flipped bit is found and reported, and that background work continues around it. */
class CorruptionTest {
    private static final String WAL_SEGMENT = "[0-9]{20}[.]log";
    private static final String BLOB_FILE = "[0-9]+[.]blob";
    private static final int KEYS = 4000;
    private static final long WEEK_MILLIS = TimeUnit.DAYS.toMillis(7);

    private final TestClock clock = TestClock.stopped(1_000_000_000_000L);
    private final SimpleCommands commands = new SimpleCommands();
    private final Random random = new Random(1);

    @TempDir
    private Path directory;

    private Engine open() throws IOException {
        return Engine.open(EngineOptions.defaults(directory).withClock(clock), commands);
    }

    private String text(int bytes) {
        byte[] data = new byte[bytes / 2];
        random.nextBytes(data);
        return HexFormat.of().formatHex(data);
    }

    private void run(Engine engine, String... words) {
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        commands.run(batch, clock.wallMillis(), 0, words);
        batch.commit();
    }

    private void fillWithExpiringKeys(Engine engine) {
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        for (int i = 0; i < KEYS; i++) {
            commands.run(batch, clock.wallMillis(), 0, "SET", text(100), "v", "PX", "1000");
        }
        batch.commit();
    }

    private static Path largestFile(Engine engine, Family family) {
        engine.keyspace().store().flush();
        LiveFileMetaData file = ((RocksRowStore) engine.keyspace().store())
                .db().getLiveFilesMetaData().stream()
                        .filter(each -> Arrays.equals(
                                each.columnFamilyName(), family.columnFamily().getBytes(US_ASCII)))
                        .max(Comparator.comparingLong(LiveFileMetaData::size))
                        .orElseThrow();
        return Path.of(file.path(), file.fileName());
    }

    private Path firstFile(String namePattern) {
        return LiveDirectory.files(directory).stream()
                .filter(file -> file.getFileName().toString().matches(namePattern))
                .findFirst()
                .orElseThrow();
    }

    /** Flips a bit, or flips it back. */
    private static void flip(Path file, long position) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek(position);
            int value = bytes.read();
            bytes.seek(position);
            bytes.write(value ^ 1);
        }
    }

    private static void flip(Path file) throws IOException {
        flip(file, Files.size(file) / 3);
    }

    private static Set<String> corruptFiles(Engine engine) {
        return engine.keyspace().corruption().files().keySet();
    }

    @ParameterizedTest
    @EnumSource(names = {"META", "EXPIRES"})
    void expiresTheKeysOutsideACorruptBlock(Family family) throws IOException {
        Path file;
        try (Engine engine = open()) {
            fillWithExpiringKeys(engine);
            file = largestFile(engine, family);
        }
        flip(file);
        try (Engine engine = open()) {
            clock.advance(2000);
            engine.janitor().tick();
            long left = engine.keyspace().state().keys(0);
            assertTrue(left > 0 && left < 200, "a block has fewer than 200 keys, but " + left + " are left");
            assertEquals(Set.of(file.getFileName().toString()), corruptFiles(engine));

            run(engine, "SET", "later", "v", "PX", "10");
            clock.advance(20);
            engine.janitor().tick();
            assertEquals(left, engine.keyspace().state().keys(0));
        }
    }

    @Test
    void onlyARequestedScrubRunsWhileAReplicaCatchesUp() throws IOException {
        try (Engine engine = open()) {
            fillWithExpiringKeys(engine);
            engine.keyspace().store().flush();
            Scrubber scrubber = engine.janitor().scrubber();
            scrubber.settings(new Scrubber.Settings(1000, Long.MAX_VALUE));
            scrubber.runOnce();
            engine.follow();
            engine.context().phases().primaryOffset(() -> 1L << 30);
            clock.advance(1000);
            engine.janitor().tick();
            assertEquals(0, scrubber.status().verifiedBytes());

            long bytes = scrub(scrubber).verifiedBytes();
            assertTrue(bytes > 0);

            engine.context().phases().primaryOffset(() -> 0);
            clock.advance(1000);
            engine.janitor().tick();
            assertTrue(scrubber.status().verifiedBytes() > bytes);
        }
    }

    @Test
    void collectsGarbageBeyondCorruptRows() throws IOException {
        Path rows;
        Path metas;
        try (Engine engine = open()) {
            run(engine, "SET", "~corrupt", text(400_000));
            rows = largestFile(engine, Family.ROWS);
            run(engine, "SET", "~intact", text(400_000));
            fillWithExpiringKeys(engine);
            metas = largestFile(engine, Family.META);
        }
        flip(rows);
        flip(metas);
        try (Engine engine = open()) {
            run(engine, "DEL", "~corrupt");
            run(engine, "FLUSHALL");
            engine.janitor().tick();
            assertEquals(2, engine.janitor().collector().collected());
            assertEquals(0, engine.janitor().collector().uncollected());

            engine.keyspace().diskStore().compactions().compactUrgently();
            run(engine, "SET", "key", "v");
            engine.keyspace().store().flush();
            assertNull(engine.keyspace().failure(), "no compaction has read a corrupt file");
        }
    }

    @Test
    void scrubFindsCorruptFilesOfAllKindsAndReportsThemUntilTheyAreIntact() throws IOException {
        Path table;
        try (Engine engine = open()) {
            fillWithExpiringKeys(engine);
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            batch.begin(clock.wallMillis());
            batch.rows().put(Family.ROWS, new byte[] {0}, text(600_000).getBytes(US_ASCII));
            batch.commit();
            table = largestFile(engine, Family.META);
            Scrubber scrubber = engine.janitor().scrubber();
            assertEquals("", scrub(scrubber).problem());

            flip(table);
            flip(firstFile(BLOB_FILE));
            flip(firstFile(WAL_SEGMENT), 1000);
            Scrubber.Status status = scrub(scrubber);
            assertEquals(2, status.corruptFiles());
            assertEquals(1, status.corruptSegments());
            flip(firstFile(WAL_SEGMENT), 1000);
        }
        try (Engine engine = open()) {
            Scrubber scrubber = engine.janitor().scrubber();
            scrubber.runOnce();
            assertEquals(2, scrubber.status().corruptFiles(), "the report survives a restart");

            flip(firstFile(BLOB_FILE));
            Scrubber.Status status = scrub(scrubber);
            assertEquals(1, status.corruptFiles());
            assertEquals(0, status.corruptSegments());
            assertTrue(status.problem().startsWith(table.getFileName() + ": "), status.problem());
        }
    }

    private static Scrubber.Status scrub(Scrubber scrubber) throws IOException {
        assertTrue(scrubber.request());
        assertFalse(scrubber.request());
        while (scrubber.status().isInProgress()) {
            scrubber.runOnce();
        }
        return scrubber.status();
    }

    @Test
    void scrubFollowsItsScheduleAndRateAndResumesAfterARestart() throws IOException {
        Scrubber.Settings slow = new Scrubber.Settings(WEEK_MILLIS, 1000);
        long first;
        long total;
        try (Engine engine = open()) {
            fillWithExpiringKeys(engine);
            engine.keyspace().store().flush();
            Scrubber scrubber = engine.janitor().scrubber();
            total = scrub(scrubber).verifiedBytes();
            scrubber.settings(slow);
            clock.advance(WEEK_MILLIS - 1);
            scrubber.runOnce();
            assertFalse(scrubber.status().isInProgress());

            clock.advance(1);
            scrubber.runOnce();
            first = scrubber.status().verifiedBytes() - total;
            assertTrue(first > 0 && first < total);
            clock.advance(first - 1); // a byte takes a millisecond
            assertFalse(scrubber.runOnce());
            assertEquals(total + first, scrubber.status().verifiedBytes());
        }
        try (Engine engine = open()) {
            Scrubber scrubber = engine.janitor().scrubber();
            scrubber.settings(slow);
            do {
                scrubber.runOnce();
                clock.advance(total);
            } while (scrubber.status().isInProgress());
            assertEquals(total - first, scrubber.status().verifiedBytes());
            assertEquals(clock.wallMillis() - total, scrubber.status().completedMillis());
        }
    }
}
