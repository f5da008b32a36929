package io.cairn.server.session;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Where keyspace iterations (SCAN) stand: cursor to the last key that was handed out.
 *
 * <p>A cursor is a random number below 2^53, which clients that know only floating point numbers keep exactly. So a
 * cursor of another node, or of an earlier start, is unknown here, and its iteration starts over.
 *
 * <p>Shared by all sessions, because a client may continue an iteration on another connection. An iteration has two places
 * at a time: where it goes on, and where it went on last, in case the client has not received the reply and asks again.
 * The table is bounded: the place not used for longest is forgotten first.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Cursors {
    private static final long END = 1L << 53;
    private static final int PLACES_MAX = 1 << 16;
    private static final long KEY_BYTES_MAX = 16 << 20;

    private record Place(int db, byte[] lastKey, long before) {}

    private final Map<Long, Place> places = new LinkedHashMap<>(64, 0.75f, true);
    private final RandomGenerator random;
    private long keyBytes;

    /** No iterations yet. */
    public Cursors(RandomGenerator random) {
        this.random = random;
    }

    /**
     * Remembers a place.
     *
     * @param from the cursor from which the iteration came here; 0 if this is its first place
     */
    synchronized long remember(int db, byte[] lastKey, long from) {
        Place previous = places.get(from);
        if (previous != null) {
            forget(previous.before());
        }
        long cursor;
        do {
            cursor = random.nextLong(1, END);
        } while (places.containsKey(cursor));
        places.put(cursor, new Place(db, lastKey, from));
        keyBytes += lastKey.length;
        Iterator<Place> eldest = places.values().iterator();
        while (places.size() > PLACES_MAX || keyBytes > KEY_BYTES_MAX && places.size() > 1) {
            keyBytes -= eldest.next().lastKey().length;
            eldest.remove();
        }
        return cursor;
    }

    private void forget(long cursor) {
        Place gone = places.remove(cursor);
        keyBytes -= gone == null ? 0 : gone.lastKey().length;
    }

    synchronized byte @Nullable [] recall(int db, long cursor) {
        Place place = places.get(cursor);
        return place == null || place.db() != db ? null : place.lastKey();
    }
}
