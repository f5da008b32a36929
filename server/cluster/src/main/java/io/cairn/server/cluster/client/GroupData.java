package io.cairn.server.cluster.client;

import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.server.cluster.SlotData;
import io.cairn.server.cluster.Topology;
import java.util.BitSet;

/**
 * The keyspace of a standalone group, as the cluster's state machine sees it. The slots are only the token of the
 * primary's role, so no key is in any of them, and only a reset deletes data.
 *
 * <p><i>Thread-safe.</i>
 */
public final class GroupData implements SlotData {
    private final KeyspaceSlots keyspace;

    /** Creates a view of the engine's keyspace. */
    public GroupData(EngineContext context) {
        keyspace = new KeyspaceSlots(context);
    }

    @Override
    public long keysIn(int slot) {
        return 0;
    }

    @Override
    public boolean search(BitSet slots) {
        return slots.cardinality() == Topology.SLOTS && keyspace.search(slots);
    }

    @Override
    public boolean isArriving(int slot) {
        return false;
    }

    @Override
    public BitSet lost() {
        return new BitSet();
    }

    @Override
    public boolean isEmpty() {
        return keyspace.isEmpty();
    }

    @Override
    public boolean drop(BitSet slots) {
        if (slots.cardinality() == Topology.SLOTS) {
            keyspace.flush(); // A group has no other shard to which the keys could have moved.
        }
        return false;
    }
}
