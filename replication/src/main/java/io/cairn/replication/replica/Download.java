package io.cairn.replication.replica;

import io.cairn.engine.directory.Staging;
import io.cairn.replication.peer.SyncProgress;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A snapshot that arrives over the link's connection. {@link #totalBytes}, {@link #readBytes} and {@link #progress} may
 * be called from any thread.
 *
 * <p><i>Confined to the link thread.</i>
 */
interface Download {
    /** The free disk space is checked whenever this many bytes have arrived. */
    long SPACE_CHECK_BYTES = 16 << 20;

    /** Callbacks to the link. They run on the link thread, and never after {@link #cancel}. */
    interface Events {
        /** Resumes or pauses reading from the connection. */
        void reading(boolean on);

        /** All keys are stored durably. {@code rest} holds the bytes that followed the snapshot. */
        void received(Staging staging, ByteBuffer rest, long keys, long bytes);

        /** The snapshot cannot be used. */
        void failed(Exception cause);
    }

    /** The announced length, or -1 if none was announced. */
    long totalBytes();

    long readBytes();

    SyncProgress progress();

    /** The amount that has been received, in the unit of {@link #progress}. */
    long done();

    /** Whether the download is waiting for the primary. If it is not, an idle connection is not the primary's fault. */
    boolean isStarved();

    /** Consumes bytes of the snapshot. */
    void receive(ByteBuffer bytes) throws IOException;

    /** Whether the entire snapshot was received, so that it can be installed without the connection. */
    boolean isComplete();

    /** Called when the connection has closed. */
    void cancel();
}
