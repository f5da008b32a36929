package io.cairn.replication.replica;

import io.cairn.engine.replay.StreamApplier;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.LongSupplier;

/**
 * Applies the replication stream as it arrives. Used in memory mode without a WAL, where it cannot be stored first.
 *
 * <p><i>Confined to the link thread.</i>
 */
final class DirectStream implements LinkStream {
    private final StreamApplier applier;
    private final LongSupplier wallMillis;
    private final LinkInput input = new LinkInput();

    DirectStream(StreamApplier applier, LongSupplier wallMillis) {
        this.applier = applier;
        this.wallMillis = wallMillis;
    }

    @Override
    public void take(ByteBuffer bytes) throws IOException {
        input.append(bytes);
        applier.apply(input.unread(), wallMillis.getAsLong());
    }

    @Override
    public void settle() {
        // Nothing is buffered.
    }

    @Override
    public void close() {
        // Incomplete input is discarded with this object.
    }
}
