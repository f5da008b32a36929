package io.cairn.server.keytransfer;

import io.cairn.platform.time.Stopwatch;
import io.cairn.server.peers.PeerConnection;

/**
 * A connection to a MIGRATE target, and what is known about that server.
 *
 * <p><i>Confined to the thread that has taken it</i>, except for {@link PeerConnection#abort}.
 */
final class MigrateTarget {
    /** The selected database is unknown. */
    static final int NO_DB = -1;

    /** Whether the target supports a feature. */
    enum Answer {
        UNKNOWN,
        YES,
        NO
    }

    private final PeerConnection connection;
    private int db = NO_DB;
    private Answer acceptsChunks = Answer.UNKNOWN;
    private boolean isValkey;
    private long idleSinceNanos;

    MigrateTarget(PeerConnection connection) {
        this.connection = connection;
    }

    PeerConnection connection() {
        return connection;
    }

    /** Returns the database that is selected on the connection. */
    int db() {
        return db;
    }

    void db(int selected) {
        db = selected;
    }

    /** Returns whether the target supports chunked transfers. */
    Answer acceptsChunks() {
        return acceptsChunks;
    }

    void acceptsChunks(Answer known) {
        acceptsChunks = known;
    }

    /** Returns whether the target has rejected a payload format that Redis supports and Valkey does not. */
    boolean isValkey() {
        return isValkey;
    }

    void beValkey() {
        isValkey = true;
    }

    /** Returns when the connection was last used, as a {@link Stopwatch#nanos} value. */
    long idleSinceNanos() {
        return idleSinceNanos;
    }

    void idleSinceNanos(long nowNanos) {
        idleSinceNanos = nowNanos;
    }
}
