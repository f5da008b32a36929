package io.cairn.server.cluster.node;

import io.cairn.platform.time.Clock;
import io.cairn.replication.quorum.Epoch;
import io.cairn.replication.quorum.Report;
import io.cairn.server.cluster.SlotData;
import io.cairn.server.cluster.bus.Standing;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The environment of the state machine: clock, network, storage and replication. No method blocks; slow operations
 * complete through {@link NodeControl#done}, after the call has returned.
 *
 * <p><i>Guarded by the node's {@link ClusterMachine}.</i>
 */
public interface NodePorts {
    /** Returns the clock of the node. */
    Clock clock();

    /** Returns the monotonic time, in which the state machine keeps all its times. */
    default long nowMillis() {
        return clock().monotonicMillis();
    }

    /** Returns the source of randomness. */
    RandomGenerator random();

    /** Returns the current settings. */
    NodeSettings settings();

    /** Opens a connection and reports the result to {@link ClusterMachine#opened} or {@link ClusterMachine#closed}. */
    void connect(Link link, String ip, int busPort);

    /**
     * Persists the cluster configuration. Versions are written in order, and a superseded one may be skipped.
     *
     * @param shows whether to rewrite {@code nodes.conf} itself, which operators read; otherwise the text may go to
     *     faster storage that is also read after a crash
     * @param saved runs once this version or a later one is durable
     */
    void save(String text, boolean shows, Runnable saved);

    /**
     * Writes the cluster configuration without an fsync. It survives a process crash, but not a power failure before
     * the next {@link #save}.
     *
     * @param noted runs after the write, on any thread and without the machine's lock
     */
    void note(String text, Runnable noted);

    /**
     * Returns whether the data is still loading. Until it is loaded, it appears empty and changes to it are deferred.
     */
    boolean isLoading();

    /** Returns whether the data was restored as that of a replica, and this node has not been given a primary yet. */
    boolean isStandby();

    /** Returns the local keyspace, for reading. */
    SlotData slots();

    /** Returns the applied replication offset, which is constant while writes are paused. */
    long offset();

    /** Returns the number of bytes that a replica has received but not yet applied. */
    long lagBytes();

    /** Returns the time since this replica was last known to be in sync with its primary. */
    long dataAgeMillis();

    /** Returns whether this is a replica that is in a full resync, or whose link has not been up recently. */
    boolean isOutOfSync();

    /**
     * Returns how long the node has been loading, or how long it has been unable to commit and answer for a reason of its
     * own. Deliberate waits, and disk calls that are slow but return, do not count.
     */
    long stalledMillis();

    /**
     * Returns whether this node may be keeping its replicas waiting, either on purpose or in a way that {@link
     * #stalledMillis} already measures.
     */
    boolean isWaiting();

    /**
     * Returns how long this replica has been unable to follow its primary. It is 0 if it follows, and if it could not
     * follow any successor either.
     */
    long linkOutageMillis();

    /** Returns how long each of the last syncs has taken. */
    long syncMillis();

    /** Returns whether the node has its data, and its storage would take the writes of a primary. */
    boolean canLead();

    /** Why a node follows a primary, in ascending order of the data that it may lose. */
    enum Following {
        /** The primary is the same as before, after a restart or at a new address. */
        SAME,
        /** A failover has replaced the primary of this node's shard. */
        SUCCESSOR,
        /** An operator has named the primary, or this node moves to another shard. Its data may replace any other. */
        CHOSEN
    }

    /** Starts replicating from the given primary. Of several pending role changes, the last one wins. */
    void follow(String ip, int port, Following reason);

    /**
     * Promotes the local replica to a primary, after applying everything that it has received. If that leads to a
     * {@link #promotionRefusal}, the replica goes on as before and {@code refused} runs instead.
     */
    void promote(Promotion promotion, Runnable promoted, Runnable refused);

    /** Returns why the local replica cannot be promoted, or null if no lasting obstacle is known. */
    @Nullable
    String promotionRefusal();

    /** Returns this node's state in synchronous replication. */
    Report report();

    /** Returns whether this replica may lack committed writes, for example because it has never reached its primary. */
    boolean mayLackCommittedWrites();

    /** Returns whether this replica is corrupt or cannot write, or is a member of a quorum and too slow to promote. */
    boolean isLastResort();

    /** Returns the last known standing of a node, which may be this one. Only a standalone group reports it. */
    Standing standing(String id);

    /** Durably stops acknowledging the primaries of earlier epochs. Afterwards {@link #report} shows the result. */
    void fence(Epoch epoch, Runnable fenced);

    /** Asks the primary to remove this replica from its quorum, or withdraws that request. */
    void leaveQuorum(boolean leaves);

    /** What a node keeps of its data before it deletes the keys of lost slots. */
    enum Copy {
        /** Nothing, because the new owner has stored the keys. */
        NONE,
        /** A copy that expires. The new owner has received the keys, but may not have stored or replicated them yet. */
        SPARE,
        /** A copy for the operator's review, because the new owner may never have had the keys. */
        TO_REVIEW
    }

    /** Deletes the keys of these slots. */
    void drop(BitSet slots, Copy copy, Runnable dropped);

    /** Deletes all keys, as {@link SlotData#flush} does. */
    default void flush(Runnable flushed) {
        drop(SlotData.allSlots(), Copy.NONE, flushed);
    }

    /** Pauses writes until {@link #resume}; {@code paused} runs once the offset no longer advances. */
    void pause(Runnable paused);

    /** Like {@link #pause}, for a planned handover, in which clients may first get time to finish their work. */
    default void drainAndPause(Runnable paused) {
        pause(paused);
    }

    /** Lets the replica at this address receive the end of the WAL until {@link #resume}, even if that cannot be committed. */
    default void admitSuccessor(String host, int port) {}

    /** Resumes writes after {@link #pause}. */
    void resume();

    /** Delivers a pub/sub message to local subscribers. */
    void deliver(boolean shard, ByteBuffer channel, ByteBuffer text);
}
