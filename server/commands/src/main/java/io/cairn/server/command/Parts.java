package io.cairn.server.command;

import io.cairn.engine.keyspace.Gathered;
import java.util.ArrayList;
import java.util.List;

/**
 * The parts of a reply that may be many: while they are gathered the command asks for the heap that they take.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class Parts {
    private static final int MOST_PLACES = 1 << 16; // at first: there may turn out to be fewer than expected

    private final Gathered gathered;
    private final List<Reply> list;

    Parts(Gathered gathered, long expected) {
        this.gathered = gathered;
        this.list = new ArrayList<>((int) Math.min(expected, MOST_PLACES));
    }

    /** Adds a part. */
    public void add(Reply reply) {
        count(reply);
        list.add(reply);
    }

    private void count(Reply reply) {
        if (reply instanceof Reply.Bulk bulk) {
            gathered.add(bulk.to() - bulk.from());
        } else {
            gathered.add(0);
            if (reply instanceof Reply.Array array) {
                array.items().forEach(this::count);
            }
        }
    }

    /** Number of parts so far. */
    public int size() {
        return list.size();
    }

    /** The parts. */
    public List<Reply> list() {
        return list;
    }
}
