package io.cairn.replication.replica;

import java.nio.ByteBuffer;

/**
 * Decides, from the outcome of earlier attempts, whether a link may resume from this node's data or must request a full
 * resync.
 *
 * <p>If the stream is malformed, the replica requests it again from the same offset, and after three such errors it
 * requests a full resync.
 *
 * <p>A full resync that is only <i>wanted</i> gets one attempt. If that fails, the replica continues with its own data.
 *
 * <p><i>Confined to the link thread.</i>
 */
final class ResyncPolicy {
    /** The number of consecutive protocol errors at one offset after which a full resync is requested. */
    private static final int MAX_ERRORS = 3;

    private boolean needsFullResync;
    private boolean wantsFullResync;
    private boolean rewindFailed; // a rewind failed since the link was last in sync
    private long errorOffset = -1;
    private int errors;

    ResyncPolicy(boolean forceFullResync) {
        needsFullResync = forceFullResync;
    }

    boolean needsFullResync() {
        return needsFullResync || wantsFullResync;
    }

    /** Whether a full resync is needed even after a failed attempt. */
    boolean isFullResyncRequired() {
        return needsFullResync;
    }

    void wantFullResync() {
        wantsFullResync = true;
    }

    /** Records that the connection has ended after a request for synchronization. */
    void attemptEnded() {
        wantsFullResync = false;
    }

    void requireFullResync() {
        needsFullResync = true;
    }

    /** Whether to try discarding the writes that the primary lacks, so that a partial resync becomes possible. */
    boolean mayRewind() {
        return !needsFullResync() && !rewindFailed;
    }

    /** The PSYNC command for a node that has the history {@code id} up to {@code offset}. */
    ByteBuffer psync(String id, long offset) {
        return needsFullResync()
                ? Handshake.command("PSYNC", "?", "-1")
                : Handshake.command("PSYNC", id, Long.toString(offset + 1));
    }

    void rewindFinished(boolean succeeded) {
        rewindFailed = !succeeded;
    }

    /** Counts a protocol error in the stream, and requires a full resync if it keeps recurring at the same offset. */
    void protocolError(long offset) {
        errors = offset == errorOffset ? errors + 1 : 1;
        errorOffset = offset;
        if (errors >= MAX_ERRORS) {
            errors = 0;
            needsFullResync = true;
        }
    }

    /** Records that a snapshot was installed although the connection has been lost. */
    void snapshotInstalled() {
        needsFullResync = false;
    }

    void online() {
        needsFullResync = false;
        wantsFullResync = false;
        rewindFailed = false;
    }
}
