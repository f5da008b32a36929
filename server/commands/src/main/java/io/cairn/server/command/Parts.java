package io.cairn.server.command;

import io.cairn.engine.keyspace.batch.HeapReservation;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects the elements of a potentially large reply and reserves heap for them as they are added. Those of a
 * {@linkplain Call#needsReply discarded reply} are only counted.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class Parts {
    private static final int MAX_INITIAL_CAPACITY = 1 << 16; // there may be fewer elements than expected

    private final @Nullable HeapReservation reservation; // null if the reply is discarded
    private final List<Reply> list;
    private int size;

    Parts(@Nullable HeapReservation reservation, long expected) {
        this.reservation = reservation;
        this.list = new ArrayList<>((int) Math.min(expected, MAX_INITIAL_CAPACITY));
    }

    /** Adds an element. */
    public void add(Reply reply) {
        add(reply, false);
    }

    /** Adds an element with the name of a key, group or consumer. Unlike a large value, its read has reserved nothing. */
    public void addNamed(Reply reply) {
        add(reply, true);
    }

    private void add(Reply reply, boolean isNamed) {
        size++;
        if (reservation != null) {
            reserve(reservation, reply, isNamed);
            list.add(reply);
        }
    }

    private static void reserve(HeapReservation reservation, Reply reply, boolean isNamed) {
        long bytes = reply instanceof Reply.Bulk bulk ? bulk.to() - bulk.from() : 0;
        if (isNamed) {
            reservation.addNew(bytes);
        } else {
            reservation.add(bytes);
        }
        if (reply instanceof Reply.Array array) {
            array.items().forEach(item -> reserve(reservation, item, isNamed));
        } else if (reply instanceof Reply.Pairs pairs) {
            pairs.items().forEach(item -> reserve(reservation, item, isNamed));
        }
    }

    /** The number of elements so far. */
    public int size() {
        return size;
    }

    /** The collected elements. */
    public List<Reply> list() {
        return list;
    }
}
