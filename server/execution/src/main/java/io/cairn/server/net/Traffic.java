package io.cairn.server.net;

import io.cairn.server.stats.Counters;

/**
 * What has come and gone on the sockets of one event loop since {@link #tell}.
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

    /** Adds it all to the counters of the server. */
    void tell() {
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
