package io.cairn.replication.peer;

import io.cairn.wal.Region;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * A connection to another node. This interface hides the sockets from the replication code.
 *
 * <p>All methods must be called on the connection's thread, except {@link #execute}, {@link #isCurrentThread},
 * {@link #isLocal} and {@link #close}, which any thread may call.
 *
 * <p><i>Confined to the connection's thread.</i>
 */
public interface PeerChannel {
    /** Queues bytes for sending. The channel takes ownership of the buffer. */
    void send(ByteBuffer bytes);

    /** Queues ASCII text for sending. */
    default void send(String text) {
        send(ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII)));
    }

    /** Queues a region of a WAL segment. The channel releases it after sending it, or on failure. */
    void send(Region region);

    /** Whether the output queue is small enough to accept more data. */
    boolean isWritable();

    /** Pauses or resumes reading from the peer. */
    void reading(boolean on);

    /** Closes the connection and discards queued data. */
    void close();

    /** Runs a task on the connection's thread; does nothing if that thread has terminated. */
    void execute(Runnable task);

    /** Whether the caller runs on the connection's thread and may therefore use it without {@link #execute}. */
    default boolean isCurrentThread() {
        return false;
    }

    /** Whether the peer runs on this host. */
    default boolean isLocal() {
        return false;
    }

    /** The peer's address, without the port. */
    String remoteHost();
}
