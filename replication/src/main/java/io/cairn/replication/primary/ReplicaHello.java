package io.cairn.replication.primary;

import io.cairn.replication.peer.Capabilities;
import io.cairn.replication.quorum.Greeting;
import io.cairn.snapshot.rdb.RdbDialect;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The options that a replica announced with REPLCONF before it requested synchronization.
 *
 * <p><i>Immutable.</i>
 *
 * @param listeningPort its port, or 0 if not announced
 * @param ip its announced address, or null
 * @param eof whether it accepts snapshots of unknown length (capa eof)
 * @param psync2 whether it accepts a new id with +CONTINUE (capa psync2)
 * @param rdbOnly whether it wants only the snapshot, without the stream
 * @param contents what the snapshot should contain
 * @param dialect the RDB features that it can load, inferred from capa {@link Capabilities#NACKED_ENTRIES}, capa {@link Capabilities#FIELD_EXPIRY}, capa
 *     rdb-channel-repl (Redis 8.0 and later), or its version, which only Valkey announces
 * @param formerIds whether it wants to receive former ids (capa {@link Capabilities#FORMER_IDS})
 * @param ids further replication ids under which its position is valid, besides the one in PSYNC (capa
 *     {@link Capabilities#ID})
 * @param backupFollower whether it announced capa {@link Capabilities#BACKUP_FOLLOWER}
 * @param readProbes whether it announced capa {@link Capabilities#READ_PROBES}
 * @param greeting its greeting in the failover protocol (capa {@link Capabilities#QUORUM}), or null
 * @param chunks what follows the name of capa {@link Capabilities#SNAPSHOT_CHUNKS}, or null if it was not announced
 */
public record ReplicaHello(
        int listeningPort,
        @Nullable String ip,
        boolean eof,
        boolean psync2,
        boolean rdbOnly,
        Contents contents,
        RdbDialect dialect,
        boolean formerIds,
        List<String> ids,
        boolean backupFollower,
        boolean readProbes,
        @Nullable Greeting greeting,
        @Nullable String chunks) {
    /** What a snapshot contains (rdb-filter-only). */
    public enum Contents {
        ALL,
        FUNCTIONS,
        NOTHING
    }

    /** The defaults for a replica that announced nothing. */
    public static final ReplicaHello NONE = new ReplicaHello(
            0, null, false, false, false, Contents.ALL, RdbDialect.COMMON, false, List.of(), false, false, null, null);

    /** Makes a defensive copy of the ids. */
    public ReplicaHello {
        ids = List.copyOf(ids);
    }

    /** Whether FAILOVER can make it the primary, which takes a port to connect to. */
    public boolean canTakeOver() {
        return listeningPort > 0 && !rdbOnly && !backupFollower;
    }

    /** Whether it can load a snapshot in chunks, whose dialect is too new for earlier releases of Cairn. */
    public boolean loadsChunks() {
        return chunks != null && dialect != RdbDialect.REDIS_8_6;
    }

    /** Whether it is a candidate that needs the end of this node's WAL. */
    public boolean isFetching() {
        return greeting != null && greeting.role() == Greeting.Role.FETCHING;
    }

    /** Returns a copy with the given greeting. */
    public ReplicaHello withGreeting(Greeting sent) {
        return new ReplicaHello(
                listeningPort,
                ip,
                eof,
                psync2,
                rdbOnly,
                contents,
                dialect,
                formerIds,
                ids,
                backupFollower,
                readProbes,
                sent,
                chunks);
    }

    /** Returns a copy with the given port. */
    public ReplicaHello withPort(int port) {
        return new ReplicaHello(
                port,
                ip,
                eof,
                psync2,
                rdbOnly,
                contents,
                dialect,
                formerIds,
                ids,
                backupFollower,
                readProbes,
                greeting,
                chunks);
    }

    /** Returns a copy with the given address. */
    public ReplicaHello withIp(@Nullable String address) {
        return new ReplicaHello(
                listeningPort,
                address,
                eof,
                psync2,
                rdbOnly,
                contents,
                dialect,
                formerIds,
                ids,
                backupFollower,
                readProbes,
                greeting,
                chunks);
    }

    /** Returns a copy with an additional capability. Unknown capabilities are ignored. */
    public ReplicaHello withCapability(String name) {
        String known = name.toLowerCase(Locale.ROOT);
        boolean isChunks =
                known.equals(Capabilities.SNAPSHOT_CHUNKS) || known.startsWith(Capabilities.SNAPSHOT_CHUNKS + ":");
        List<String> all = new ArrayList<>(ids);
        if (known.startsWith(Capabilities.ID) && all.size() < Capabilities.MAX_IDS) {
            all.add(known.substring(Capabilities.ID.length()));
        }
        return new ReplicaHello(
                listeningPort,
                ip,
                eof || known.equals("eof"),
                psync2 || known.equals("psync2"),
                rdbOnly,
                contents,
                atLeast(dialectOf(known)),
                formerIds || known.equals(Capabilities.FORMER_IDS),
                all,
                backupFollower || known.equals(Capabilities.BACKUP_FOLLOWER),
                readProbes || known.equals(Capabilities.READ_PROBES),
                greeting,
                isChunks ? known.substring(Capabilities.SNAPSHOT_CHUNKS.length()) : chunks);
    }

    /** Returns a copy for the version that a Valkey replica announced, such as 9.1.0. An invalid version is ignored. */
    public ReplicaHello withVersion(String version) {
        RdbDialect known = version.matches("(9|[1-9][0-9]+)\\..*") ? RdbDialect.VALKEY_9 : RdbDialect.COMMON;
        return new ReplicaHello(
                listeningPort,
                ip,
                eof,
                psync2,
                rdbOnly,
                contents,
                atLeast(known),
                formerIds,
                ids,
                backupFollower,
                readProbes,
                greeting,
                chunks);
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
        return new ReplicaHello(
                listeningPort,
                ip,
                eof,
                psync2,
                only,
                contents,
                dialect,
                formerIds,
                ids,
                backupFollower,
                readProbes,
                greeting,
                chunks);
    }

    /**
     * Applies the dialect of dump files to a client that wants only a snapshot and announced no dialect, because such a
     * client saves a file for other programs to read.
     */
    public ReplicaHello orFile(RdbDialect ofFiles) {
        return !rdbOnly || dialect != RdbDialect.COMMON
                ? this
                : new ReplicaHello(
                        listeningPort,
                        ip,
                        eof,
                        psync2,
                        true,
                        contents,
                        ofFiles,
                        formerIds,
                        ids,
                        backupFollower,
                        readProbes,
                        greeting,
                        chunks);
    }

    /** Returns a copy with the given snapshot contents. */
    public ReplicaHello withContents(Contents only) {
        return new ReplicaHello(
                listeningPort,
                ip,
                eof,
                psync2,
                rdbOnly,
                only,
                dialect,
                formerIds,
                ids,
                backupFollower,
                readProbes,
                greeting,
                chunks);
    }
}
