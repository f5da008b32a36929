package io.cairn.engine.types;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.StateRows;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.types.element.LongMemberKey;
import io.cairn.platform.time.Clock;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * One batch over a store without a WAL, on which the model tests of the data types run.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class Workbench implements AutoCloseable {
    public static final long NOW = 1_700_000_000_000L;
    private static final int DATABASES = 16;

    public final RowStore store;
    public final CommittableBatch batch;
    private final EngineContext context = new EngineContext(Clock.SYSTEM);

    public Workbench(RowStore store, Limits limits) {
        this(store, limits, true);
    }

    /**
     * A batch that may be refused reads.
     *
     * @param random decides whether it is, and when
     * @param oneIn one read in so many is refused
     */
    public static Workbench withWouldBlock(RowStore store, Limits limits, Random random, int oneIn) {
        return random.nextBoolean()
                ? new Workbench(store, limits, true)
                : new Workbench(new WouldBlockStore(store, random, oneIn), limits, false);
    }

    private Workbench(RowStore store, Limits limits, boolean mayWaitForDisk) {
        this.store = store;
        context.configure(old -> old.withLimits(limits));
        context.keyspace(keyspace(store));
        batch = new CommittableBatch(context, mayWaitForDisk);
        batch.begin(NOW);
    }

    /** The keys of a store, which may be new. */
    public static Keyspace keyspace(RowStore store) {
        AppliedState state = StateRows.read(store, DATABASES);
        if (state == null) {
            state = AppliedState.empty(WalIdentity.of("f".repeat(40)), DATABASES, 0, -1);
            RowBatch first = store.newBatch();
            state.writeTo(first, 0);
            store.write(first);
        }
        return new Keyspace(store, null, state);
    }

    /** The row of a key whose stripe is taken if it is not yet. */
    public byte @org.jspecify.annotations.Nullable [] row(byte[] key) {
        if (!batch.tryLock(0, key)) {
            throw new IllegalStateException("nobody else takes stripes here");
        }
        return batch.write(0, key);
    }

    /** Runs reads until none is refused. */
    public static void insist(Work work) throws IOException {
        for (int tries = 0; tries < 1000; tries++) {
            try {
                work.run();
                return;
            } catch (WouldBlockException e) {
                // again, as the dispatcher would on a thread that may wait
            }
        }
        throw new AssertionError("refused a thousand times");
    }

    /** Something that reads. */
    @FunctionalInterface
    public interface Work {
        void run() throws IOException;
    }

    public void commit() {
        batch.commit();
        batch.begin(NOW);
    }

    public void abandon() {
        batch.abandon();
        batch.begin(NOW);
    }

    /** Allocates a version whose rows are written directly to the store, as in a bulk load. */
    public long newLoadedVersion() {
        return context.keyspace().newVersion();
    }

    /** A name about as long as fits into the key of a row, or longer; many of them differ in their last bytes alone. */
    public static String longName(Random random, int kinds) {
        String head = (random.nextBoolean() ? "a" : "b").repeat(LongMemberKey.HEAD_BYTES);
        return switch (random.nextInt(6)) {
            case 0 -> head.substring(random.nextInt(3));
            case 1 -> head.substring(1) + "c";
            case 2 -> head + "z".repeat(random.nextInt(3));
            default -> head + random.nextInt(kinds);
        };
    }

    public static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        batch.abandon();
        if (store instanceof WouldBlockStore wouldBlock && wouldBlock.openCursors() != 0) {
            throw new AssertionError(wouldBlock.openCursors() + " cursors were left open");
        }
        context.keyspace().close();
    }

    /** Writes down what a drain sends. */
    public static final class Transcript implements EntrySink {
        public final List<byte[]> elements = new ArrayList<>();
        public final List<byte[]> values = new ArrayList<>();
        public byte @org.jspecify.annotations.Nullable [] string;
        public final List<Double> scores = new ArrayList<>();
        public final List<StreamPart> parts = new ArrayList<>();
        public long expireAtMillis;
        public long count = -1;
        public boolean ended;

        @Override
        public void string(int db, byte[] key, long expireAtMillis, byte[] value) {
            string = value;
            this.expireAtMillis = expireAtMillis;
        }

        @Override
        public void module(int db, byte[] key, long expireAtMillis, ValueType type, ModuleValue value) {
            throw new AssertionError("unexpected value of type " + type);
        }

        @Override
        public void begin(int db, byte[] key, long expireAtMillis, ValueType type, long count) {
            this.count = count;
            this.expireAtMillis = expireAtMillis;
        }

        @Override
        public void element(byte[] element) {
            elements.add(element);
        }

        @Override
        public void pair(byte[] field, byte[] value) {
            elements.add(field);
            values.add(value);
        }

        @Override
        public void scored(byte[] member, double score) {
            elements.add(member);
            scores.add(score);
        }

        @Override
        public void part(StreamPart part) {
            parts.add(part);
        }

        @Override
        public void end() {
            ended = true;
        }
    }
}
