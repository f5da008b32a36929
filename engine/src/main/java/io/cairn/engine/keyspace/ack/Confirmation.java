package io.cairn.engine.keyspace.ack;

/**
 * What replicas must confirm before a part of a client's output is sent.
 *
 * <p><i>Immutable.</i>
 *
 * @param ticket the {@linkplain CommittedOffset ticket} of the last write that the output reveals, or 0
 * @param probe the {@linkplain ReadProbes probe} that proves that the data was current, or 0
 */
public record Confirmation(long ticket, long probe) {
    private static final Confirmation NONE = new Confirmation(0, 0);

    /** Returns a confirmation, without allocating one if nothing needs to be confirmed. */
    public static Confirmation of(long ticket, long probe) {
        return ticket == 0 && probe == 0 ? NONE : new Confirmation(ticket, probe);
    }

    /** Returns whether nothing needs to be confirmed. */
    public boolean isEmpty() {
        return ticket == 0 && probe == 0;
    }

    /** Returns whether the output may be sent. */
    public boolean isComplete(CommittedOffset committed) {
        return !committed.isPending(ticket) && !committed.probes().isPending(probe) && !isAbandoned(committed);
    }

    /** Returns whether the output must never be sent. */
    public boolean isAbandoned(CommittedOffset committed) {
        return committed.isAbandoned(ticket) || committed.probes().isAbandoned(probe);
    }
}
