package io.cairn.wal;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongUnaryOperator;

/**
 * The start position of a WAL, its recovery floor and its pins. One lock guards them all, so a pin can never be placed
 * on data that is being deleted.
 *
 * <p><i>Guarded by this.</i>
 */
final class Pins {
    private final List<Pin> pins = new ArrayList<>();
    private volatile long start;
    private long floor;

    Pins(long start) {
        this.start = start;
        this.floor = start;
    }

    long start() {
        return start;
    }

    synchronized Pin add(long position, boolean isReplica) throws WalTruncatedException {
        if (position < start) {
            throw new WalTruncatedException(position, start);
        }
        Pin pin = new Pin(position, isReplica, this);
        pins.add(pin);
        return pin;
    }

    synchronized void remove(Pin pin) {
        pins.remove(pin);
    }

    synchronized List<Pin> all() {
        return List.copyOf(pins);
    }

    synchronized void floor(long position) {
        floor = Math.max(floor, position);
    }

    synchronized long floor() {
        return floor;
    }

    /**
     * Advances the start and returns it. {@code choose} receives the highest start that the floor and the pins allow,
     * and returns the new start.
     */
    synchronized long raiseStart(LongUnaryOperator choose) {
        long limit = floor;
        for (Pin pin : pins) {
            limit = Math.min(limit, pin.position());
        }
        long next = choose.applyAsLong(limit);
        if (next > limit) {
            throw new IllegalStateException("start " + next + " exceeds the lowest pin or floor " + limit);
        }
        start = Math.max(start, next);
        return start;
    }
}
