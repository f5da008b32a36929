package io.cairn.server.cluster;

import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The operations that commands can request from the local cluster node.
 *
 * <p>A method that changes state returns once the new topology is published and, where required, persisted. It may
 * therefore block on disk I/O and must not be called on an event loop. An invalid request changes nothing and throws a
 * {@link io.cairn.server.command.CommandException} with Redis's error text. Callers validate the arguments: slots are
 * in range and not repeated.
 *
 * <p>Callers run inside a batch. A change of the engine's role or keyspace waits for all batches, so an implementation
 * must not hold its own locks during one. Only {@link #replicate}, {@link #detach} and {@link #reset} may make such a
 * change on the calling thread, because they are called while no other batch is in progress.
 *
 * <p><i>Thread-safe.</i>
 */
public interface ClusterControl {
    /** Returns the current topology, at the cost of one volatile read. */
    Topology topology();

    /** Calls {@code listener} with each new topology, in order, after {@link #topology} has started to return it. */
    void follow(Consumer<Topology> listener);

    /** Returns the heartbeat state of each node, by node ID. */
    Map<String, Liveness> liveness();

    /** Returns the open cluster bus connections. */
    List<BusLink> links();

    /**
     * Returns the number of messages sent since startup, by type as named in CLUSTER INFO ({@code ping},
     * {@code auth-req}). Types that were never sent are omitted.
     */
    Map<String, Long> messagesSent();

    /** Like {@link #messagesSent}, for received messages. */
    Map<String, Long> messagesReceived();

    /** Returns the number of links closed for exceeding {@code cluster-link-sendbuf-limit}. */
    long linksOverLimit();

    /**
     * Returns the IDs of the nodes that this replica waits for before it stands for election, because they may hold
     * acknowledged writes. The list is empty unless a failover is blocked.
     */
    List<String> awaitedNodes();

    /** Returns whether the members of this node's shard elect its primary, rather than the primaries of the cluster. */
    boolean doMembersVote();

    /** Starts a handshake with a node; {@code ip} must be an IP literal. */
    void meet(String ip, int port, int busPort);

    /** Removes a node and bans it for one minute. */
    void forget(String nodeId);

    /** Makes this node a replica of the given node. */
    void replicate(String nodeId);

    /** Turns this replica into a primary without slots or keys. Does nothing on a primary. */
    void detach();

    /** The modes of a manual failover. */
    enum Failover {
        /** Coordinated with the primary, so that no write is lost. */
        COORDINATED,
        /** By election, without involving the primary. */
        FORCE,
        /** Without an election. */
        TAKEOVER
    }

    /** Starts a manual failover on this replica and returns without waiting for it to complete. */
    void failover(Failover way);

    /**
     * Handles a primary that is shutting down and has named its successor: if that is this node, starts a forced
     * failover. Does not block.
     */
    void succeed(String nodeId);

    /** Forgets all nodes and slots. A {@code hard} reset also replaces the node ID and resets the epochs. */
    void reset(boolean hard);

    /** Assigns unassigned slots to this node. */
    void addSlots(BitSet slots);

    /** Makes this node the primary of a new standalone group, by giving it all slots. */
    void createGroup();

    /** Marks the slots as unassigned. */
    void deleteSlots(BitSet slots);

    /** Marks all slots of this node as unassigned. */
    void flushSlots();

    /** SETSLOT MIGRATING: marks the slot as migrating to the given node. */
    void migrate(int slot, String toNodeId);

    /** Returns whether the migrating state of all slots is durable, at the cost of one volatile read. */
    boolean areMigrationsPersisted();

    /** Blocks until the migrating state of all slots marked so far is durable. */
    void persistMigrations();

    /**
     * Returns whether every possible successor of this primary will know its migrating slots and handovers, at the cost
     * of one volatile read. It is always true without synchronous replication.
     */
    boolean areOpenSlotsReplicated();

    /** SETSLOT IMPORTING: marks the slot as being imported from the given node. */
    void importFrom(int slot, String nodeId);

    /** SETSLOT STABLE: clears the migrating or importing state of the slot. */
    void stabilize(int slot);

    /** SETSLOT NODE: assigns the slot to the given node. */
    void assign(int slot, String nodeId);

    /** Fails if the deletion of this node's former keys includes one of the slots, even if that is already empty. */
    void requireDropped(BitSet slots);

    /**
     * Starts the handover of slots: allows the target node to claim them, whatever its epoch. The two nodes may briefly
     * disagree about the owner, so writes to these slots block until the target owns them or {@link #cancelHandover} is
     * called. Batches that started earlier may still write. Fails with TRYAGAIN for up to a second after this node's
     * epoch has changed.
     */
    void beginHandover(BitSet slots, String toNodeId);

    /** Blocks until all pending handovers are durable. The target node must not be notified before that. */
    void persistHandovers();

    /**
     * Returns the slots whose handover has an unknown outcome, including those from before a restart, by target node
     * ID.
     */
    Map<String, BitSet> given();

    /**
     * Cancels a handover ({@link #beginHandover}) once the target is known not to take the slots. This node keeps them,
     * under an epoch higher than any that the target may have taken.
     */
    void cancelHandover(BitSet slots);

    /**
     * Claims slots that their owner has handed over to this node, under a new highest epoch and without an election.
     * Writes to them block until the claim is durable and is being broadcast. With synchronous replication, enough
     * replicas must have stored it too, and must have stored the intent to claim before any node learns of the claim.
     *
     * @param askedMillis when this node requested the slots, in monotonic time; an old request is rejected, because the
     *     owner may have canceled the handover
     */
    void takeOver(BitSet slots, String fromNodeId, long askedMillis);

    /** Gives this node the highest config epoch, without an election. Returns whether the epoch changed. */
    boolean bumpEpoch();

    /** Sets the config epoch of a node that knows no other node and whose epoch is still 0. */
    void setConfigEpoch(long epoch);

    /** Writes nodes.conf. */
    void saveConfig();

    /** Returns the number of unexpired failure reports for the given node. */
    int failureReports(String nodeId);

    /** Broadcasts a pub/sub message to all nodes, or to the nodes of this shard. */
    void publish(boolean shard, byte[] channel, byte[] message);
}
