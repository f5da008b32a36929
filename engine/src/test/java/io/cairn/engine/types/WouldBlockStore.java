package io.cairn.engine.types;

import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.CollectionPart;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.WouldBlockException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A store that occasionally reports that a memory-only read would block on the disk. Other reads never do.
 *
 * <p><i>Thread-safe.</i>
 */
public final class WouldBlockStore implements RowStore {
    private final RowStore store;
    private final Random random;
    private final int oneIn;
    private final AtomicInteger openCursors = new AtomicInteger();

    /** Refuses one read or movement in {@code oneIn}. */
    public WouldBlockStore(RowStore store, Random random, int oneIn) {
        this.store = store;
        this.random = random;
        this.oneIn = oneIn;
    }

    /** Wraps the store of a running engine, so that it refuses one read or movement in {@code oneIn}. */
    public static void install(EngineContext context, Random random, int oneIn) {
        context.exclusively(() -> {
            Keyspace current = context.keyspace();
            context.keyspace(
                    new Keyspace(new WouldBlockStore(current.store(), random, oneIn), current.wal(), current.state()));
        });
    }

    /** Cursors that somebody has not closed: each would keep memory and files of the store until its end. */
    int openCursors() {
        return openCursors.get();
    }

    private void maybeThrowWouldBlock(ReadMode mode) {
        if (!mode.mayWait() && random.nextInt(oneIn) == 0) {
            throw WouldBlockException.INSTANCE;
        }
    }

    @Override
    public byte @Nullable [] get(Family family, byte[] key, ReadMode mode) {
        maybeThrowWouldBlock(mode);
        return store.get(family, key, ReadMode.DISK);
    }

    @Override
    public byte @Nullable [] meta(int hash, int namespace, byte[] key, ReadMode mode) {
        maybeThrowWouldBlock(mode);
        return store.meta(hash, namespace, key, ReadMode.DISK);
    }

    @Override
    public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadMode mode) {
        return refusing(store.cursor(family, from, to, ReadMode.DISK), mode);
    }

    @Override
    public RowCursor wholeCursor(CollectionPart part, byte[] from, byte[] to, long count, ReadMode mode) {
        maybeThrowWouldBlock(mode);
        return refusing(store.wholeCursor(part, from, to, count, ReadMode.DISK), mode);
    }

    private RowCursor refusing(RowCursor cursor, ReadMode mode) {
        openCursors.incrementAndGet();
        return new RowCursor() {
            @Override
            public void seek(byte[] key) {
                maybeThrowWouldBlock(mode);
                cursor.seek(key);
            }

            @Override
            public void seekToFirst() {
                maybeThrowWouldBlock(mode);
                cursor.seekToFirst();
            }

            @Override
            public void seekToLast() {
                maybeThrowWouldBlock(mode);
                cursor.seekToLast();
            }

            @Override
            public void seekForPrev(byte[] key) {
                maybeThrowWouldBlock(mode);
                cursor.seekForPrev(key);
            }

            @Override
            public boolean valid() {
                return cursor.valid();
            }

            @Override
            public void next() {
                maybeThrowWouldBlock(mode);
                cursor.next();
            }

            @Override
            public void prev() {
                maybeThrowWouldBlock(mode);
                cursor.prev();
            }

            @Override
            public byte[] key() {
                return cursor.key();
            }

            @Override
            public byte[] value() {
                return cursor.value();
            }

            @Override
            public void close() {
                cursor.close();
                openCursors.decrementAndGet();
            }
        };
    }

    @Override
    public RowCursor.@Nullable Pick randomKey(int namespace, long count, ReadMode mode, RandomGenerator generator) {
        maybeThrowWouldBlock(mode);
        return store.randomKey(namespace, count, ReadMode.DISK, generator);
    }

    @Override
    public RowBatch newBatch() {
        return store.newBatch();
    }

    @Override
    public void write(RowBatch batch) {
        store.write(batch);
    }

    @Override
    public void drop(List<RowRange> ranges) {
        store.drop(ranges);
    }

    @Override
    public RowView checkpoint(Path directory) {
        return store.checkpoint(directory);
    }

    @Override
    public int touchMetas(int namespace, int[] hashes, int count) {
        return store.touchMetas(namespace, hashes, count);
    }

    @Override
    public int touchElements(long version, int[] hashes, int count) {
        return store.touchElements(version, hashes, count);
    }

    @Override
    public byte @Nullable [] peekPrefix(int hash, int namespace, byte[] key, int most) {
        return store.peekPrefix(hash, namespace, key, most);
    }

    @Override
    public byte @Nullable [] persisted(Family family, byte[] key) {
        return store.persisted(family, key);
    }

    @Override
    public void flush() {
        store.flush();
    }

    @Override
    public Map<String, Long> stats() {
        return store.stats();
    }

    @Override
    public void close() {
        store.close();
    }
}
