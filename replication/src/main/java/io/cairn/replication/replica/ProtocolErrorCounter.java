package io.cairn.replication.replica;

/**
 * Counts consecutive protocol errors at the same stream offset.
 *
 * <p><i>Confined to the link thread.</i>
 */
final class ProtocolErrorCounter {
    private static final int ATTEMPTS = 3;

    private long offset = -1;
    private int count;

    /** Counts an error, and returns whether it has recurred often enough to request a full resync. */
    boolean isPersistent(long at) {
        count = at == offset ? count + 1 : 1;
        offset = at;
        boolean isPersistent = count >= ATTEMPTS;
        count = isPersistent ? 0 : count;
        return isPersistent;
    }
}
