package io.cairn.replication.primary;

import io.cairn.engine.entry.ValueType;
import io.cairn.replication.peer.Capabilities;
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
 * @param dialect the RDB features that it can load, inferred from capa {@link Capabilities#NACKED_ENTRIES}, capa {@link Capabilities#FIELD_EXPIRY}, capa
 *     rdb-channel-repl (Redis 8.0 and later), or its version, which only Valkey announces
 * @param capabilities those of its capabilities that are simple flags, {@link Capabilities#TYPES}, {@link Capabilities#SNAPSHOT_FILES}, and
 *     {@link Capabilities#JSON_DIALECTS} with the history that it was told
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
    private static final Set<String> FLAGS = Set.of(
            "eof",
            "psync2",
            Capabilities.FORMER_IDS,
            Capabilities.BACKUP_FOLLOWER,
            Capabilities.VERSION_ORDER,
            Capabilities.READ_PROBES,
            Capabilities.LARGE_WRITES,
            Capabilities.REPLAY_HINTS,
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

    /** Whether it wants to receive former ids. */
    public boolean formerIds() {
        return capabilities.contains(Capabilities.FORMER_IDS);
    }

    /** Whether it announced {@link Capabilities#BACKUP_FOLLOWER}. */
    public boolean backupFollower() {
        return capabilities.contains(Capabilities.BACKUP_FOLLOWER);
    }

    /** Whether it announced {@link Capabilities#READ_PROBES}. */
    public boolean readProbes() {
        return capabilities.contains(Capabilities.READ_PROBES);
    }

    /** Whether it announced {@link Capabilities#HEARTBEATS}. */
    public boolean heartbeats() {
        return capabilities.contains(Capabilities.HEARTBEATS);
    }

    /** Whether it accepts {@link Capabilities#REPLAY_HINTS}. */
    boolean replayHints() {
        return accepts(Capabilities.REPLAY_HINTS);
    }

    /** Whether it accepts the messages of a capability in the stream. */
    boolean accepts(String capability) {
        return heartbeats() && capabilities.contains(capability);
    }

    /** Whether it is a Cairn node of any release. */
    public boolean isCairn() {
        return formerIds() || quorumHello != null;
    }

    /** Whether it is a Cairn node without {@link Capabilities#LARGE_WRITES}. */
    boolean needsSmallWrites() {
        return isCairn() && !rdbOnly && !capabilities.contains(Capabilities.LARGE_WRITES);
    }

    /** The newest of this node's types that it supports. Other servers do not tell, and are sent all types. */
    public ValueType newestType() {
        int code = capabilities.stream()
                .filter(name -> name.startsWith(Capabilities.TYPES))
                .mapToInt(name -> Integer.parseInt(name.substring(Capabilities.TYPES.length())))
                .max()
                .orElse(isCairn() ? 0 : ValueType.NEWEST.code());
        return Capabilities.newestType(code);
    }

    /** Whether FAILOVER can make it the primary, which takes a port to connect to. */
    public boolean canTakeOver() {
        return listeningPort > 0 && !rdbOnly && !backupFollower();
    }

    /** Whether it can load a snapshot in chunks, whose dialect is too new for earlier releases of Cairn. */
    public boolean loadsChunks() {
        return chunks != null && dialect != RdbDialect.REDIS_8_6;
    }

    /** The profile with which it has requested {@link Capabilities#SNAPSHOT_FILES}, or null. */
    @Nullable
    String storeProfile() {
        return capabilities.stream()
                .filter(name -> name.startsWith(Capabilities.SNAPSHOT_FILES))
                .map(name -> name.substring(Capabilities.SNAPSHOT_FILES.length()))
                .findAny()
                .orElse(null);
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
                || known.matches(Capabilities.TYPES + "[0-9]{1,2}")
                || known.startsWith(Capabilities.JSON_DIALECTS)) {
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
        return switch (capability) {
            case Capabilities.NACKED_ENTRIES -> RdbDialect.NEWEST;
            case Capabilities.FIELD_EXPIRY -> RdbDialect.REDIS_8_6;
            case "rdb-channel-repl" -> RdbDialect.REDIS_8;
            default -> RdbDialect.COMMON;
        };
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
