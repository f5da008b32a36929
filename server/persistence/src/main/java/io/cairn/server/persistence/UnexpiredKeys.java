package io.cairn.server.persistence;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import java.io.IOException;
import java.io.InputStream;
import java.util.BitSet;

/**
 * Filters out expired keys, as a primary does when it loads a dump file.
 *
 * <p><i>Confined to the loading thread.</i>
 */
final class UnexpiredKeys implements EntrySink {
    private static final EntrySink DISCARD = new Discarding();

    private final EntrySink sink;
    private long nowMillis;
    private EntrySink selected;
    private long leftOut;

    UnexpiredKeys(EntrySink sink, long nowMillis) {
        this.sink = sink;
        this.selected = sink;
        this.nowMillis = nowMillis;
    }

    /** Stops filtering, because commands after the snapshot may use an expired key or even extend its TTL. */
    void keepDue() {
        nowMillis = -1;
    }

    /** Returns the number of keys filtered out. */
    long leftOut() {
        return leftOut;
    }

    /** Selects the receiver of the next key. */
    private EntrySink select(long expireAtMillis) {
        boolean isDue = expireAtMillis >= 0 && expireAtMillis <= nowMillis;
        leftOut += isDue ? 1 : 0;
        selected = isDue ? DISCARD : sink;
        return selected;
    }

    @Override
    public void string(int db, byte[] key, long expireAtMillis, byte[] value) throws IOException {
        select(expireAtMillis).string(db, key, expireAtMillis, value);
    }

    @Override
    public void longString(int db, byte[] key, long expireAtMillis, int length, InputStream value) throws IOException {
        select(expireAtMillis).longString(db, key, expireAtMillis, length, value);
    }

    @Override
    public void module(int db, byte[] key, long expireAtMillis, ValueType type, ModuleValue value) throws IOException {
        select(expireAtMillis).module(db, key, expireAtMillis, type, value);
    }

    @Override
    public void begin(int db, byte[] key, long expireAtMillis, ValueType type, long count) throws IOException {
        select(expireAtMillis).begin(db, key, expireAtMillis, type, count);
    }

    @Override
    public void element(byte[] element) throws IOException {
        selected.element(element);
    }

    @Override
    public void pair(byte[] field, byte[] value) throws IOException {
        selected.pair(field, value);
    }

    @Override
    public void beginTimedHash(int db, byte[] key, long expireAtMillis, long count, long firstMillis)
            throws IOException {
        select(expireAtMillis).beginTimedHash(db, key, expireAtMillis, count, firstMillis);
    }

    @Override
    public void timedPair(byte[] field, byte[] value, long fieldExpireAtMillis) throws IOException {
        selected.timedPair(field, value, fieldExpireAtMillis);
    }

    @Override
    public void scored(byte[] member, double score) throws IOException {
        selected.scored(member, score);
    }

    @Override
    public void part(StreamPart part) throws IOException {
        selected.part(part);
    }

    @Override
    public void library(byte[] code) throws IOException {
        sink.library(code);
    }

    @Override
    public void arriving(String move, BitSet slots) throws IOException {
        sink.arriving(move, slots);
    }

    @Override
    public void end() throws IOException {
        selected.end();
    }
}
