package io.cairn.engine.offline;

import io.cairn.engine.entry.EntrySink;
import java.io.IOException;

/**
 * Selects the fields of a hash that expire within a time range.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class ExpiringFieldFilter extends EntrySink.Discarding {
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
}
