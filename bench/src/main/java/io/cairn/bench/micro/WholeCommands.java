package io.cairn.bench.micro;

import io.cairn.bench.process.Scratch;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.platform.time.Clock;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.geo.GeoCommands;
import io.cairn.server.command.strings.BitmapCommands;
import io.cairn.server.execution.ReplayExecutor;
import io.cairn.server.stats.Counters;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Geo indexes and bitmaps, for which {@code compare} has no workload: batches of a hundred commands, executed as on a
 * replica and committed to the row store without a WAL or the network. Results are per command.
 *
 * <p><i>Confined to the benchmark's threads.</i>
 */
@SuppressWarnings("NullAway.Init") // JMH runs the setup method first
public class WholeCommands extends MicroBenchmark {
    private static final int COMMANDS = 100;
    private static final int BITS = 1 << 20;
    private static final String PLACES = "places";
    private static final String BITMAP = "bitmap";

    /** The storage engine. */
    @Param({"rocksdb", "memory"})
    public String engine = "rocksdb";

    /** The number of geo members. */
    @Param({"1000", "100000"})
    public int elements = 1000;

    private Scratch scratch;
    private CommittableBatch batch;
    private ReplayExecutor executor;

    /** Supplies the arguments of a command. */
    private interface ArgumentSource {
        String[] next();
    }

    /** Fills the geo index. */
    @Setup
    public void open() throws IOException {
        scratch = Scratch.create();
        batch = Sample.openKeyspace(engine, scratch, null);
        batch.mode().streaming(true);
        List<Command> commands = new ArrayList<>(GeoCommands.commands());
        commands.addAll(BitmapCommands.commands());
        executor = new ReplayExecutor(new CommandTable(commands), new Counters(Clock.SYSTEM));
        Random random = new Random(elements);
        for (int from = 0; from < elements; from += COMMANDS) {
            int[] next = {from};
            batch(() -> place(random, next[0]++));
        }
    }

    /** Closes and deletes the keyspace. */
    @TearDown
    public void close() throws IOException {
        batch.context().keyspace().close();
        scratch.close();
    }

    private void batch(ArgumentSource commands) {
        batch.begin(System.currentTimeMillis());
        for (int i = 0; i < COMMANDS; i++) {
            String[] words = commands.next();
            byte[][] args = new byte[words.length][];
            for (int at = 0; at < args.length; at++) {
                args[at] = words[at].getBytes(StandardCharsets.US_ASCII);
            }
            if (!batch.tryLock(0, args[1])) {
                throw new IllegalStateException("a key is locked, but no other batch exists");
            }
            batch.beginUnit(true);
            executor.execute(batch, 0, args);
            batch.endUnit();
        }
        batch.commit();
    }

    private static String[] place(Random random, int number) {
        return new String[] {"GEOADD", PLACES, degrees(random, 180), degrees(random, 80), "place:" + number};
    }

    private static String degrees(Random random, int bound) {
        return Double.toString((random.nextDouble() * 2 - 1) * bound);
    }

    /** Moves a geo member. */
    @Benchmark
    @OperationsPerInvocation(COMMANDS)
    public void geoAdd() {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        batch(() -> place(random, random.nextInt(elements)));
    }

    /** Finds the ten members nearest to a random point, within 500 km. */
    @Benchmark
    @OperationsPerInvocation(COMMANDS)
    public void geoSearch() {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        batch(() -> new String[] {
            "GEOSEARCH",
            PLACES,
            "FROMLONLAT",
            degrees(random, 180),
            degrees(random, 80),
            "BYRADIUS",
            "500",
            "km",
            "ASC",
            "COUNT",
            "10"
        });
    }

    /** Sets one bit in a 128 KiB bitmap. */
    @Benchmark
    @OperationsPerInvocation(COMMANDS)
    public void bitSet() {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        batch(() -> new String[] {
            "SETBIT", BITMAP, Integer.toString(random.nextInt(BITS)), Integer.toString(random.nextInt(2))
        });
    }

    /** Counts the bits in a 1 KiB range. */
    @Benchmark
    @OperationsPerInvocation(COMMANDS)
    public void bitCount() {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        batch(() -> {
            int from = random.nextInt(BITS / 8 - 1024);
            return new String[] {"BITCOUNT", BITMAP, Integer.toString(from), Integer.toString(from + 1023)};
        });
    }
}
