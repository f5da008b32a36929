package io.cairn.server.session;

import java.util.Collection;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * All clients that are connected, in order of their ids.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Sessions {
    private static final long LOGIN_MILLIS = 10_000;

    private final Map<Long, Session> byId = new ConcurrentSkipListMap<>();
    private final AtomicLong nextId = new AtomicLong(1);
    private final AtomicInteger arriving = new AtomicInteger();
    private final Cursors cursors = new Cursors(new SplittableRandom());

    /** Where iterations stand. */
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

    /** Says that so many more have connected and are no clients yet, or fewer. */
    public void arriving(int more) {
        arriving.addAndGet(more);
    }

    /** Number of clients, and of those that are about to be. */
    public int count() {
        return byId.size() + arriving.get();
    }

    /** Ends the client that has been there for longest without logging in, if it had time to; returns whether there is one. */
    public boolean endStranger() {
        long before = System.currentTimeMillis() - LOGIN_MILLIS;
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
