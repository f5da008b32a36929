package io.cairn.server.corruption;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.rows.rocks.RocksTuning;
import io.cairn.platform.files.LocalFiles;
import io.cairn.server.cli.Cairn;
import io.cairn.server.corruption.ShopData.Comparison;
import io.cairn.server.tool.Console;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/**
 * Flips one bit in each kind of file, under a running server and in a stopped directory, and follows the manual. No key
 * may get a wrong value, only the keys of the corrupt range may be lost, and every loss must be reported.
 *
 * <p>Each flip prints the number of keys that it has cost.
 */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
final class BitFlipIT {
    /** A data block has 4 KiB, and the shortest row of the data takes about 20 bytes in it. */
    private static final int MAX_KEYS_PER_BLOCK = 210;

    /** CI flips a bit in one file of each format. */
    private static final List<Kind> KINDS = Tier.choose(
            List.of(Kind.META_BLOCK, Kind.BLOB, Kind.MANIFEST, Kind.WAL_RECORDS, Kind.CURRENT, Kind.IMAGE),
            List.of(Kind.values()));

    /** The kinds of files. An SST file is chosen by its column family, and any other by its path. */
    private enum Kind {
        SYSTEM_BLOCK("default"),
        META_BLOCK("meta"),
        VALUES_BLOCK("values"),
        ROWS_BLOCK("rows"),
        SCORES_BLOCK("scores"),
        EXPIRES_BLOCK("expires"),
        INDEX_FILTER_OR_FOOTER(".*"),
        BLOB(".*[.]blob"),
        MANIFEST(".*/MANIFEST-.*"),
        STORE_CURRENT(".*/store/CURRENT"),
        COPIES(".*/(STATE|copy-of-.*)"),
        WAL_RECORDS(".*/wal/.*[.]log"),
        WAL_SIDE(".*[.]side"),
        WAL_IDENTITY(".*/identity"),
        CURRENT("CURRENT"),
        OTHER("(.*/)?(BOOT|HOT_ROWS|KEY_FILTER|IDENTITY|OPTIONS-[0-9]+|buffer-[0-9]+|KNOWN-FILES|SCRUB|EVICTION)"),
        IMAGE(".*/image"),
        WAL_OF_IMAGE(".*/(wal/.*|image[.]parity)");

        final String pattern;

        Kind(String pattern) {
            this.pattern = pattern;
        }

        boolean isSst() {
            return compareTo(INDEX_FILTER_OR_FOOTER) <= 0;
        }

        String engine() {
            return compareTo(IMAGE) >= 0 ? "memory" : "rocksdb";
        }
    }

    /** An SST file of the intact directory. */
    private record Table(Path file, String family, long dataBytes, byte[] first, byte[] last) {
        boolean covers(ShopData.Key key) {
            byte[] row = MetaKey.of(key.db(), key.name().getBytes(StandardCharsets.ISO_8859_1));
            return switch (family) {
                case "meta", "values" ->
                    Arrays.compareUnsigned(first, row) <= 0 && Arrays.compareUnsigned(row, last) <= 0;
                case "rows", "scores" -> key.name().matches("(shop|media|report):.*");
                default -> false;
            };
        }
    }

    @TempDir
    private static Path originals;

    private static final List<Table> TABLES = new ArrayList<>();
    private static ShopData persisted = new ShopData();
    private static ShopData model = new ShopData();

    @TempDir
    private Path directory;

    /** Creates a directory for each engine, whose last writes are only in the WAL. */
    @BeforeAll
    static void fill() throws IOException, RocksDBException {
        for (String engine : List.of("memory", "rocksdb")) {
            Path data = originals.resolve(engine);
            Path later = originals.resolve("later");
            model = new ShopData();
            try (RunningServer server = start(data, engine);
                    RespClient client = new RespClient(server.port())) {
                model.writeAll(client);
                if (engine.equals("rocksdb")) {
                    server.context().keyspace().diskStore().compactions().compactUrgently();
                }
                for (int round = 0; round < 2; round++) {
                    server.context().keyspace().flush();
                    model.writeSome(client, round);
                }
                client.succeed("SAVE"); // also writes the image
            }
            persisted = model.snapshot();
            LiveDirectory.copy(data, later);
            try (RunningServer server = start(later, engine);
                    RespClient client = new RespClient(server.port())) {
                model.writeSome(client, 2);
            }
            LocalFiles.deleteRecursively(data.resolve("gen-000001/wal"));
            Files.move(later.resolve("gen-000001/wal"), data.resolve("gen-000001/wal"));
            LocalFiles.deleteRecursively(later);
        }
        listTables(originals.resolve("rocksdb"));
    }

    private static void listTables(Path data) throws RocksDBException {
        Path store = data.resolve("gen-000001/store");
        RocksDatabase database =
                RocksDatabase.open(store, new RocksTuning(RocksOptions.small(), RocksTuning.Purpose.CHECKPOINT), true);
        try (Options options = new Options()) {
            for (LiveFileMetaData file : database.db().getLiveFilesMetaData()) {
                try (SstFileReader reader = new SstFileReader(options)) {
                    Path path = Path.of(file.path(), file.fileName());
                    reader.open(path.toString());
                    TABLES.add(new Table(
                            data.relativize(path),
                            new String(file.columnFamilyName(), StandardCharsets.ISO_8859_1),
                            reader.getTableProperties().getDataSize(),
                            file.smallestKey(),
                            file.largestKey()));
                }
            }
        } finally {
            database.close();
        }
    }

    private static RunningServer start(Path data, String engine) throws IOException {
        return RunningServer.start(
                "--dir",
                data.toString(),
                "--engine",
                engine,
                "--save",
                "",
                "--wal-segment-bytes",
                "256kb",
                "--scrub-bytes-per-second",
                "1gb");
    }

    @Seeded(runs = 2, longRuns = 20)
    void oneBitCostsAtMostItsRange(long seed) throws IOException {
        Random random = new Random(seed);
        for (Kind kind : KINDS) {
            Flip flip = new Flip(kind, random);
            try {
                flip.underRunningServer(directory.resolve("running"));
                flip.inStoppedDirectory(directory.resolve("stopped"), directory.resolve("salvaged"));
            } catch (AssertionError | IOException | RuntimeException e) {
                throw new AssertionError(flip + ": " + e, e);
            }
            System.out.println("bit flip: " + flip + " keys=" + flip.cost + " of " + model.keys());
            for (String name : List.of("running", "stopped", "untouched", "salvaged")) {
                LocalFiles.deleteRecursively(directory.resolve(name));
            }
        }
    }

    /** One place, and the checks of what a flip there costs. */
    private static final class Flip {
        private final Kind kind;
        private final double fileShare;
        private final double offsetShare;
        private final int bit;
        private final @Nullable Table table;
        private String place = "";
        private int cost;

        Flip(Kind kind, Random random) {
            this.kind = kind;
            this.fileShare = random.nextDouble();
            this.offsetShare = random.nextDouble();
            this.bit = random.nextInt(Byte.SIZE);
            this.table = kind.isSst()
                    ? pick(TABLES.stream()
                            .filter(each -> each.family.matches(kind.pattern) && each.dataBytes > 0)
                            .toList())
                    : null;
        }

        private <T> T pick(List<T> all) {
            return all.get((int) (fileShare * all.size()));
        }

        private void apply(Path data) throws IOException {
            Path file = table != null
                    ? data.resolve(table.file)
                    : pick(LiveDirectory.files(data).stream()
                            .filter(each -> data.relativize(each).toString().matches(kind.pattern))
                            .filter(each -> each.toFile().length() > 0)
                            .toList());
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
                boolean isTail = kind == Kind.INDEX_FILTER_OR_FOOTER;
                long from = table != null && isTail ? table.dataBytes : 0;
                long to = table != null && !isTail ? table.dataBytes : channel.size();
                long offset = from + (long) (offsetShare * (to - from));
                ByteBuffer one = ByteBuffer.allocate(1);
                channel.read(one, offset);
                channel.write(one.put(0, (byte) (one.get(0) ^ (1 << bit))).rewind(), offset);
                place = data.relativize(file) + (table == null ? "" : " (" + table.family + ")") + " at " + offset;
            }
        }

        /** The runbook: a scrub, a repair if the scrub reports a corrupt data file, and at some time a restart. */
        void underRunningServer(Path data) throws IOException {
            LiveDirectory.copy(originals.resolve(kind.engine()), data);
            LossReport report = new LossReport("");
            try (RunningServer server = start(data, kind.engine());
                    RespClient client = new RespClient(server.port())) {
                try {
                    apply(data);
                } catch (NoSuchFileException e) {
                    place = "a file that the server has just deleted";
                }
                server.scrub();
                Set<ShopData.Key> unreadable = checkReads(client);
                client.call("DEL", "application:session:999999"); // any reply will do
                if (field(client, "corrupt_files").equals("0")) {
                    assertEquals(Set.of(), unreadable, "the corruption is not reported");
                } else {
                    assertEquals("Background repair started", client.text("REPAIR"));
                    Await.awaitInfo(client, "repair_in_progress:0");
                    assertEquals("ok", field(client, "repair_last_status"), field(client, "repair_detail"));
                    report = new LossReport(Files.readString(Path.of(field(client, "repair_detail"))));
                    assertEquals(field(client, "repair_lost_keys"), "" + checkLosses(client, report));
                    assertEquals("0", field(client, "corrupt_files"));
                }
                client.succeed("SAVE");
            }
            try (RunningServer server = start(data, kind.engine());
                    RespClient client = new RespClient(server.port())) {
                checkLosses(client, report);
                client.succeed("SET", "later", "v");
            }
        }

        /** The runbook: a start, what its refusal says, and a salvage. */
        void inStoppedDirectory(Path data, Path salvaged) throws IOException {
            LiveDirectory.copy(originals.resolve(kind.engine()), data);
            apply(data);
            if (kind == Kind.CURRENT) {
                followAdviceOnCurrent(data);
            }
            Path untouched = data.resolveSibling("untouched");
            LiveDirectory.copy(data, untouched);
            // A refused start must have left all that a salvage needs.
            LossReport report = salvage(starts(data) ? untouched : data, salvaged);
            try (RunningServer server = start(salvaged, kind.engine());
                    RespClient client = new RespClient(server.port())) {
                checkLosses(client, report);
            }
        }

        /** Checks either the server or its refusal to start. */
        private boolean starts(Path data) throws IOException {
            RunningServer started;
            try {
                started = start(data, kind.engine());
            } catch (IOException | StorageException e) {
                assertTrue(String.valueOf(e.getMessage()).contains("cairn salvage"), e::toString);
                return false;
            }
            try (RunningServer server = started;
                    RespClient client = new RespClient(server.port())) {
                if (!checkReads(client).isEmpty()) {
                    server.scheduler().awaitIdle("scrub");
                    assertNotEquals("0", field(client, "corrupt_files"));
                }
            }
            return true;
        }

        private void followAdviceOnCurrent(Path data) throws IOException {
            Path probe = data.resolveSibling("probe");
            LiveDirectory.copy(data, probe);
            try {
                start(probe, kind.engine()).close(); // a flip can turn the line end into other white space
            } catch (IOException e) {
                Matcher advice = Pattern.compile("write the line \"([^\"]*)\"").matcher(e.toString());
                assertTrue(advice.find(), e::toString);
                Files.writeString(data.resolve("CURRENT"), advice.group(1) + "\n");
            }
            LocalFiles.deleteRecursively(probe);
        }

        private static LossReport salvage(Path data, Path salvaged) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            int status =
                    Cairn.run(Console.of(out, out), new String[] {"salvage", data.toString(), salvaged.toString()});
            String text = out.toString(StandardCharsets.ISO_8859_1);
            assertEquals(text.startsWith("lost") ? 3 : 0, status, text);
            return new LossReport(text);
        }

        /** Checks a server that has the corrupt file, and returns the keys that it cannot read. */
        private Set<ShopData.Key> checkReads(RespClient client) throws IOException {
            Comparison found = model.compare(client);
            assertEquals(Set.of(), found.different());
            assertEquals(Set.of(), found.missing());
            checkRange(found.unreadable());
            return found.unreadable();
        }

        /** Checks a server after a repair or a salvage, and returns the number of keys that it has lost. */
        private int checkLosses(RespClient client, LossReport report) throws IOException {
            Comparison found = model.compare(client);
            assertEquals(Set.of(), found.unreadable());
            Set<ShopData.Key> lost = new HashSet<>(found.missing());
            if (report.losesWrites()) {
                assertTrue(kind.name().startsWith("WAL"), report.text());
                lost.addAll(found.different());
                assertTrue(model.changedSince(persisted).containsAll(lost), "only writes in the WAL may be lost");
                cost = Math.max(cost, lost.size());
                return lost.size();
            }
            assertEquals(Set.of(), found.different(), report.text());
            lost.forEach(key -> assertTrue(report.covers(key), () -> key + " is not in " + report.text()));
            checkRange(lost);
            return lost.size();
        }

        private void checkRange(Set<ShopData.Key> lost) {
            cost = Math.max(cost, lost.size());
            for (ShopData.Key key : lost) {
                assertTrue(
                        table == null ? kind == Kind.BLOB && key.name().startsWith("media:") : table.covers(key),
                        () -> key + " is outside the range of the file");
            }
            assertTrue(
                    kind == Kind.INDEX_FILTER_OR_FOOTER || lost.size() <= MAX_KEYS_PER_BLOCK,
                    () -> "one block has cost " + lost.size() + " keys");
        }

        private static String field(RespClient client, String name) throws IOException {
            return Await.field(client.text("INFO", "persistence"), name);
        }

        @Override
        public String toString() {
            return kind + " " + place + " bit " + bit;
        }
    }
}
