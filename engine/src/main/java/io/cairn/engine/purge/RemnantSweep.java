package io.cairn.engine.purge;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.types.DataTypes;
import io.cairn.engine.types.spi.RemnantEraser;
import io.cairn.platform.time.Stopwatch;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link RemnantEraser} of every value that has one. It scans the keys, and also visits those to which a value is renamed,
 * moved or copied meanwhile.
 *
 * <p>Each step is first tried without its edits. Only a step that has some is repeated under the exclusive keyspace lock, with
 * its rows in the cache. Unlike a command, it changes neither the access statistics nor anything that clients can watch.
 *
 * <p><i>Confined to the purge thread.</i>
 */
final class RemnantSweep {
    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** A slice ends early once it has kept commits waiting for this long. */
    private static final long LOCKED_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private static final int KEYS_PER_SCAN = 4096;
    private static final long BATCH_WAIT_MILLIS = 100;

    private final EngineContext context;
    private final Keyspace keyspace;
    private final Set<ByteBuffer> relocated = ConcurrentHashMap.newKeySet();
    private final Set<ByteBuffer> due = new LinkedHashSet<>(); // keys of META
    private boolean awaitsBatches =
            true; // which may have uncommitted keys that are due, or may not have seen the listener
    private byte @Nullable [] unscanned = SystemRows.EMPTY;
    private long version; // of the value to which the position belongs
    private byte[] position = SystemRows.EMPTY;
    private long lockedNanos;

    /** Starts to listen for relocations. The caller ends that if it abandons the sweep. */
    RemnantSweep(EngineContext context, Keyspace keyspace) {
        this.context = context;
        this.keyspace = keyspace;
        context.onRelocation((key, row) -> {
            if (eraserOf(row) != null) {
                relocated.add(ByteBuffer.wrap(key));
            }
        });
    }

    private static @Nullable RemnantEraser eraserOf(byte[] row) {
        return MetaRow.inRows(row) ? DataTypes.of(row).remnantEraser() : null;
    }

    /** Works for one slice of time, and returns whether the sweep is complete. */
    boolean advance() {
        lockedNanos = 0;
        try (CommittableBatch batch = new CommittableBatch(context, true)) {
            for (long begun = Stopwatch.nanos();
                    Stopwatch.nanos() - begun < SLICE_NANOS && lockedNanos < LOCKED_NANOS; ) {
                if (awaitsBatches) {
                    awaitsBatches = !context.awaitBatches(BATCH_WAIT_MILLIS);
                } else if (!due.isEmpty()) {
                    if (!step(due.iterator().next(), batch)) {
                        return false;
                    }
                } else if (!findKeys()) {
                    context.onRelocation(null);
                    return true;
                }
            }
        }
        return false;
    }

    /** Returns false if none is left. The two sources take turns, so that neither keeps the other waiting. */
    private boolean findKeys() {
        byte[] from = unscanned;
        if (from != null) {
            scan(from);
        }
        for (ByteBuffer key : List.copyOf(relocated)) {
            relocated.remove(key);
            due.add(key);
            awaitsBatches = true;
        }
        return from != null || !due.isEmpty();
    }

    private void scan(byte[] from) {
        try (RowCursor keys = keyspace.store().cursor(Family.META, from, SystemRows.upperBound(), ReadMode.DISK_ONCE)) {
            keys.seekToFirst();
            for (int seen = 0; keys.valid() && seen < KEYS_PER_SCAN; seen++, keys.next()) {
                if (eraserOf(keys.head()) != null) {
                    due.add(ByteBuffer.wrap(keys.key()));
                }
            }
            unscanned = keys.valid() ? keys.key() : null;
        }
    }

    /** Returns false if a long-running command holds the keyspace lock. */
    private boolean step(ByteBuffer metaKey, CommittableBatch batch) {
        byte[] fullKey = new byte[metaKey.remaining()];
        metaKey.get(0, fullKey);
        Attempt attempt = new Attempt(fullKey, false).run();
        long begun = Stopwatch.nanos();
        if (!attempt.hasEdits) { // a concurrent commit may have hidden a remnant
            attempt = keyspace.readBetweenCommits(new Attempt(fullKey, false)::run);
        }
        if (attempt.hasEdits) {
            attempt = new Attempt(fullKey, true);
            if (batch.tryExclusively(attempt::run) != null) {
                return false;
            }
        }
        lockedNanos += Stopwatch.nanos() - begun;
        byte[] next = attempt.next;
        position = next == null ? SystemRows.EMPTY : next;
        version = attempt.valueVersion;
        if (next == null) {
            due.remove(metaKey);
        }
        return true;
    }

    /** One run of the next step for a key. */
    private final class Attempt implements RemnantEraser.Edits {
        private final int namespace;
        private final byte[] key;
        private final boolean isApplied;
        private boolean hasEdits;
        private long valueVersion;
        private byte @Nullable [] next;

        Attempt(byte[] metaKey, boolean isApplied) {
            this.namespace = MetaKey.namespace(metaKey);
            this.key = MetaKey.name(metaKey);
            this.isApplied = isApplied;
        }

        /** Leaves the keys of a flushed database to the garbage collector. */
        Attempt run() {
            boolean isInUse = context.keyspace() == keyspace && keyspace.state().database(namespace, key) >= 0;
            byte[] row =
                    isInUse ? keyspace.store().meta(KeyHash.of(namespace, key), namespace, key, ReadMode.DISK) : null;
            RemnantEraser eraser = row == null ? null : eraserOf(row);
            if (row != null && eraser != null) {
                valueVersion = MetaRow.version(row);
                next = eraser.step(row, valueVersion == version ? position : SystemRows.EMPTY, keyspace.store(), this);
            }
            return this;
        }

        @Override
        public void put(Family family, byte[] rowKey, byte[] row) {
            edit(rows -> rows.put(family, rowKey, row));
        }

        @Override
        public void putMeta(byte[] row) {
            edit(rows -> rows.putMeta(KeyHash.of(namespace, key), namespace, key, row));
        }

        private void edit(Consumer<RowBatch> change) {
            hasEdits = true;
            if (isApplied) {
                keyspace.maintain(change);
            }
        }
    }
}
