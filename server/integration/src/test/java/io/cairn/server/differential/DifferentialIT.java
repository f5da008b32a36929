package io.cairn.server.differential;

import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.testing.Latin1;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends one seeded stream of commands to Cairn and to a reference server, and prints the last forty at the first
 * difference. Each family has a {@link CommandGenerator}, and {@link Comparing} defines how replies may differ. The TTLs are
 * expired or far away, so that the two clocks agree.
 */
@Tag("production")
final class DifferentialIT {
    private static final int ROUNDS = Tier.choose(1, 5);
    private static final int COMMANDS = 4000;

    @TempDir
    Path directory;

    @Seeded(runs = 1, longRuns = 20)
    void answersAsARealServerDoesToAllFamilies(long seed) throws IOException {
        compare(seed, Families.generators());
    }

    @Seeded(runs = 1, longRuns = 20)
    void answersAsARealServerDoesToStringCommands(long seed) throws IOException {
        compare(seed, List.of(new StringGenerator()));
    }

    @Seeded(runs = 1, longRuns = 20)
    void answersAsARealServerDoesToBitmapCommands(long seed) throws IOException {
        compare(seed, List.of(new BitmapGenerator()));
    }

    @Seeded(runs = 1, longRuns = 20)
    void answersAsARealServerDoesToHashAndSetCommands(long seed) throws IOException {
        compare(seed, List.of(new HashGenerator(), new SetGenerator()));
    }

    @Seeded(runs = 1, longRuns = 20)
    void answersAsARealServerDoesToListCommands(long seed) throws IOException {
        compare(seed, List.of(new ListGenerator()));
    }

    /** This needs no download. The list commands of Redis 7.0, which Debian 12 has, differ only for the lowest long. */
    @Seeded(runs = 1, longRuns = 20)
    @Tag("smoke")
    void answersAsTheInstalledServerDoesToListCommands(long seed) throws IOException {
        CommandGenerator lists = new ListGenerator();
        byte[] lowest = Latin1.bytes(Long.toString(Long.MIN_VALUE));
        CommandGenerator unchanged = random -> Stream.generate(() -> lists.next(random))
                .filter(command -> Stream.of(command).noneMatch(argument -> Arrays.equals(argument, lowest)))
                .findFirst()
                .orElseThrow();
        try (Peer peer = Peer.startInstalled()) {
            compare(seed, List.of(unchanged), peer);
        }
    }

    @Seeded(runs = 1, longRuns = 20)
    void answersAsARealServerDoesToSortedSetCommands(long seed) throws IOException {
        compare(seed, List.of(new SortedSetGenerator()));
    }

    @Seeded(runs = 1, longRuns = 20)
    void answersAsARealServerDoesToGeoCommands(long seed) throws IOException {
        compare(seed, List.of(new GeoGenerator()));
    }

    @Seeded(runs = 1, longRuns = 20)
    void answersAsARealServerDoesToHyperLogLogCommands(long seed) throws IOException {
        compare(seed, List.of(new HyperLogLogGenerator()));
    }

    @Seeded(runs = 1, longRuns = 20)
    void answersAsARealServerDoesToStreamCommands(long seed) throws IOException {
        compare(seed, List.of(new StreamGenerator()));
    }

    @Seeded(runs = 1, longRuns = 20)
    void answersAsARealServerDoesAroundTheLimitsOfPacking(long seed) throws IOException {
        compare(seed, List.of(new PackingGenerator()));
    }

    /** Without a row cache and with frequent flushes, commands find long rows as a head and a value row. */
    @Seeded(runs = 1, longRuns = 20)
    void answersAsARealServerDoesWithLongValuesOnDisk(long seed) throws IOException {
        List<CommandGenerator> generators = new ArrayList<>(Families.generators());
        generators.addAll(
                List.of(new StringGenerator(), new KeyGenerator(), new KeyGenerator(), new PackingGenerator()));
        RowStore store = RocksRowStore.open(
                directory.resolve("rows"), RocksOptions.small().withRowCacheBytes(0));
        Path log = Files.createDirectory(directory.resolve("log"));
        try (Node node = new Node(store, log, System::currentTimeMillis, new Random(seed));
                Peer peer = Peer.start()) {
            Differential differential = new Differential(node, peer, seed);
            for (int round = 0; round < Tier.choose(20, 50); round++) {
                differential.run(15, List.of(DifferentialIT::longValue));
                node.commit();
                store.flush();
                differential.run(60, generators);
                differential.compareState();
            }
        }
    }

    /** Makes a string or a packed collection longer than a meta row on disk. */
    private static byte[][] longValue(Random random) {
        String name = List.of("set", "set", "hset", "rpush", "sadd", "zadd").get(random.nextInt(6));
        CommandBuilder command = CommandBuilder.of(random, name).key();
        if (name.equals("set")) {
            return command.arg(Draw.text(random, 380 + random.nextInt(20))).whole();
        }
        for (int i = 0; i < 8; i++) {
            command.arg(Latin1.bytes(Integer.toString(i)), Latin1.bytes("element " + i + "e".repeat(45)));
        }
        return command.whole();
    }

    private void compare(long seed, List<CommandGenerator> generators) throws IOException {
        try (Peer peer = Peer.start()) {
            compare(seed, generators, peer);
        }
    }

    private void compare(long seed, List<CommandGenerator> generators, Peer peer) throws IOException {
        try (Node node = node("primary", seed);
                Node replica = node("replica", seed)) {
            Differential differential = new Differential(node, peer, seed);
            for (int round = 0; round < ROUNDS; round++) {
                differential.run(COMMANDS, generators);
                differential.compareState();
            }
            replica.applyLogOf(node);
            differential.compareReplica(replica);
        }
    }

    private Node node(String name, long seed) throws IOException {
        Path log = Files.createDirectory(directory.resolve(name));
        RowStore store = Long.getLong("cairn.spill.bytes") == null
                ? new MemoryRowStore()
                : RocksRowStore.open(directory.resolve(name + "-rows"), RocksOptions.small()); // only this one spills
        return new Node(store, log, System::currentTimeMillis, new Random(seed));
    }
}
