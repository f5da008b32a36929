package io.cairn.server.load;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.FunctionLibrary;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.types.DataTypes;
import io.cairn.snapshot.digest.KeyText;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * Counts the keys of the input while it is verified, and derives how many a database must have after the load.
 *
 * <p>That is a range, because keys expire meanwhile, and a server counts an expired key until it has deleted it. Keys
 * with and without a TTL are counted apart, as in INFO, so that expiry cannot hide a surplus key that has none. A hash
 * without a TTL still disappears with its last field.
 */
final class KeyCounts extends EntrySink.Discarding {
    private static final long NEVER = Long.MAX_VALUE;

    /** The possible numbers of keys. */
    record Range(long min, long max) {
        @Override
        public String toString() {
            return min == max ? Long.toString(min) : min + " to " + max;
        }
    }

    /** The number of keys that disappear in each second from now on. */
    private final class Lifetimes {
        /** About six days. Later deadlines count as this one. */
        private static final int SECONDS = 1 << 19;

        private long[] ending = {};
        private long permanent;
        private long alive;
        private long expired;

        void add(long endMillis) {
            if (endMillis <= nowMillis) {
                expired++;
                return;
            }
            alive++;
            if (endMillis == NEVER) {
                permanent++;
                return;
            }
            ending = ending.length == 0 ? new long[SECONDS] : ending;
            ending[(int) Math.min(SECONDS - 1, (endMillis - nowMillis) / 1000)]++;
        }

        Range at(long millis, boolean isRepeated) {
            long ended = Math.max(0, Math.min(ending.length, (millis - nowMillis) / 1000 + 1));
            long min = permanent
                    + Arrays.stream(ending, (int) ended, ending.length).sum();
            return new Range(min, alive + (isRepeated ? expired : 0));
        }
    }

    private final long nowMillis;
    private final Lifetimes withTtl = new Lifetimes();
    private final Lifetimes withoutTtl = new Lifetimes();
    private final BitSet databases = new BitSet();
    private final List<String> omitted = new ArrayList<>();
    private byte[] key = {};
    private long expireAtMillis;
    private long lastFieldMillis;
    private long longestBytes;
    private byte[] longestKey = {};
    private int longestNameBytes;

    KeyCounts(long nowMillis) {
        this.nowMillis = nowMillis;
    }

    /** Adds keys that had expired, and were not passed to this sink. */
    void skippedExpired(long count) {
        withTtl.expired += count;
    }

    long alive() {
        return withTtl.alive + withoutTtl.alive;
    }

    long expired() {
        return withTtl.expired + withoutTtl.expired;
    }

    /** @param isRepeated whether an earlier load may have sent keys that had expired when this one began */
    Range withTtl(long millis, boolean isRepeated) {
        return withTtl.at(millis, isRepeated);
    }

    Range withoutTtl(long millis, boolean isRepeated) {
        return withoutTtl.at(millis, isRepeated);
    }

    /** The databases that have keys, in ascending order. */
    List<Integer> databases() {
        return databases.stream().boxed().toList();
    }

    /** Describes the function libraries and the search indexes. */
    List<String> omitted() {
        return omitted;
    }

    /** The length of the longest string or element, which a server must accept as one value. */
    long longestBytes() {
        return longestBytes;
    }

    String longestKey() {
        return KeyText.of(longestKey);
    }

    /** The length of the longest name of a key, or of a group, consumer, producer or message of a stream. */
    int longestNameBytes() {
        return longestNameBytes;
    }

    private void measureName(byte[] name) {
        longestNameBytes = Math.max(longestNameBytes, name.length);
    }

    private void measure(long bytes) {
        if (bytes > longestBytes) {
            longestBytes = bytes;
            longestKey = key;
        }
    }

    @Override
    public void begin(int db, byte[] name, long dueMillis, ValueType type, long count) {
        databases.set(db);
        key = name;
        measureName(name);
        expireAtMillis = dueMillis;
        lastFieldMillis = NEVER;
    }

    @Override
    public void end() {
        if (expireAtMillis < 0) {
            withoutTtl.add(lastFieldMillis);
        } else {
            withTtl.add(Math.min(expireAtMillis, lastFieldMillis));
        }
    }

    @Override
    public void string(int db, byte[] name, long dueMillis, byte[] value) {
        begin(db, name, dueMillis, ValueType.STRING, 1);
        measure(value.length);
        end();
    }

    @Override
    public void longString(int db, byte[] name, long dueMillis, int length, InputStream value) throws IOException {
        super.longString(db, name, dueMillis, length, value);
        begin(db, name, dueMillis, ValueType.STRING, 1);
        measure(length);
        end();
    }

    /** Only its type can tell whether a value is valid. */
    @Override
    public void module(int db, byte[] name, long dueMillis, ValueType type, ModuleValue value) throws IOException {
        DataTypes.module(type).load(value, MetaRow.NO_EXPIRY, () -> 1, (rowKey, row) -> {});
        begin(db, name, dueMillis, type, 1);
        end();
    }

    @Override
    public void beginTimedHash(int db, byte[] name, long dueMillis, long count, long firstMillis) {
        begin(db, name, dueMillis, ValueType.HASH, count);
        lastFieldMillis = 0;
    }

    @Override
    public void timedPair(byte[] field, byte[] value, long fieldMillis) {
        lastFieldMillis = Math.max(lastFieldMillis, fieldMillis < 0 ? NEVER : fieldMillis);
        pair(field, value);
    }

    @Override
    public void element(byte[] element) {
        measure(element.length);
    }

    @Override
    public void pair(byte[] field, byte[] value) {
        measure(Math.max(field.length, value.length));
    }

    @Override
    public void scored(byte[] member, double score) {
        measure(member.length);
    }

    @Override
    public void part(StreamPart part) {
        switch (part) {
            case StreamPart.Entry entry -> Arrays.stream(entry.words()).forEach(this::element);
            case StreamPart.Group group -> measureName(group.name());
            case StreamPart.Consumer consumer -> measureName(consumer.name());
            case StreamPart.Producer producer -> measureName(producer.name());
            case StreamPart.Message message -> measureName(message.name());
            default -> {}
        }
    }

    @Override
    public void library(byte[] code) {
        omitted.add("the function library " + FunctionLibrary.of(code).name());
    }

    @Override
    public void index(IndexDefinition index) {
        omitted.add("the search index " + index.name());
    }
}
