package io.cairn.server.keytransfer;

import io.cairn.platform.time.Stopwatch;
import io.cairn.server.peers.PeerConnection;
import io.cairn.server.peers.SourceAddress;
import io.cairn.server.tls.Tls;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A cache of idle connections to MIGRATE targets.
 *
 * <p><i>Thread-safe.</i>
 */
final class MigrateTargets implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MigrateTargets.class);

    /** How long an idle connection is cached. */
    static final long KEPT_MILLIS = 10_000;

    private static final int MAX = 64;

    private final Map<String, Deque<MigrateTarget>> idle = new HashMap<>();
    private final Set<MigrateTarget> used = new HashSet<>();
    private final SourceAddress source;
    private final Tls tls;
    private int count;
    private boolean closed;

    /** Creates an empty cache whose connections originate from the given address. */
    MigrateTargets(SourceAddress source, Tls tls) {
        this.tls = tls;
        this.source = source;
    }

    /** Opens a new connection with {@link PeerConnection#connect}. */
    MigrateTarget connect(String host, int port, long timeoutMillis) throws IOException {
        return new MigrateTarget(PeerConnection.connect(host, port, source, tls, timeoutMillis));
    }

    /** Returns whether the server is shutting down. */
    synchronized boolean isClosed() {
        return closed;
    }

    /** Returns the number of cached connections. */
    synchronized int count() {
        return count;
    }

    /** Removes and returns a cached connection, or returns null. */
    synchronized @Nullable MigrateTarget take(String address) {
        Deque<MigrateTarget> known = idle.get(address);
        MigrateTarget target = known == null ? null : known.pollLast();
        if (target != null) {
            count--;
        }
        return target;
    }

    /** Registers a connection in use, so that {@link #close} can abort a thread that is blocked on it. */
    void inUse(MigrateTarget target) {
        boolean late;
        synchronized (this) {
            late = closed;
            used.add(target);
        }
        if (late) {
            target.connection().abort();
        }
    }

    /** Reverses {@link #inUse}. */
    synchronized void outOfUse(MigrateTarget target) {
        used.remove(target);
    }

    /** Returns a connection to the cache. */
    void keep(String address, MigrateTarget target) {
        target.idleSinceNanos(Stopwatch.nanos());
        synchronized (this) {
            if (!closed && count < MAX) {
                idle.computeIfAbsent(address, a -> new ArrayDeque<>()).addLast(target);
                count++;
                return;
            }
        }
        close(target);
    }

    /** Closes the connections that have been idle for too long. */
    void expire() {
        List<MigrateTarget> old = new ArrayList<>();
        long bound = Stopwatch.nanos() - TimeUnit.MILLISECONDS.toNanos(KEPT_MILLIS);
        synchronized (this) {
            for (Iterator<Deque<MigrateTarget>> all = idle.values().iterator(); all.hasNext(); ) {
                Deque<MigrateTarget> known = all.next();
                while (!known.isEmpty() && known.getFirst().idleSinceNanos() - bound <= 0) {
                    old.add(known.removeFirst());
                    count--;
                }
                if (known.isEmpty()) {
                    all.remove();
                }
            }
        }
        old.forEach(MigrateTargets::close);
    }

    /** Closes a connection. */
    static void close(MigrateTarget target) {
        try {
            target.connection().close();
        } catch (IOException e) {
            LOG.debug("could not close the connection to a MIGRATE target", e);
        }
    }

    @Override
    public void close() {
        List<MigrateTarget> all = new ArrayList<>();
        synchronized (this) {
            closed = true;
            used.forEach(target -> target.connection().abort());
            idle.values().forEach(all::addAll);
            idle.clear();
            count = 0;
        }
        all.forEach(MigrateTargets::close);
    }
}
