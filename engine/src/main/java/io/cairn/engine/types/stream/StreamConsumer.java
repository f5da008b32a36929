package io.cairn.engine.types.stream;

import io.cairn.engine.entry.StreamPart;
import java.nio.ByteBuffer;

/**
 * A consumer of a group, as loaded by the current command.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class StreamConsumer {
    private final byte[] name;
    private long seenMillis;
    private long activeMillis;
    private long pending;
    private boolean changed;

    StreamConsumer(byte[] name, byte[] row) {
        this.name = name;
        ByteBuffer bytes = ByteBuffer.wrap(row);
        seenMillis = bytes.getLong();
        pending = bytes.getLong();
        activeMillis = bytes.hasRemaining() ? bytes.getLong() : seenMillis;
    }

    /** Returns the consumer's name. */
    public byte[] name() {
        return name;
    }

    /** Returns the time of the last interaction in Unix milliseconds. */
    public long seenMillis() {
        return seenMillis;
    }

    /** Returns the time of the last delivery in Unix milliseconds, or {@link StreamPart.Consumer#NEVER}. */
    public long activeMillis() {
        return activeMillis;
    }

    /** Returns the number of the consumer's pending entries. */
    public long pending() {
        return pending;
    }

    /** Records an interaction. */
    public void seen(long nowMillis) {
        changed |= seenMillis != nowMillis;
        seenMillis = nowMillis;
    }

    /** Records a delivery. */
    public void active(long nowMillis) {
        changed |= activeMillis != nowMillis;
        activeMillis = nowMillis;
    }

    void pending(long more) {
        pending += more;
        changed = true;
    }

    boolean hasChanged() {
        return changed;
    }

    byte[] row() {
        return StreamRows.consumer(seenMillis, activeMillis, pending);
    }
}
