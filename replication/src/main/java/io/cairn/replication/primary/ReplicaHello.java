package io.cairn.replication.primary;

import io.cairn.replication.peer.Capabilities;
import io.cairn.replication.peer.Greeting;
import io.cairn.replication.peer.Protocol;
import io.cairn.replication.quorum.QuorumHello;
import io.cairn.snapshot.rdb.RdbDialect;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The options that a replica announced with REPLCONF before it requested synchronization.
 *
 * <p><i>Immutable.</i>
 *
 * @param listeningPort its port, or 0 if not announced
 * @param ip its announced address, or null
 * @param rdbOnly whether it wants only the snapshot, without the stream
 * @param contents what the snapshot should contain
 * @param dialect the RDB features that it can load, inferred from its introduction as a Cairn node, capa
 *     rdb-channel-repl (Redis 8.0 and later), or its version, which only Valkey announces
 * @param capabilities those of its capabilities that are simple flags, its {@link Protocol} number,
 *     {@link Capabilities#SNAPSHOT_FILES}, and the JSON dialects that it was told
 * @param ids further replication ids under which its position is valid, besides the one in PSYNC (capa
 *     {@link Capabilities#ID})
 * @param quorumHello its hello in the failover protocol (capa {@link Capabilities#QUORUM}), or null
 * @param chunks what follows the name of capa {@link Capabilities#SNAPSHOT_CHUNKS}, or null if it was not announced
 */
public record ReplicaHello(
        int listeningPort,
        @Nullable String ip,
        boolean rdbOnly,
        Contents contents,
        RdbDialect dialect,
        Set<String> capabilities,
        List<String> ids,
        @Nullable QuorumHello quorumHello,
        @Nullable String chunks) {
    /** What a snapshot contains (rdb-filter-only). */
    public enum Contents {
        ALL,
        FUNCTIONS,
        NOTHING
    }

    private static final int MAX_CAPABILITIES = 64;
    private static final String TOLD = "told-dialects=";
    private static final Set<String> FLAGS = Set.of(
            "eof",
            "psync2",
            Capabilities.BACKUP_FOLLOWER,
            Capabilities.OLD_ROWS,
            Capabilities.SHARED_DOCUMENT,
            Capabilities.NEEDS_DOCUMENT,
            Capabilities.HEARTBEATS);

    /** The defaults for a replica that announced nothing. */
    public static final ReplicaHello NONE =
            new ReplicaHello(0, null, false, Contents.ALL, RdbDialect.COMMON, Set.of(), List.of(), null, null);

    /** Makes defensive copies. */
    public ReplicaHello {
        capabilities = Set.copyOf(capabilities);
        ids = List.copyOf(ids);
    }

    /** Whether it accepts snapshots of unknown length. */
    public boolean eof() {
        return capabilities.contains("eof");
    }

    /** Whether it accepts a new id with +CONTINUE. */
    public boolean psync2() {
        return capabilities.contains("psync2");
    }

    /** Whether it has introduced itself as a Cairn node, and so expects a {@link Greeting}. */
    public boolean isIntroduced() {
        return capabilities.stream().anyMatch(Protocol::isIntroduction);
    }

    /** Whether it announced {@link Capabilities#BACKUP_FOLLOWER}. */
    public boolean backupFollower() {
        return capabilities.contains(Capabilities.BACKUP_FOLLOWER);
    }

    /** Whether it announced {@link Capabilities#HEARTBEATS}. */
    public boolean heartbeats() {
        return capabilities.contains(Capabilities.HEARTBEATS);
    }

    /** Whether it accepts the messages of a capability in the stream. */
    boolean accepts(String capability) {
        return heartbeats() && capabilities.contains(capability);
    }

    /** Whether it is a Cairn node of any release. */
    public boolean isCairn() {
        return isIntroduced() || quorumHello != null;
    }

    /** The {@link Protocol} number of a Cairn node. */
    public int protocol() {
        return Protocol.ofReplica(capabilities);
    }

    /** Whether FAILOVER can make it the primary, which takes a port to connect to. */
    public boolean canTakeOver() {
        return listeningPort > 0 && !rdbOnly && !backupFollower();
    }

    /** The profile with which it has requested {@link Capabilities#SNAPSHOT_FILES}, or null. */
    @Nullable
    String storeProfile() {
        return valueOf(Capabilities.SNAPSHOT_FILES);
    }

    /** The JSON dialects in the greeting that it has received, or null. */
    @Nullable
    String toldDialects() {
        return valueOf(TOLD);
    }

    private @Nullable String valueOf(String prefix) {
        return capabilities.stream()
                .filter(name -> name.startsWith(prefix))
                .map(name -> name.substring(prefix.length()))
                .findAny()
                .orElse(null);
    }

    /** Returns a copy for a replica that has received this greeting. */
    public ReplicaHello greetedWith(Greeting greeting) {
        Set<String> all = new HashSet<>(capabilities);
        if (greeting.dialects() != null) {
            all.add(TOLD + greeting.dialects());
        }
        return new ReplicaHello(listeningPort, ip, rdbOnly, contents, dialect, all, ids, quorumHello, chunks);
    }

    /** Whether it is a candidate that needs the end of this node's WAL. */
    public boolean isFetching() {
        return quorumHello != null && quorumHello.role() == QuorumHello.Role.FETCHING;
    }

    /** Returns a copy with the given hello. */
    public ReplicaHello withQuorumHello(QuorumHello sent) {
        return new ReplicaHello(listeningPort, ip, rdbOnly, contents, dialect, capabilities, ids, sent, chunks);
    }

    /** Returns a copy with the given port. */
    public ReplicaHello withPort(int port) {
        return new ReplicaHello(port, ip, rdbOnly, contents, dialect, capabilities, ids, quorumHello, chunks);
    }

    /** Returns a copy with the given address. */
    public ReplicaHello withIp(@Nullable String address) {
        return new ReplicaHello(
                listeningPort, address, rdbOnly, contents, dialect, capabilities, ids, quorumHello, chunks);
    }

    /** Returns a copy with an additional capability. Unknown capabilities are ignored. */
    public ReplicaHello withCapability(String name) {
        String known = name.toLowerCase(Locale.ROOT);
        boolean isChunks =
                known.equals(Capabilities.SNAPSHOT_CHUNKS) || known.startsWith(Capabilities.SNAPSHOT_CHUNKS + ":");
        Set<String> announced = new HashSet<>(capabilities);
        if (FLAGS.contains(known)
                || (known.matches(Capabilities.MESSAGE + "[a-z-]{1,32}") && announced.size() < MAX_CAPABILITIES)
                || (known.startsWith(Capabilities.SNAPSHOT_FILES) && storeProfile() == null)
                || Protocol.isIntroduction(known)) {
            announced.add(known);
        }
        List<String> all = new ArrayList<>(ids);
        if (known.startsWith(Capabilities.ID) && all.size() < Capabilities.MAX_IDS) {
            all.add(known.substring(Capabilities.ID.length()));
        }
        return new ReplicaHello(
                listeningPort,
                ip,
                rdbOnly,
                contents,
                atLeast(dialectOf(known)),
                announced,
                all,
                quorumHello,
                isChunks ? known.substring(Capabilities.SNAPSHOT_CHUNKS.length()) : chunks);
    }

    /** Returns a copy for the version that a Valkey replica announced, such as 9.1.0. An invalid version is ignored. */
    public ReplicaHello withVersion(String version) {
        RdbDialect known = RdbDialect.COMMON;
        if (version.matches("(9|[1-9][0-9]+)\\..*")) {
            known = RdbDialect.hasShortBackLength("valkey", version) ? RdbDialect.VALKEY_9_1 : RdbDialect.VALKEY_9;
        }
        return new ReplicaHello(
                listeningPort, ip, rdbOnly, contents, atLeast(known), capabilities, ids, quorumHello, chunks);
    }

    private static RdbDialect dialectOf(String capability) {
        if (Protocol.isIntroduction(capability)) {
            return RdbDialect.NEWEST;
        }
        return capability.equals("rdb-channel-repl") ? RdbDialect.REDIS_8 : RdbDialect.COMMON;
    }

    private RdbDialect atLeast(RdbDialect other) {
        return other.compareTo(dialect) > 0 ? other : dialect;
    }

    /** Returns a copy with the given rdb-only flag. */
    public ReplicaHello withRdbOnly(boolean only) {
        return new ReplicaHello(listeningPort, ip, only, contents, dialect, capabilities, ids, quorumHello, chunks);
    }

    /**
     * Applies the dialect of dump files to a client that wants only a snapshot and announced no dialect, because such a
     * client saves a file for other programs to read. The dialect of Redis 8.8 also applies to a replica of Redis 8,
     * whose handshake does not reveal its release.
     */
    public ReplicaHello orFile(RdbDialect ofFiles) {
        boolean applies = (rdbOnly && dialect == RdbDialect.COMMON)
                || (dialect == RdbDialect.REDIS_8 && ofFiles == RdbDialect.REDIS_8_8);
        return applies
                ? new ReplicaHello(
                        listeningPort, ip, rdbOnly, contents, ofFiles, capabilities, ids, quorumHello, chunks)
                : this;
    }

    /** Returns a copy with the given snapshot contents. */
    public ReplicaHello withContents(Contents only) {
        return new ReplicaHello(listeningPort, ip, rdbOnly, only, dialect, capabilities, ids, quorumHello, chunks);
    }
}
