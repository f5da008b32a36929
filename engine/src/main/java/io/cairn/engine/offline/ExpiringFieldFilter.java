package io.cairn.engine.offline;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import java.io.IOException;
import java.io.InputStream;

/**
 * Selects the fields of a hash that expire within a time range.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class ExpiringFieldFilter implements EntrySink {
    private final DirectoryRestore.ExpiryListener listener;
    private final long afterMillis;
    private final long toMillis;
    private int db;
    private byte[] key = {};

    ExpiringFieldFilter(DirectoryRestore.ExpiryListener listener, long afterMillis, long toMillis) {
        this.listener = listener;
        this.afterMillis = afterMillis;
        this.toMillis = toMillis;
    }

    @Override
    public void beginTimedHash(int ofDb, byte[] ofKey, long expireAtMillis, long count, long firstMillis) {
        db = ofDb;
        key = ofKey;
    }

    @Override
    public void timedPair(byte[] field, byte[] value, long fieldExpireAtMillis) throws IOException {
        if (fieldExpireAtMillis > afterMillis && fieldExpireAtMillis <= toMillis) {
            listener.field(db, key, field, fieldExpireAtMillis);
        }
    }

    // ---- never called for a hash with expiring fields

    @Override
    public void string(int ofDb, byte[] ofKey, long expireAtMillis, byte[] value) {}

    @Override
    public void longString(int ofDb, byte[] ofKey, long expireAtMillis, int length, InputStream value) {}

    @Override
    public void begin(int ofDb, byte[] ofKey, long expireAtMillis, ValueType type, long count) {}

    @Override
    public void element(byte[] element) {}

    @Override
    public void pair(byte[] field, byte[] value) {}

    @Override
    public void scored(byte[] member, double score) {}

    @Override
    public void part(StreamPart part) {}

    @Override
    public void end() {}
}
