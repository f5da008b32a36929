package io.cairn.server.command;

import io.cairn.engine.keyspace.batch.HeapReservation;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects the elements of a potentially large reply and reserves heap for them as they are added.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class Parts {
    private static final int MAX_INITIAL_CAPACITY = 1 << 16; // there may be fewer elements than expected

    private final HeapReservation reservation;
    private final List<Reply> list;

    Parts(HeapReservation reservation, long expected) {
        this.reservation = reservation;
        this.list = new ArrayList<>((int) Math.min(expected, MAX_INITIAL_CAPACITY));
    }

    /** Adds an element. */
    public void add(Reply reply) {
        count(reply);
        list.add(reply);
    }

    private void count(Reply reply) {
        if (reply instanceof Reply.Bulk bulk) {
            reservation.add(bulk.to() - bulk.from());
        } else {
            reservation.add(0);
            if (reply instanceof Reply.Array array) {
                array.items().forEach(this::count);
            }
        }
    }

    /** The number of elements so far. */
    public int size() {
        return list.size();
    }

    /** The collected elements. */
    public List<Reply> list() {
        return list;
    }
}
