package io.cairn.server.cluster.bus;

import io.cairn.replication.quorum.Report;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;

/**
 * A message on the cluster bus.
 *
 * <p><i>Immutable.</i>
 */
public sealed interface BusMessage {
    /** Returns the header, which describes the sender. */
    Header header();

    /** The message types. The ordinal is the type's number on the wire. */
    enum Type {
        PING,
        PONG,
        MEET,
        FAIL,
        PUBLISH,
        AUTH_REQUEST,
        AUTH_ACK,
        UPDATE,
        MFSTART,
        MODULE,
        PUBLISHSHARD
    }

    /** Returns the message type. */
    Type type();

    /**
     * PING, PONG or MEET.
     *
     * <p><i>Immutable.</i>
     */
    record Heartbeat(Type type, Header header, List<Gossip> gossip, Extensions extensions) implements BusMessage {}

    /**
     * FAIL: the majority of primaries cannot reach a node.
     *
     * <p><i>Immutable.</i>
     */
    record Fail(Header header, String failed) implements BusMessage {
        @Override
        public Type type() {
            return Type.FAIL;
        }
    }

    /**
     * PUBLISH or PUBLISHSHARD: a pub/sub message.
     *
     * <p><i>Immutable.</i>
     */
    record Publish(Type type, Header header, ByteBuffer channel, ByteBuffer text) implements BusMessage {}

    /**
     * UPDATE: corrects the receiver's stale view of a primary's slots.
     *
     * <p><i>Immutable.</i>
     */
    record Update(Header header, long configEpoch, String owner, BitSet slots) implements BusMessage {
        @Override
        public Type type() {
            return Type.UPDATE;
        }
    }

    /**
     * The replication state of a node, for the other nodes of a shard with synchronous replication. On the wire it is a
     * MODULE message, which Redis and Valkey ignore.
     *
     * <p><i>Immutable.</i>
     *
     * @param isCandidate whether the sender asks the receiver to adopt the fence in its report
     */
    record ShardState(Header header, Report report, boolean isCandidate, OpenSlots openSlots) implements BusMessage {
        @Override
        public Type type() {
            return Type.MODULE;
        }
    }

    /**
     * AUTH_REQUEST, AUTH_ACK or MFSTART: a message without a body.
     *
     * <p><i>Immutable.</i>
     */
    record Plain(Type type, Header header) implements BusMessage {}
}
