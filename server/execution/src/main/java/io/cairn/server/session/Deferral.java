package io.cairn.server.session;

/**
 * A reply that is sent later (WAIT, a blocking command). The session runs nothing else until
 * {@link ClientConnection#complete}.
 *
 * <p>The producer of the reply is notified if the client disconnects or is unblocked by another client.
 *
 * <p><i>Immutable.</i>
 */
public final class Deferral {
    /** A wait that cannot be cancelled. */
    private static final Suspension FOR_GOOD = new Suspension() {
        @Override
        public boolean unblock(boolean withError) {
            return false;
        }

        @Override
        public void abandon() {
            // nothing to cancel
        }
    };

    private final Suspension suspension;
    private final long heapBytes;

    /** Creates a deferral that cannot be cancelled. */
    public Deferral() {
        this(FOR_GOOD);
    }

    /** Creates a deferral that can be cancelled through {@code suspension}. */
    public Deferral(Suspension suspension) {
        this(suspension, 0);
    }

    /** Creates a cancellable deferral whose state uses {@code heapBytes} of heap. */
    public Deferral(Suspension suspension, long heapBytes) {
        this.suspension = suspension;
        this.heapBytes = heapBytes;
    }

    long heapBytes() {
        return heapBytes;
    }

    boolean hasTimeout() {
        return suspension.hasTimeout();
    }

    boolean unblock(boolean withError) {
        return suspension.unblock(withError);
    }

    void abandon() {
        suspension.abandon();
    }
}
