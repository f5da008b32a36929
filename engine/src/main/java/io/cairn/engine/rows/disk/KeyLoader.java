package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.WantedKey;
import io.cairn.engine.rows.buffer.WriteBuffer;
import io.cairn.engine.rows.cache.RowCache;
import io.cairn.engine.rows.rocks.RocksDatabase;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Loads the meta rows of several keys into the row cache, with one MultiGet for their heads and one for their values.
 * That takes less CPU time than single lookups, and less than half for neighbouring keys, which share index blocks.
 *
 * <p>It follows the rules of {@link RowReader} for concurrent writes, but skips a key instead of reading it again. A key
 * that seems absent is looked up alone, because MultiGet reports a failure in the same way.
 *
 * <p><i>Thread-safe.</i>
 */
final class KeyLoader {
    /** A key with the stamp from before any of its rows was read. */
    private record Lookup(WantedKey key, int hash, int stamp) {}

    private final RocksDatabase database;
    private final WriteBuffer buffer;
    private final StoredRows stored;
    private final RowCache metas;
    private final RowReader reader;
    private final ValueFirstReads valueFirst;

    KeyLoader(
            RocksDatabase database,
            WriteBuffer buffer,
            StoredRows stored,
            RowCache metas,
            RowReader reader,
            ValueFirstReads valueFirst) {
        this.database = database;
        this.buffer = buffer;
        this.stored = stored;
        this.metas = metas;
        this.reader = reader;
        this.valueFirst = valueFirst;
    }

    /** Returns whether {@link #load} would read from RocksDB for this key. */
    boolean isCold(WantedKey key) {
        int hash = RowHash.of(key.namespace(), key.name());
        byte[] cached = cachedHead(key, hash);
        return (cached == null ? !stored.provesAbsent(hash, key.namespace(), key.name()) : lacksValue(key, cached))
                && !buffer.mayContainKey(hash);
    }

    /** Implements {@link io.cairn.engine.rows.DiskStore#isInMemory}. */
    boolean isInMemory(WantedKey key) {
        int hash = RowHash.of(key.namespace(), key.name());
        byte[] cached = cachedHead(key, hash);
        return cached == null
                ? stored.provesAbsent(hash, key.namespace(), key.name())
                : !SplitRow.isInRows(cached) && !(key.needsValue() && SplitRow.isHead(cached));
    }

    /**
     * Caches the rows of keys, and returns the number of bytes that it has found. The last key of each batch is looked up
     * alone, which samples the latency of the disk.
     */
    long load(List<WantedKey> keys) {
        long bytes = 0;
        for (int from = 0; from < keys.size(); ) {
            int last = Math.min(keys.size(), from + database.reads().batchLookups()) - 1;
            bytes += from == last ? 0 : loadTogether(keys.subList(from, last));
            byte[] row = reader.read(keys.get(last), ReadMode.PREFETCH);
            bytes += row == null ? 0 : row.length;
            from = last + 1;
        }
        return bytes;
    }

    private long loadTogether(List<WantedKey> keys) {
        long flushed = buffer.flushedFrame();
        List<Lookup> withoutHead = new ArrayList<>();
        List<Lookup> valuesFirst = new ArrayList<>();
        Map<Lookup, byte[]> heads = new LinkedHashMap<>(); // of the keys that lack their values
        for (WantedKey key : keys) {
            int hash = RowHash.of(key.namespace(), key.name());
            Lookup lookup = new Lookup(key, hash, metas.stamp(hash));
            byte[] cached = cachedHead(key, hash);
            if (cached == null && !buffer.mayContainKey(hash)) {
                boolean isValueFirst = key.needsValue() && valueFirst.appliesTo(hash, key.namespace(), key.name());
                (isValueFirst ? valuesFirst : withoutHead).add(lookup);
            } else if (cached != null && lacksValue(key, cached)) {
                heads.put(lookup, cached);
            }
        }
        long bytes = read(Family.VALUES, valuesFirst, withoutHead::add, (lookup, value) -> {
            valueFirst.foundValue(lookup.key.name());
            join(lookup, SplitRow.head(value), value, flushed);
        });
        List<Lookup> missing = new ArrayList<>();
        bytes += read(Family.META, withoutHead, missing::add, (lookup, row) -> {
            buffer.foundInMeta(row);
            reader.noteRead(lookup.hash, row);
            lookedUpHead(lookup.key, row);
            if (lacksValue(lookup.key, row)) {
                heads.put(lookup, row);
            } else {
                metas.fill(lookup.hash, lookup.key.namespace(), lookup.key.name(), row, lookup.stamp);
            }
        });
        bytes += read(
                Family.VALUES,
                List.copyOf(heads.keySet()),
                lookup -> {},
                (lookup, value) -> join(lookup, Objects.requireNonNull(heads.get(lookup)), value, flushed));
        for (Lookup lookup : missing) {
            lookedUpHead(
                    lookup.key, reader.head(lookup.hash, lookup.key.namespace(), lookup.key.name(), ReadMode.PREFETCH));
        }
        return bytes;
    }

    private void lookedUpHead(WantedKey key, byte @Nullable [] row) {
        if (key.needsValue()) {
            valueFirst.lookedUpHead(key.name(), row != null && SplitRow.isHead(row));
        }
    }

    private void join(Lookup lookup, byte[] head, byte[] value, long flushedFrame) {
        if (reader.isUnchanged(lookup.hash, flushedFrame) && SplitRow.matches(head, value)) {
            reader.join(lookup.hash, lookup.key.namespace(), lookup.key.name(), head, value, lookup.stamp);
        }
    }

    /** Returns {@link RowChanges#DELETED}, which is empty, for a key that is cached as absent. */
    private byte @Nullable [] cachedHead(WantedKey key, int hash) {
        return metas.peek(hash, key.namespace(), key.name(), SplitRow.HEAD_MAX_BYTES);
    }

    private static boolean lacksValue(WantedKey key, byte[] row) {
        return key.needsValue() && SplitRow.isHead(row) && SplitRow.payloadBytes(row) < RowCache.TOO_LONG;
    }

    private long read(Family family, List<Lookup> lookups, Consumer<Lookup> missing, BiConsumer<Lookup, byte[]> found) {
        List<byte[]> keys = lookups.stream()
                .map(lookup -> MetaKey.of(lookup.key.namespace(), lookup.key.name()))
                .toList();
        List<byte @Nullable []> rows = keys.isEmpty() ? List.of() : database.prefetchAll(family, keys);
        long bytes = 0;
        for (int i = 0; i < rows.size(); i++) {
            byte[] row = rows.get(i);
            if (row != null) {
                bytes += (long) keys.get(i).length + row.length;
                found.accept(lookups.get(i), row);
            } else {
                missing.accept(lookups.get(i));
            }
        }
        return bytes;
    }
}
