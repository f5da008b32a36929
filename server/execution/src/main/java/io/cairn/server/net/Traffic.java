package io.cairn.server.net;

import io.cairn.server.stats.Counters;

/**
 * Counts the socket traffic of one event loop since the last {@link #publish}.
 *
 * <p><i>Confined to the event loop thread.</i>
 */
final class Traffic {
    private final Counters counters;
    private final Counters.IoThread thread;
    private long bytesReceived;
    private long reads;
    private long bytesSent;
    private long writes;

    Traffic(Counters counters) {
        this.counters = counters;
        this.thread = counters.newIoThread();
    }

    /** Index of the event loop. */
    int ioThread() {
        return thread.index();
    }

    void received(int bytes) {
        bytesReceived += bytes;
        reads++;
    }

    void sent(int bytes) {
        bytesSent += bytes;
        writes++;
    }

    /** Adds the counts to the server's counters and resets them. */
    void publish() {
        counters.netInputBytes.add(bytesReceived);
        counters.netOutputBytes.add(bytesSent);
        thread.reads().add(reads);
        thread.writes().add(writes);
        bytesReceived = 0;
        bytesSent = 0;
        reads = 0;
        writes = 0;
    }
}
