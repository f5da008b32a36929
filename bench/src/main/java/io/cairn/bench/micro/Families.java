package io.cairn.bench.micro;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.bench.process.Scratch;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.types.hash.HashEdit;
import io.cairn.engine.types.hash.Hashes;
import io.cairn.engine.types.list.Lists;
import io.cairn.engine.types.set.SetEdit;
import io.cairn.engine.types.set.Sets;
import io.cairn.engine.types.string.Strings;
import io.cairn.engine.types.zset.SortedSetEdit;
import io.cairn.engine.types.zset.SortedSets;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * The cost of the data types below the command layer: batches of a hundred reads or writes of one value, committed to
 * the row store without a WAL or the network. Results are per operation.
 *
 * <p><i>Confined to the benchmark's threads.</i>
 */
@SuppressWarnings("NullAway.Init") // JMH runs the setup method first
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(1)
public class Families {
    private static final int COMMANDS = 100;

    /** The storage engine. */
    @Param({"rocksdb", "memory"})
    public String engine = "rocksdb";

    /** The size of the collections. */
    @Param({"1000", "100000"})
    public int elements = 1000;

    private final byte[] value = Sample.bytes(Sample.VALUE_BYTES);
    private final byte[] string = ascii("string");
    private final byte[] list = ascii("list");
    private final byte[] set = ascii("set");
    private final byte[] hash = ascii("hash");
    private final byte[] zset = ascii("zset");
    private byte[][] names = new byte[0][];
    private Scratch scratch;
    private CommittableBatch batch;

    /** The operation that a batch repeats. */
    private interface Step {
        void run(byte @Nullable [] row);
    }

    /** Fills the collections. */
    @Setup
    public void open() throws IOException {
        scratch = Scratch.create();
        batch = Sample.openKeyspace(engine, scratch, null);
        names = Sample.keys(elements);
        for (int from = 0; from < elements; from += COMMANDS) {
            int first = from;
            batch(list, row -> Lists.push(batch, 0, list, row, false, new byte[][] {value}, 0));
            int[] next = {first};
            batch(set, row -> add(row, names[next[0]++]));
            next[0] = first;
            batch(hash, row -> put(row, names[next[0]++]));
            next[0] = first;
            batch(zset, row -> score(row, names[next[0]], next[0]++));
        }
    }

    /** Closes and deletes the keyspace. */
    @TearDown
    public void close() throws IOException {
        batch.context().keyspace().close();
        scratch.close();
    }

    private void batch(byte[] key, Step step) {
        batch.begin(System.currentTimeMillis());
        for (int i = 0; i < COMMANDS; i++) {
            if (!batch.tryLock(0, key)) {
                throw new IllegalStateException("a key is locked, but no other batch exists");
            }
            batch.beginUnit(true);
            step.run(batch.write(0, key));
            batch.endUnit();
        }
        batch.commit();
    }

    private byte[] name() {
        return names[ThreadLocalRandom.current().nextInt(elements)];
    }

    private void add(byte @Nullable [] row, byte[] member) {
        SetEdit edit = Sets.edit(batch, 0, set, row);
        edit.add(member);
        edit.store();
    }

    private void put(byte @Nullable [] row, byte[] field) {
        HashEdit edit = Hashes.edit(batch, 0, hash, row);
        edit.put(field, value);
        edit.store();
    }

    private void score(byte @Nullable [] row, byte[] member, double score) {
        SortedSetEdit edit = new SortedSetEdit(batch, 0, zset, row);
        double before = edit.score(member);
        if (Double.isNaN(before)) {
            edit.add(member, score);
        } else if (before != score) {
            edit.move(member, before, score);
        }
        edit.finish();
    }

    private static byte[] there(byte @Nullable [] row) {
        if (row == null) {
            throw new IllegalStateException("a preloaded key is missing");
        }
        return row;
    }

    /** Overwrites one string. */
    @Benchmark
    @OperationsPerInvocation(COMMANDS)
    public void stringSet() {
        batch(string, row -> Strings.set(batch, 0, string, value, MetaRow.NO_EXPIRY));
    }

    /** Pushes an item to the head and pops one from the tail. */
    @Benchmark
    @OperationsPerInvocation(COMMANDS)
    public void listPushAndPop() {
        batch(list, row -> {
            Lists.push(batch, 0, list, row, true, new byte[][] {value}, 0);
            Lists.pop(batch, 0, list, there(batch.write(0, list)), false, 1);
        });
    }

    /** Reads the first hundred items. */
    @Benchmark
    @OperationsPerInvocation(COMMANDS)
    public void listRange() {
        batch(list, row -> {
            List<byte[]> items = Lists.range(batch, there(row), 0, 99);
            if (items.size() != 100) {
                throw new IllegalStateException("a list has lost items");
            }
        });
    }

    /** Removes a member and adds it again. */
    @Benchmark
    @OperationsPerInvocation(COMMANDS)
    public void setRemoveAndAdd() {
        batch(set, row -> {
            byte[] member = name();
            SetEdit edit = Sets.edit(batch, 0, set, row);
            edit.remove(member);
            edit.add(member);
            edit.store();
        });
    }

    /** Overwrites an existing field. */
    @Benchmark
    @OperationsPerInvocation(COMMANDS)
    public void hashPut() {
        batch(hash, row -> put(row, name()));
    }

    /** Reads an existing field. */
    @Benchmark
    @OperationsPerInvocation(COMMANDS)
    public void hashGet() {
        batch(hash, row -> {
            if (Hashes.get(batch, there(row), name()) == null) {
                throw new IllegalStateException("a hash has lost a field");
            }
        });
    }

    /** Changes the score of a member. */
    @Benchmark
    @OperationsPerInvocation(COMMANDS)
    public void sortedSetMove() {
        batch(zset, row -> score(row, name(), ThreadLocalRandom.current().nextInt(elements)));
    }

    /** Reads the rank of a member. */
    @Benchmark
    @OperationsPerInvocation(COMMANDS)
    public void sortedSetRank() {
        batch(zset, row -> {
            if (SortedSets.rank(batch, there(row), name()) < 0) {
                throw new IllegalStateException("a sorted set has lost a member");
            }
        });
    }
}
