package io.cairn.server.session;

import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.event.Watches;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a session watches, and whether one of them was modified since.
 *
 * <p>A key that expires or is deleted counts as modified only if it existed, and had not expired, when it was watched.
 *
 * <p><i>Confined to the thread that runs the session's commands.</i>
 */
public final class WatchedKeys {
    /** Heap overhead of a watched key, here and in the watch table, excluding its bytes. */
    private static final int KEY_BYTES = 300;

    private record Key(boolean existed, Watches.Watcher watcher) {}

    private record Name(int db, ByteBuffer bytes) {
        byte[] array() {
            return bytes.array();
        }
    }

    /** One generation of watches, so that a late notification for an earlier generation is ignored. */
    private static final class Notice implements Watches.Watcher {
        private volatile boolean modified;

        @Override
        public void modified() {
            modified = true;
        }

        /** Returns a watcher for an absent key. It may have an expired row, whose deletion is not a modification. */
        Watches.Watcher ofAbsent() {
            return new Watches.Watcher() {
                @Override
                public void modified() {
                    Notice.this.modified();
                }

                @Override
                public void deleted() {
                    // the key was already invisible
                }
            };
        }
    }

    private final Map<Name, Key> keys = new LinkedHashMap<>(4);
    private long heapBytes;
    private @Nullable Notice notice;
    private @Nullable Watches watches;

    WatchedKeys() {}

    /** Whether no key is watched. */
    public boolean isEmpty() {
        return keys.isEmpty();
    }

    /** The number of watched keys, or 0 once one is modified, as Redis reports it; other threads may ask, too. */
    public int count() {
        return isDirty() ? 0 : keys.size();
    }

    /** Whether a watched key is known to be modified, so that EXEC will fail; other threads may ask, too. */
    public boolean isDirty() {
        Notice current = notice;
        return current != null && current.modified;
    }

    /** Watches a key from now on. */
    public void add(Watches in, CommandBatch batch, int db, byte[] key) {
        Name watched = new Name(db, ByteBuffer.wrap(key));
        if (keys.containsKey(watched)) {
            return;
        }
        Notice current = notice;
        if (current == null) {
            current = new Notice();
            notice = current;
            watches = in;
        }
        boolean exists = exists(batch, db, key);
        Watches.Watcher watcher = exists ? current : current.ofAbsent();
        in.add(db, key, watcher);
        keys.put(watched, new Key(exists, watcher));
        heapBytes += KEY_BYTES + key.length;
    }

    long heapBytes() {
        return heapBytes;
    }

    /** Whether a watched key was modified or has expired; exact while the batch holds the keys' stripes. */
    public boolean isModified(CommandBatch batch) {
        Notice current = notice;
        if (current == null) {
            return false;
        }
        if (current.modified) {
            // The abort reveals the write, so it waits like a read.
            if (CommittableBatch.of(batch).context().committed().hasPending()) {
                keys.keySet().forEach(name -> batch.readStored(name.db(), name.array()));
            }
            return true;
        }
        for (Map.Entry<Name, Key> key : keys.entrySet()) {
            Name name = key.getKey();
            if (key.getValue().existed() && !exists(batch, name.db(), name.array())) {
                return true;
            }
        }
        return false;
    }

    private static boolean exists(CommandBatch batch, int db, byte[] key) {
        byte[] row = batch.readStored(db, key);
        if (row == null) {
            return false;
        }
        long expireAtMillis = MetaRow.expireAtMillis(row);
        return expireAtMillis == MetaRow.NO_EXPIRY || expireAtMillis > batch.nowMillis();
    }

    /** Adds the keys to a list of keys to lock. */
    public void collect(List<DbKey> into) {
        for (Name key : keys.keySet()) {
            into.add(new DbKey(key.db(), key.array()));
        }
    }

    /** Unwatches all keys. */
    public void clear() {
        Watches from = watches;
        if (from != null) {
            keys.forEach((key, watched) -> from.remove(key.db(), key.array(), watched.watcher()));
        }
        keys.clear();
        heapBytes = 0;
        notice = null;
    }
}
