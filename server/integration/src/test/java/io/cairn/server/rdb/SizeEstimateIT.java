package io.cairn.server.rdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ValueType;
import io.cairn.snapshot.RdbFile;
import io.cairn.snapshot.rdb.RdbHeader;
import io.cairn.snapshot.rdb.RdbWriteOptions;
import io.cairn.testing.Tier;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares the disk space that {@code cairn rdb report} predicts with the directory that {@code cairn load} writes. */
final class SizeEstimateIT {
    /** Multiplies the number of keys. */
    private static final int SCALE = Integer.getInteger("cairn.estimate.scale", 1);

    /** A prime, whose multiples put numbered keys into an order like that of a hash table. */
    private static final long SHUFFLE = 1_000_000_007;

    private static final String[] WORDS = "north ridge trail summit valley river camp stone cloud pine".split(" ", -1);

    private interface Key {
        void write(EntrySink sink, long number, Random random) throws IOException;
    }

    @SuppressWarnings("ImmutableEnumChecker") // the functions have no state
    enum Dataset {
        COUNTERS(
                400_000,
                (sink, n, random) -> sink.string(0, bytes("counter:page:" + n), -1, bytes("" + random.nextInt(50)))),
        DOCUMENTS(
                20_000,
                (sink, n, random) -> sink.string(0, bytes("order:" + n), -1, document(random, 4 + random.nextInt(30)))),
        COLLECTIONS(30, SizeEstimateIT::collection),
        SESSIONS(
                100_000,
                (sink, n, random) -> sink.string(
                        0,
                        bytes("session:" + new UUID(random.nextLong(), random.nextLong())),
                        4_000_000_000_000L + random.nextInt(86_400_000),
                        noise(random, 100))),
        SMALL_HASHES(100_000, SizeEstimateIT::smallHash),
        BLOBS(
                60,
                (sink, n, random) -> sink.string(
                        0,
                        bytes("blob:" + n),
                        -1,
                        n % 4 == 0
                                ? noise(random, random.nextInt(1 << 20))
                                : document(random, random.nextInt(20_000)))),
        MIXED(50_000, (sink, n, random) -> {
            if (n % 10_000 < 2) {
                collection(sink, n, random);
            } else if (n % 50 == 0) {
                sink.string(0, bytes("user:" + n + ":avatar"), -1, noise(random, random.nextInt(8000)));
            } else {
                smallHash(sink, n, random);
            }
        });

        private final int keys;
        private final Key key;

        Dataset(int keys, Key key) {
            this.keys = keys;
            this.key = key;
        }
    }

    @TempDir
    private Path directory;

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static byte[] noise(Random random, int length) {
        byte[] noise = new byte[length];
        random.nextBytes(noise);
        return noise;
    }

    private static byte[] document(Random random, int items) {
        StringBuilder text = new StringBuilder("[");
        for (int i = 0; i < items; i++) {
            text.append("{\"product\":\"").append(WORDS[random.nextInt(WORDS.length)]);
            text.append("\",\"price\":").append(random.nextInt(10_000)).append(",\"shipped\":false},");
        }
        return bytes(text + "{}]");
    }

    private static void smallHash(EntrySink sink, long number, Random random) throws IOException {
        sink.begin(0, bytes("user:" + number), -1, ValueType.HASH, 3);
        sink.pair(bytes("name"), bytes(WORDS[random.nextInt(WORDS.length)]));
        sink.pair(bytes("email"), bytes("user" + number + "@mail.example"));
        sink.pair(bytes("last_login"), bytes("" + (1_790_000_000 + random.nextInt(1_000_000))));
        sink.end();
    }

    private static void collection(EntrySink sink, long number, Random random) throws IOException {
        ValueType type =
                new ValueType[] {ValueType.ZSET, ValueType.SET, ValueType.HASH, ValueType.LIST}[(int) (number % 4)];
        int count = 1000 + random.nextInt(20_000);
        sink.begin(0, bytes("large:" + number), -1, type, count);
        for (int i = 0; i < count; i++) {
            byte[] member = bytes("player:" + i * SHUFFLE % count);
            switch (type) {
                case ZSET -> sink.scored(member, 3.0 * (count - i)); // Redis saves the highest score first
                case HASH -> sink.pair(member, document(random, 1));
                default -> sink.element(member);
            }
        }
        sink.end();
    }

    static List<Dataset> datasets() {
        return Tier.rotate(1, List.of(Dataset.COLLECTIONS, Dataset.COUNTERS, Dataset.DOCUMENTS));
    }

    @ParameterizedTest
    @MethodSource("datasets")
    void isWithinAQuarterOfARealLoad(Dataset dataset) throws IOException {
        compare(dataset, "no");
    }

    @Tag("full")
    @ParameterizedTest
    @EnumSource(names = {"SESSIONS", "SMALL_HASHES", "BLOBS", "MIXED"})
    void holdsForOtherData(Dataset dataset) throws IOException {
        compare(dataset, "no");
    }

    @Tag("full")
    @ParameterizedTest
    @EnumSource(names = "COUNTERS")
    void holdsInClusterMode(Dataset dataset) throws IOException {
        compare(dataset, "yes");
    }

    private void compare(Dataset dataset, String isCluster) throws IOException {
        Random random = new Random(1);
        long keys = (long) dataset.keys * SCALE;
        RdbFile.save(
                directory, "dump.rdb", new RdbHeader(1, 1, null), RdbWriteOptions.FILE.withCompression(false), file -> {
                    for (long i = 0; i < keys; i++) {
                        dataset.key.write(file, i * SHUFFLE % keys, random);
                    }
                });
        Path dump = directory.resolve("dump.rdb");
        Path config = Files.writeString(directory.resolve("conf"), "cluster-enabled " + isCluster);
        long estimate = CommandRun.of("rdb", "report", "--json", "--config", config, dump)
                .exited(0)
                .json()
                .getAsJsonObject("estimate")
                .get("disk_bytes")
                .getAsLong();
        CommandRun.of("load", "--config", config, "--dir", directory.resolve("data"), dump)
                .exited(0);
        try (Stream<Path> files = Files.walk(directory.resolve("data"))) {
            long real = files.filter(Files::isRegularFile)
                    .mapToLong(file -> file.toFile().length())
                    .sum();
            assertEquals(1, (double) estimate / real, 0.25, "estimate=" + estimate + " real=" + real);
        }
    }
}
