package io.cairn.server.net;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The source ports of a relay's closed connections, which it uses again for new ones.
 *
 * <p>A relay passes on the end of its client's input, so its socket stays in TIME_WAIT for a minute. Linux does not choose
 * such a port again, which would allow only 470 connections per second with the default range. But it lets a socket with
 * {@code SO_REUSEADDR} bind the port and connect, provided that TCP timestamps distinguish the two connections. Unlike a
 * reset of the old connection, that cannot discard requests or replies.
 *
 * <p><i>Thread-safe.</i>
 */
final class SourcePorts {
    /** The number of the most recently closed ports that are not used, so that their last packets can arrive. */
    static final int RESERVE = 128;

    static final long TIME_WAIT_MILLIS = 60_000;

    private record Closed(InetSocketAddress source, InetAddress target, long millis) {}

    private final Queue<Closed> closed = new ArrayDeque<>();

    synchronized void add(InetSocketAddress source, InetSocketAddress target, long nowMillis) {
        closed.add(new Closed(source, target.getAddress(), nowMillis));
    }

    /** Returns a source address for a connection to the target, or null if the kernel should choose one. */
    synchronized @Nullable InetSocketAddress take(InetSocketAddress target, long nowMillis) {
        while (closed.size() > RESERVE) {
            Closed oldest = closed.remove();
            if (oldest.target().equals(target.getAddress()) && nowMillis - oldest.millis() < TIME_WAIT_MILLIS) {
                return oldest.source();
            }
        }
        return null;
    }
}
