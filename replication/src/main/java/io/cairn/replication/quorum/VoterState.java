package io.cairn.replication.quorum;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The part of a node's state that survives a restart. {@link Report} explains the fields that both have.
 *
 * <p><i>Immutable.</i>
 *
 * @param maxOffset the highest offset to report until the next membership is adopted. A candidate refuses writes but
 *     logs PUBLISH and PING, and those bytes must not make it appear ahead of other nodes
 * @param shard in a cluster, the shard to which the group belongs
 */
public record VoterState(
        @Nullable String group,
        Epoch fence,
        @Nullable Membership membership,
        long maxOffset,
        boolean mayHaveLostTail,
        @Nullable String shard) {
    private static final long UNLIMITED = Long.MAX_VALUE;

    /** The state of a node that is in no group. */
    public static final VoterState NONE = new VoterState(null, Epoch.NONE, null, UNLIMITED, true, null);

    /** Whether the node is in a group whose writes wait for replicas, as far as it knows. */
    public boolean isSynchronous() {
        return group != null && (membership == null || membership.isSynchronous());
    }

    /** Returns the state after an event that may have shortened the WAL. */
    public VoterState withLostTail() {
        return new VoterState(group, fence, membership, maxOffset, true, shard);
    }

    /** Returns the state after the WAL was replaced by one that may lack the start of the adopted epoch. */
    public VoterState withoutProgress() {
        return withMembership(null, true);
    }

    VoterState withFence(Epoch epoch) {
        return new VoterState(group, fence.max(epoch), membership, maxOffset, mayHaveLostTail, shard);
    }

    /** Returns the state of a group that belongs to the given shard. */
    public VoterState withShard(@Nullable String id) {
        return new VoterState(group, fence, membership, maxOffset, mayHaveLostTail, id);
    }

    VoterState withMembership(@Nullable Membership next, boolean lostTail) {
        return new VoterState(group, next == null ? fence : fence.max(next.epoch()), next, UNLIMITED, lostTail, shard);
    }

    /** Returns a state that reports no more than the given offset, nor more than this one does. */
    VoterState limitedTo(long offset) {
        return new VoterState(group, fence, membership, Math.min(maxOffset, offset), mayHaveLostTail, shard);
    }

    /** Returns this state if it belongs to the group, and otherwise that of a newcomer. */
    VoterState in(String other) {
        return other.equals(group) ? this : new VoterState(other, Epoch.NONE, null, UNLIMITED, true, null);
    }

    /** Returns the fields as one line of words. */
    public String encode() {
        return String.join(
                " ",
                Objects.toString(group, Words.ABSENT),
                fence.toString(),
                Objects.toString(membership, Words.ABSENT),
                maxOffset == UNLIMITED ? Words.ABSENT : Long.toString(maxOffset),
                mayHaveLostTail ? "1" : "0",
                Objects.toString(shard, Words.ABSENT));
    }

    /** Parses the result of {@link #encode}, or throws an {@link IllegalArgumentException}. */
    public static VoterState parse(String text) {
        String[] words = Words.split(text, " ", 6);
        return new VoterState(
                Words.optionalId(words[0]),
                Epoch.parse(words[1]),
                Membership.parseOptional(words[2]),
                words[3].equals(Words.ABSENT) ? UNLIMITED : Words.number(words[3]),
                Words.flag(words[4]),
                words[5].contains(":") ? null : Words.optionalId(words[5])); // earlier releases stored an address
    }
}
