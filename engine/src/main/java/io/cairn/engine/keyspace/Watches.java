package io.cairn.engine.keyspace;

import io.cairn.engine.rows.Family;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Those that want to know that a key was modified: optimistic transactions (WATCH), and clients with caches (CLIENT TRACKING).
 *
 * <p>A commit tells watchers before it releases the keys' stripes; so a session that holds the stripes of the keys it
 * watches knows of every modification before.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Watches {
    /** Told, on the committing thread, that a watched key was modified. Must be cheap. */
    public interface Watcher {
        /** A watched key was modified. */
        void modified();

        /** A watched key was deleted, perhaps since it had expired. */
        default void deleted() {
            modified();
        }
    }

    /** Told of more than single keys, as clients with caches want it; on the committing thread. Must be cheap. */
    public interface Observer {
        /** A commit has modified or deleted keys; only if the observer asked for all keys. */
        void modified(List<byte[]> keys);

        /** Any key may have another value. */
        void flushed();
    }

    /** Told of every row that is written, before the stripe of its key is free, and of some whose batch fails. Must be cheap. */
    public interface Listener {
        /** A row beside the keys' own was set or deleted. */
        void written(Family family, byte[] row);
    }

    /** What becomes of keys. */
    interface News {
        /** What watchers of the key are told; null for nothing. */
        @Nullable
        Consumer<Watcher> of(int db, byte[] key);
    }

    /** Is notified, on the committing thread, of a key that was created, deleted or given another expiry time. Must be cheap. */
    interface KeyListener {
        /** The key has this meta row now, or null if it was deleted. */
        void changed(int namespace, byte[] key, byte @Nullable [] row);
    }

    private record Key(int db, byte[] bytes, int hash) {
        @Override
        public boolean equals(Object other) {
            return other instanceof Key that && db == that.db && Arrays.equals(bytes, that.bytes);
        }

        @Override
        public int hashCode() {
            return hash;
        }
    }

    private final Map<Key, Set<Watcher>> watchers = new ConcurrentHashMap<>();

    private final List<Listener> listeners = new CopyOnWriteArrayList<>();
    private final Set<Observer> observers = ConcurrentHashMap.newKeySet();
    private final Set<Observer> ofAllKeys = ConcurrentHashMap.newKeySet();

    /** The iterations in progress that follow concurrent changes. */
    final List<KeyListener> keyListeners = new CopyOnWriteArrayList<>();

    /** A batch that holds the stripe of a key afterwards has been told of all its rows that were written since. */
    public void listen(Listener listener) {
        listeners.add(listener);
    }

    /** Ends a {@link #listen}. */
    public void ignore(Listener listener) {
        listeners.remove(listener);
    }

    List<Listener> listeners() {
        return listeners;
    }

    /** Tells an observer of flushes from now on, and, if it wants that, of every key. */
    public void observe(Observer observer, boolean ofKeys) {
        observers.add(observer);
        if (ofKeys) {
            ofAllKeys.add(observer);
        }
    }

    /** Ends an {@link #observe}. */
    public void ignore(Observer observer) {
        observers.remove(observer);
        ofAllKeys.remove(observer);
    }

    private static Key key(int db, byte[] key) {
        return new Key(db, key, KeyHash.of(db, key));
    }

    /** From when this returns, modifications of the key are told to the watcher, at least once. */
    public void add(int db, byte[] key, Watcher watcher) {
        watchers.compute(key(db, key), (k, known) -> {
            Set<Watcher> all = known == null ? ConcurrentHashMap.newKeySet() : known;
            all.add(watcher);
            return all;
        });
    }

    /** Ends an {@link #add}. */
    public void remove(int db, byte[] key, Watcher watcher) {
        watchers.computeIfPresent(key(db, key), (k, all) -> {
            all.remove(watcher);
            return all.isEmpty() ? null : all;
        });
    }

    boolean none() {
        return watchers.isEmpty() && ofAllKeys.isEmpty() && keyListeners.isEmpty();
    }

    /** Tells those that want to hear of all keys. */
    void tellOfAll(List<byte[]> keys) {
        if (!keys.isEmpty()) {
            ofAllKeys.forEach(observer -> observer.modified(keys));
        }
    }

    void tell(int db, byte[] key, Consumer<Watcher> news) {
        Set<Watcher> all = watchers.get(key(db, key));
        if (all != null) {
            all.forEach(news);
        }
    }

    /** Tells all watchers. */
    void modifiedAll() {
        observers.forEach(Observer::flushed);
        watchers.values().forEach(all -> all.forEach(Watcher::modified));
    }

    /** Tells the watchers of each key what {@code news} says of it; databases change as a whole. */
    void tellAll(News news) {
        observers.forEach(Observer::flushed);
        watchers.forEach((key, all) -> {
            Consumer<Watcher> ofKey = news.of(key.db(), key.bytes());
            if (ofKey != null) {
                all.forEach(ofKey);
            }
        });
    }
}
