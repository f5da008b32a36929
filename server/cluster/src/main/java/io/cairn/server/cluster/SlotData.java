package io.cairn.server.cluster;

import java.util.BitSet;

/**
 * The cluster node's access to the local keyspace.
 *
 * <p><i>Thread-safe.</i>
 */
public interface SlotData {
    /** Returns the exact number of keys in the slot. */
    long keysIn(int slot);

    /** Returns whether an atomic slot migration is importing the slot, so that its keys are not served here yet. */
    boolean isArriving(int slot);

    /**
     * Returns the slots that another node has taken over and whose keys are being deleted. The deletion may have been
     * started by this node or by its former primary.
     */
    BitSet lost();

    /** Returns whether all slots are empty. */
    boolean isEmpty();

    /**
     * Hides the keys of these slots and deletes some of them, within a short time budget. Call it after publishing the
     * topology in which the slots have another owner, and repeat until no keys remain.
     *
     * @return whether keys remain
     */
    boolean drop(BitSet slots);
}
