package io.cairn.engine.keyspace;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The {@linkplain CommittedOffset ticket} of the last write that a client has made or seen. The client's output is held
 * until that write is committed.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Dependency {
    private final AtomicLong ticket = new AtomicLong();

    /** Creates a dependency on nothing. */
    public Dependency() {}

    /** Adds a ticket. An abandoned ticket takes precedence, so that a later history cannot hide the loss. */
    public void add(long other, CommittedOffset committed) {
        while (other != 0) {
            long own = ticket.get();
            boolean replaces = !committed.isAbandoned(own) && (other > own || committed.isAbandoned(other));
            if (!replaces || ticket.compareAndSet(own, other)) {
                return;
            }
        }
    }

    /** Returns the ticket, or 0 if it is known to be committed. */
    public long unconfirmed(CommittedOffset committed) {
        forgetIfCommitted(committed);
        return ticket.get();
    }

    /** Removes the ticket if it is committed. */
    public void forgetIfCommitted(CommittedOffset committed) {
        long own = ticket.get();
        if (own != 0 && !committed.isPending(own) && !committed.isAbandoned(own)) {
            ticket.compareAndSet(own, 0);
        }
    }
}
