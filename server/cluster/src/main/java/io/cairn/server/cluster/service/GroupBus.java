package io.cairn.server.cluster.service;

import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.bus.MemberNote;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a standalone group adds to the cluster bus: the notes of its nodes, and the logins to them that fail.
 *
 * <p><i>Thread-safe.</i>
 */
public final class GroupBus {
    /** How long a failed login is remembered. It is repeated much sooner while the member is reachable. */
    private static final long FAILED_LOGIN_MILLIS = 10_000;

    private final Supplier<Topology> topology;
    private final Map<String, MemberNote> notes = new ConcurrentHashMap<>();
    private final LongSupplier monotonicMillis;
    private final DuplicateIds duplicates = new DuplicateIds();
    private volatile MemberNote own = MemberNote.EMPTY;
    private volatile long failedLoginMillis = Long.MIN_VALUE;

    GroupBus(Supplier<Topology> topology, LongSupplier monotonicMillis) {
        this.topology = topology;
        this.monotonicMillis = monotonicMillis;
    }

    /** Whether a node has its place in a group, as the primary or as a replica. */
    public static boolean hasJoined(Topology now) {
        return now.votes() || now.myself().is(NodeFlag.REPLICA);
    }

    /** Sets the note that this node sends. */
    public void announce(MemberNote note) {
        own = note;
    }

    /** The note that this node sends. */
    public MemberNote own() {
        return own;
    }

    /** The latest note of another node, or null if it has sent none. */
    public @Nullable MemberNote noteOf(String id) {
        return notes.get(id);
    }

    /** The latest note of any node, including this one. It is empty if the node has sent none. */
    public MemberNote latestNote(String id) {
        return topology.get().myself().id().equals(id) ? own : notes.getOrDefault(id, MemberNote.EMPTY);
    }

    /** The IDs under which two processes have recently sent messages. */
    public List<String> duplicateIds() {
        return duplicates.current(monotonicMillis.getAsLong());
    }

    /** Whether this node has recently reached a member with which it has no password in common. */
    public boolean hasFailedLogin() {
        return failedLoginMillis > monotonicMillis.getAsLong() - FAILED_LOGIN_MILLIS;
    }

    void loginFailed(String id) {
        ClusterNode node = topology.get().node(id);
        if (node != null && !node.is(NodeFlag.HANDSHAKE)) {
            failedLoginMillis = monotonicMillis.getAsLong();
        }
    }

    void noted(String sender, MemberNote note) {
        Topology now = topology.get();
        if (now.node(sender) == null) {
            return;
        }
        if (notes.put(sender, note) == null) {
            notes.keySet().removeIf(id -> now.node(id) == null);
            duplicates.retain(notes.keySet());
        }
        duplicates.observe(sender, note.processToken(), monotonicMillis.getAsLong());
    }
}
