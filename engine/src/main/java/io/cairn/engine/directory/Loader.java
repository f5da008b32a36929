package io.cairn.engine.directory;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.entry.KeyAccess;
import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowSink;
import io.cairn.engine.types.DataTypes;
import io.cairn.engine.types.IndexDefinitions;
import io.cairn.engine.types.Libraries;
import io.cairn.engine.types.element.CollectionLoader;
import io.cairn.engine.types.string.Strings;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Bulk-loads complete keys into a store that is not otherwise in use. Rows are built directly, counted and written in
 * large batches.
 *
 * <p>Each key must be supplied only once. {@link #finish()} writes the applied state with the last batch, and more keys
 * may follow it.
 *
 * <p><i>Confined to the loading thread.</i>
 */
public final class Loader implements EntrySink {
    private static final int BATCH_ROWS = 2048;
    private static final int BATCH_BYTES = 1 << 20;

    private final RowSink store;
    private final AppliedState state;
    private final Limits limits;
    private final RowBatch batch;
    private final ObjIntConsumer<byte[]> onKey;
    private final Consumer<List<ReceivedAccesses.Entry>> onAccesses;
    private final List<ReceivedAccesses.Entry> accesses = new ArrayList<>();
    private int batchBytes;
    private long versions;

    private int db;
    private byte[] key = SystemRows.EMPTY;
    private @Nullable CollectionLoader open;

    public Loader(RowSink store, AppliedState state, Limits limits) {
        this(store, state, limits, state.versions(), (name, ofDb) -> {}, entries -> {});
    }

    /**
     * Creates a loader that allocates the versions above {@code versions} and reports each key with its database.
     *
     * @param onAccesses receives the access statistics of keys after these have been written
     */
    Loader(
            RowSink store,
            AppliedState state,
            Limits limits,
            long versions,
            ObjIntConsumer<byte[]> onKey,
            Consumer<List<ReceivedAccesses.Entry>> onAccesses) {
        this.store = store;
        this.state = state;
        this.limits = limits;
        this.batch = store.newBatch();
        this.versions = versions;
        this.onKey = onKey;
        this.onAccesses = onAccesses;
    }

    @Override
    public void string(int db, byte[] key, long expireAtMillis, byte[] value) {
        put(db, key, Strings.load(batch, this::newVersion, expireAtMillis, value));
    }

    @Override
    public void longString(int db, byte[] key, long expireAtMillis, int length, InputStream value) throws IOException {
        put(db, key, Strings.load(newVersion(), length, value, expireAtMillis, this::putRow));
    }

    @Override
    public void module(int db, byte[] key, long expireAtMillis, ValueType type, ModuleValue value) throws IOException {
        put(db, key, DataTypes.module(type).load(value, expireAtMillis, this::newVersion, this::putRow));
    }

    @Override
    public void begin(int db, byte[] key, long expireAtMillis, ValueType type, long count) {
        this.db = db;
        this.key = key;
        open = DataTypes.collection(type).loader(count, expireAtMillis, limits, batch, this::newVersion);
    }

    @Override
    public void element(byte[] element) {
        current().element(element);
        wrote(element.length);
    }

    @Override
    public void pair(byte[] field, byte[] value) {
        current().pair(field, value);
        wrote(field.length + value.length);
    }

    @Override
    public void timedPair(byte[] field, byte[] value, long fieldExpireAtMillis) {
        current().timedPair(field, value, fieldExpireAtMillis);
        wrote(field.length + value.length);
    }

    @Override
    public void scored(byte[] member, double score) {
        current().scored(member, score);
        wrote(member.length);
    }

    @Override
    public void part(StreamPart part) {
        current().part(part);
        int bytes = 0;
        if (part instanceof StreamPart.Entry entry) {
            for (byte[] word : entry.words()) {
                bytes += word.length;
            }
        }
        wrote(bytes);
    }

    @Override
    public void library(byte[] code) {
        Libraries.load(batch, code);
        wrote(code.length);
    }

    @Override
    public void index(IndexDefinition index) {
        state.definesIndex();
        IndexDefinitions.load(batch, index);
        wrote(index.encode().length);
    }

    @Override
    public void arriving(String move, BitSet slots) {
        state.loading(move, slots);
    }

    @Override
    public void accessed(int db, byte[] key, long expireAtMillis, KeyAccess access) {
        accesses.add(new ReceivedAccesses.Entry(state.namespace(db, key), key, expireAtMillis != -1, access));
    }

    @Override
    public void end() {
        put(db, key, current().row());
        open = null;
    }

    private CollectionLoader current() {
        CollectionLoader loader = open;
        if (loader == null) {
            throw new IllegalStateException("no collection was begun");
        }
        return loader;
    }

    private long newVersion() {
        return ++versions;
    }

    private void put(int toDb, byte[] toKey, byte[] row) {
        if (toDb < 0 || toDb >= state.databases()) {
            throw new IllegalArgumentException("database " + toDb + " does not exist here: databases is "
                    + state.databases() + ", raise it to load this data");
        }
        onKey.accept(toKey, toDb);
        int namespace = state.namespace(toDb, toKey);
        batch.putMeta(KeyHash.of(namespace, toKey), namespace, toKey, row);
        long due = MetaRow.expireAtMillis(row);
        if (due != MetaRow.NO_EXPIRY) {
            batch.put(Family.EXPIRES, SystemRows.expiry(due, namespace, toKey), SystemRows.EMPTY);
        }
        long fieldsDue = MetaRow.fieldsExpireAtMillis(row);
        if (fieldsDue != MetaRow.NO_EXPIRY) {
            batch.put(Family.EXPIRES, SystemRows.fieldsExpiry(fieldsDue, namespace, toKey), SystemRows.EMPTY);
        }
        state.loaded(toDb, toKey, due != MetaRow.NO_EXPIRY);
        wrote(row.length + toKey.length);
    }

    private void putRow(byte[] rowKey, byte[] value) {
        batch.put(Family.ROWS, rowKey, value);
        wrote(value.length);
    }

    private void wrote(int bytes) {
        batchBytes += bytes;
        if (batch.size() >= BATCH_ROWS || batchBytes >= BATCH_BYTES) {
            flush();
        }
    }

    /** The highest version that has been allocated. */
    long versions() {
        return versions;
    }

    /** Writes the remaining rows. */
    void flush() {
        store.write(batch);
        batch.clear();
        batchBytes = 0;
        if (!accesses.isEmpty()) {
            onAccesses.accept(accesses);
            accesses.clear();
        }
    }

    /** Like {@link #finish()}, but first sets the offset and selected database of the loaded data. */
    public void finish(long offset, int streamDb) {
        state.setPosition(offset, streamDb);
        finish();
    }

    /** Writes the remaining rows together with the applied state. */
    public void finish() {
        state.writeTo(batch, Math.max(versions, state.versions()));
        flush();
    }
}
