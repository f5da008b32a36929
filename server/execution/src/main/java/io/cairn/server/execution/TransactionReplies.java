package io.cairn.server.execution;

import io.cairn.engine.keyspace.batch.BatchNeeds;
import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.engine.rows.LargeRows;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Collects the replies of a transaction. A command reserves heap only for a large reply, so the sum of the small ones
 * is reserved here.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class TransactionReplies {
    private final BatchNeeds needs;
    private final HeapReservation reservation;
    private final List<Reply> replies;
    private long heldBytes; // reserved before the current command

    TransactionReplies(BatchNeeds needs, int commands) {
        this.needs = needs;
        this.reservation = needs.gather(0);
        this.replies = new ArrayList<>(commands);
        this.heldBytes = needs.heldBytes();
    }

    /** Adds the reply of the command that has just run. */
    void add(Reply reply) {
        long bytes = heapBytes(reply);
        reservation.addNew(Math.max(0, bytes - Math.max(0, needs.heldBytes() - heldBytes)));
        heldBytes = needs.heldBytes();
        replies.add(bytes > 0 && bytes <= LargeRows.THRESHOLD_BYTES ? detached(reply) : reply);
    }

    /** Adds a status or an error without a reservation, which cannot fail. */
    void addUnreserved(Reply reply) {
        heldBytes = needs.heldBytes();
        replies.add(reply);
    }

    /** Returns whether a reply has no payload, so that it takes less heap than its queued command. */
    static boolean isStatus(Reply reply) {
        return heapBytes(reply) == 0;
    }

    Reply all() {
        return Reply.array(replies);
    }

    /** Returns the heap that a reply holds. */
    static long heapBytes(Reply reply) {
        if (reply instanceof Reply.Bulk bulk) {
            return (long) bulk.to() - bulk.from() + HeapReservation.CHUNK_BYTES;
        } else if (reply instanceof Reply.Array array) {
            return heapBytes(array.items());
        } else if (reply instanceof Reply.Pairs pairs) {
            return heapBytes(pairs.items());
        } else if (reply instanceof Reply.Members members) {
            return heapBytes(members.items());
        }
        return reply instanceof Reply.Verbatim verbatim ? verbatim.text().length : 0;
    }

    private static long heapBytes(List<? extends Reply> items) {
        long bytes = 0;
        for (Reply item : items) {
            bytes += Math.max(HeapReservation.CHUNK_BYTES, heapBytes(item));
        }
        return bytes;
    }

    /** Copies the strings that are a small part of a row, because they would keep the whole row on the heap. */
    private static Reply detached(Reply reply) {
        if (reply instanceof Reply.Bulk bulk && bulk.bytes().length > 2 * heapBytes(bulk)) {
            return Reply.bulk(Arrays.copyOfRange(bulk.bytes(), bulk.from(), bulk.to()));
        } else if (reply instanceof Reply.Array array) {
            return new Reply.Array(detached(array.items()));
        } else if (reply instanceof Reply.Pairs pairs) {
            return new Reply.Pairs(detached(pairs.items()));
        }
        return reply instanceof Reply.Members members ? new Reply.Members(detached(members.items())) : reply;
    }

    private static List<Reply> detached(List<? extends Reply> items) {
        List<Reply> copies = new ArrayList<>(items.size());
        for (Reply item : items) {
            copies.add(detached(item));
        }
        return copies;
    }
}
