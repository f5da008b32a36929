package io.cairn.replication;

import io.cairn.replication.quorum.VoterState;
import java.io.IOException;

/**
 * Where an {@link EngineNode} keeps the state of the failover protocol.
 *
 * <p><i>Guarded by the node</i>, except for {@link #recordsBoot} and {@link #isIntact}.
 */
interface VoterStore {
    /** Stores nothing. It serves a node without a WAL, and every node until its data is recovered. */
    VoterStore NONE = new VoterStore() {
        @Override
        public void save(String node, VoterState state) {}

        @Override
        public boolean recordsBoot() {
            return false;
        }

        @Override
        public boolean isOutdated() {
            return false;
        }

        @Override
        public boolean isIntact() {
            return true;
        }

        @Override
        public void shutDown() {}
    };

    /** Durably stores the ID of the node and its state, after everything that the node has logged. */
    void save(String node, VoterState state) throws IOException;

    /** Whether the stored state names the running kernel, so that bytes may be acknowledged before they are synced. */
    boolean recordsBoot();

    /** Whether the stored state does not match the sync policy, after a start or a change of {@code appendfsync}. */
    boolean isOutdated();

    /** Verifies the stored state on the disk. */
    boolean isIntact() throws IOException;

    /** Makes later calls of {@link #save} record a clean shutdown. */
    void shutDown();
}
