package io.cairn.server.monitoring;

import io.netty.channel.Channel;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Limits the monitoring port to {@value #MAX_CONNECTIONS} connections. At the limit, the one that has been idle longest
 * is closed.
 *
 * <p><i>Confined to the port's thread.</i>
 */
final class HttpConnections {
    static final int MAX_CONNECTIONS = 64;

    private final Set<Channel> connected = new HashSet<>();
    private final Set<Channel> idle = new LinkedHashSet<>(); // longest idle first

    /** Registers a connection. Returns false if the limit is reached and no connection is idle. */
    boolean enter(Channel connection) {
        Iterator<Channel> longestIdle = idle.iterator();
        if (connected.size() >= MAX_CONNECTIONS && longestIdle.hasNext()) {
            Channel last = longestIdle.next();
            leave(last); // free its slot immediately
            last.close();
        }
        return connected.size() < MAX_CONNECTIONS && connected.add(connection);
    }

    void idles(Channel connection, boolean now) {
        if (now && connected.contains(connection)) {
            idle.add(connection);
        } else {
            idle.remove(connection);
        }
    }

    void leave(Channel connection) {
        idle.remove(connection);
        connected.remove(connection);
    }
}
