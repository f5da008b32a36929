package io.cairn.server.monitoring;

import io.netty.channel.Channel;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The connections to the port: there may be {@value #MOST}. Beyond, the one that has asked for nothing for longest makes room.
 *
 * <p><i>Confined to the port's thread.</i>
 */
final class HttpConnections {
    private static final int MOST = 64;

    private final Set<Channel> connected = new HashSet<>();
    private final Set<Channel> idle = new LinkedHashSet<>(); // of them, longest first

    /** Returns false if there is no room, and no connection that could make it. */
    boolean enter(Channel connection) {
        Iterator<Channel> longestIdle = idle.iterator();
        if (connected.size() >= MOST && longestIdle.hasNext()) {
            Channel last = longestIdle.next();
            leave(last); // its place is free at once
            last.close();
        }
        return connected.size() < MOST && connected.add(connection);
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
