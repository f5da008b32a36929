package io.cairn.server.session;

import java.util.Collection;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * All connected clients, ordered by ID.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Sessions {
    /** How long a client may take to authenticate before its connection can be closed for that. */
    public static final long LOGIN_MILLIS = 10_000;

    private final Map<Long, Session> byId = new ConcurrentSkipListMap<>();
    private final AtomicLong nextId = new AtomicLong(1);
    private final AtomicInteger arriving = new AtomicInteger();
    private final AtomicInteger relayed = new AtomicInteger();
    private final Cursors cursors = new Cursors(new SplittableRandom());
    private volatile long spareDescriptors;

    /** The SCAN cursors. */
    public Cursors cursors() {
        return cursors;
    }

    /** An id for a new client. */
    public long newId() {
        return nextId.getAndIncrement();
    }

    /** Adds a client. */
    public void add(Session session) {
        byId.put(session.id(), session);
    }

    /** Removes a client. */
    public void remove(Session session) {
        byId.remove(session.id());
    }

    /** Adjusts the number of connections that have no session yet. */
    public void arriving(int more) {
        arriving.addAndGet(more);
    }

    /** Adjusts the number of clients that this node relays to its primary. */
    public void relayed(int more) {
        relayed.addAndGet(more);
    }

    /** Sets the number of file descriptors that clients may use beyond {@code maxclients}. */
    public void spareDescriptors(long count) {
        spareDescriptors = count;
    }

    /**
     * The number that {@code maxclients} limits, including connections that have no session. A relayed client needs a second
     * file descriptor, and counts twice if no spare one is left.
     */
    public int count() {
        int relays = relayed.get();
        return byId.size() + arriving.get() + relays + (int) Math.max(0, relays - spareDescriptors);
    }

    /**
     * The {@link #count} at which the relay and the discovery port of a standalone group refuse clients. They leave an eighth
     * of the limit to this node's own clients and to the other members.
     */
    public static long guestLimit(long maxClients) {
        return maxClients - maxClients / 8;
    }

    /** Whether further connections fit within the {@link #guestLimit}. */
    public boolean hasRoomForGuests(int connections, long maxClients) {
        return count() + connections <= guestLimit(maxClients);
    }

    /** Closes the oldest unauthenticated client that has had time to authenticate; returns whether there was one. */
    public boolean closeOldestUnauthenticated(long nowMillis) {
        long before = nowMillis - LOGIN_MILLIS;
        for (Session session : byId.values()) {
            if (session.createdMillis() > before) {
                return false;
            }
            if (!session.isAuthenticated() && !session.isClosing()) {
                session.wire().kill();
                return true;
            }
        }
        return false;
    }

    /** Applies a changed {@code tracking-table-max-keys} to all clients. */
    public void enforceTrackingLimit() {
        for (Session session : byId.values()) {
            Tracking tracking = session.tracking();
            if (tracking != null) {
                tracking.enforceLimit();
            }
        }
    }

    /** The client with that id, or null. */
    public @Nullable Session find(long id) {
        return byId.get(id);
    }

    /** All clients by id. */
    public Collection<Session> all() {
        return byId.values();
    }
}
