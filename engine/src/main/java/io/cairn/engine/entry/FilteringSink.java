package io.cairn.engine.entry;

import java.io.IOException;
import java.io.InputStream;
import java.util.BitSet;

/**
 * Passes on the keys that a subclass accepts, and all libraries, indexes and slot imports. Access statistics and missing
 * entries are dropped.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public abstract class FilteringSink implements EntrySink {
    private static final EntrySink DISCARD = new Discarding();

    private final EntrySink sink;
    private EntrySink selected;

    protected FilteringSink(EntrySink sink) {
        this.sink = sink;
        this.selected = sink;
    }

    /** Called once at the start of each key, before its value is read. By default all keys are accepted. */
    protected boolean accepts(int db, byte[] key, long expireAtMillis) {
        return true;
    }

    private EntrySink select(int db, byte[] key, long expireAtMillis) {
        selected = accepts(db, key, expireAtMillis) ? sink : DISCARD;
        return selected;
    }

    @Override
    public void string(int db, byte[] key, long expireAtMillis, byte[] value) throws IOException {
        select(db, key, expireAtMillis).string(db, key, expireAtMillis, value);
    }

    @Override
    public void longString(int db, byte[] key, long expireAtMillis, int length, InputStream value) throws IOException {
        select(db, key, expireAtMillis).longString(db, key, expireAtMillis, length, value);
    }

    @Override
    public void module(int db, byte[] key, long expireAtMillis, ValueType type, ModuleValue value) throws IOException {
        select(db, key, expireAtMillis).module(db, key, expireAtMillis, type, value);
    }

    @Override
    public void begin(int db, byte[] key, long expireAtMillis, ValueType type, long count) throws IOException {
        select(db, key, expireAtMillis).begin(db, key, expireAtMillis, type, count);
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
        select(db, key, expireAtMillis).beginTimedHash(db, key, expireAtMillis, count, firstMillis);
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
    public void index(IndexDefinition index) throws IOException {
        sink.index(index);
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
