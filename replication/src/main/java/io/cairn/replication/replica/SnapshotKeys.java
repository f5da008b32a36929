package io.cairn.replication.replica;

import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbFields;
import io.cairn.snapshot.rdb.RdbOrigin;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the keys of a snapshot while it is loaded, which gives the progress of a transfer without a length. Each database
 * announces its size only when it begins. Any thread may read the counts.
 *
 * <p><i>Confined to the snapshot thread.</i>
 */
final class SnapshotKeys implements RdbEvents {
    private final RdbFields fields = new RdbFields();
    private final AtomicLong announced = new AtomicLong();
    private final AtomicLong loaded = new AtomicLong();

    @Override
    public void aux(String name, byte[] value) {
        fields.aux(name, value);
    }

    @Override
    public void databaseSize(int db, long keys, long expires) {
        announced.set(Math.max(announced.get(), loaded.get()) + keys);
    }

    @Override
    public void key(int db, long position) {
        loaded.setRelease(loaded.getPlain() + 1);
    }

    long announced() {
        return announced.get();
    }

    long loaded() {
        return loaded.get();
    }

    /** The database that is selected in the stream after the snapshot, or -1. */
    int streamDb() {
        return fields.origin().map(RdbOrigin::streamDb).orElse(-1);
    }
}
