package io.cairn.server.differential;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.keyspace.BloomDefaults;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.engine.types.DataTypes;
import io.cairn.server.command.Reply;
import io.cairn.snapshot.digest.KeyDigest;
import io.cairn.snapshot.digest.KeyDigests;
import io.cairn.testing.Latin1;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that every command that a server accepts and logs replays with the same result, later and under other
 * settings. Otherwise crash recovery would fail, or replicas would stop.
 */
final class ReplayableTest {
    private static final int COMMANDS = 3000;

    @TempDir
    Path directory;

    @Seeded(runs = 10, longRuns = 1000)
    void everyLoggedCommandCanBeReplayed(long seed) throws IOException {
        Random random = new Random(seed);
        AtomicLong clock = new AtomicLong(1_700_000_000_000L);
        List<CommandGenerator> generators = new ArrayList<>(Families.generators());
        generators.add(new NewerGenerator(true, true));
        generators.add(new Redis88Generator());
        generators.add(new PackingGenerator());
        ExtremeGenerator extreme = new ExtremeGenerator();
        MemoryRowStore first = new MemoryRowStore();
        MemoryRowStore second = new MemoryRowStore();
        try (Node primary = new Node(first, directory.resolve("primary"), clock::get, random);
                Node again = new Node(second, directory.resolve("again"), clock::get, random)) {
            primary.limits(limits(random));
            for (int i = 0; i < COMMANDS; i++) {
                if (Draw.oneIn(random, 200)) {
                    primary.limits(limits(random));
                }
                if (Draw.oneIn(random, 50)) {
                    clock.addAndGet(1L << random.nextInt(18));
                }
                if (Draw.oneIn(random, 10)
                        && primary.run(Latin1.bytes("dump"), Draw.key(random)) instanceof Reply.Bulk dump) {
                    extreme.dumped(Arrays.copyOfRange(dump.bytes(), dump.from(), dump.to()), random);
                }
                boolean usual = random.nextBoolean();
                primary.run((usual ? generators.get(random.nextInt(generators.size())) : extreme).next(random));
            }
            clock.addAndGet(1L << random.nextInt(40));
            again.limits(limits(random));
            again.applyLogOf(primary);
            assertEquals(digests(first, clock.get()), digests(second, clock.get()));
        }
    }

    /** Strings stay short enough for a test, and are longer than another server would let a client make them. */
    private static Limits limits(Random random) {
        return new Limits(
                random.nextInt(20),
                random.nextInt(70),
                random.nextInt(20),
                random.nextInt(20),
                random.nextInt(70),
                random.nextInt(26) - 5,
                3000, // decides between two forms of the same HyperLogLog
                1L << (10 + random.nextInt(10)),
                1 + random.nextInt(5),
                1 + random.nextInt(200),
                1 + random.nextInt(20),
                BloomDefaults.DEFAULT,
                1 << random.nextInt(13));
    }

    /** The digest of each key, without the idempotent messages that have expired by the given time. */
    private static Map<String, String> digests(MemoryRowStore store, long nowMillis) throws IOException {
        Map<String, String> digests = new TreeMap<>();
        KeyDigests sink = new KeyDigests(nowMillis) {
            @Override
            protected void key(int namespace, byte[] key, KeyDigest digest) {
                digests.put(namespace + " " + Answers.text(key), digest.toString());
            }
        };
        try (RowCursor keys = store.cursor(Family.META, SystemRows.EMPTY, null, ReadMode.DISK)) {
            for (keys.seekToFirst(); keys.valid(); keys.next()) {
                int namespace = ByteBuffer.wrap(keys.key()).getInt();
                byte[] key = Arrays.copyOfRange(keys.key(), Integer.BYTES, keys.key().length);
                DataTypes.drain(namespace, key, keys.value(), store, sink);
            }
        }
        return digests;
    }
}
