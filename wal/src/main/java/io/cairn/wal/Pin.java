package io.cairn.wal;

import java.util.List;

/**
 * Protects the WAL from a position onwards, like a replication slot in PostgreSQL. Retention deletes nothing after the
 * lowest pin.
 *
 * <p>Life cycle: created by {@link CommitLog#pin}, advanced by its owner, released by {@link #close}.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Pin implements AutoCloseable {
    private final Pins pins;
    private final boolean isReplica;
    private volatile long position;

    Pin(long position, boolean isReplica, Pins pins) {
        this.position = position;
        this.isReplica = isReplica;
        this.pins = pins;
    }

    /** Returns a pin that belongs to no WAL, and retains nothing. */
    public static Pin none(long position) {
        return new Pin(position, false, new Pins(position));
    }

    /** The position of the replica with the largest lag, or -1 if no pin belongs to a replica. */
    public static long lastReplica(List<Pin> pins) {
        return pins.stream()
                .filter(Pin::isReplica)
                .mapToLong(Pin::position)
                .min()
                .orElse(-1);
    }

    /** Whether this pin belongs to a replica that is streaming, or will stream, from this position. */
    public boolean isReplica() {
        return isReplica;
    }

    /** The position after which all data is retained. */
    public long position() {
        return position;
    }

    /** Moves the pin forward. A position lower than the current one is ignored. */
    public synchronized void advance(long next) {
        position = Math.max(position, next);
    }

    /** Releases the pin. Idempotent. */
    @Override
    public void close() {
        pins.remove(this);
    }
}
