package io.cairn.replication.replica;

import io.cairn.engine.replay.CommandApplier;
import io.cairn.platform.time.Clock;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Applies the replication stream as it arrives. Used in memory mode without a WAL, where it cannot be stored first.
 *
 * <p><i>Confined to the link thread.</i>
 */
final class DirectStream implements LinkStream {
    private final CommandApplier applier;
    private final Clock clock;
    private final LinkInput input = new LinkInput();

    DirectStream(CommandApplier applier, Clock clock) {
        this.applier = applier;
        this.clock = clock;
    }

    @Override
    public void take(ByteBuffer bytes) throws IOException {
        input.append(bytes);
        applier.apply(input.unread(), clock.wallMillis());
    }

    @Override
    public void settle() {
        // Nothing is buffered.
    }

    @Override
    public void apply() {
        // Everything has been applied on arrival.
    }

    @Override
    public void close() {
        // Incomplete input is discarded with this object.
    }
}
