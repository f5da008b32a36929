package io.cairn.replication.peer;

import io.cairn.engine.entry.ValueType;

/**
 * Cairn-specific capabilities that a replica announces with {@code REPLCONF capa}. Redis ignores unknown capabilities.
 *
 * <p><i>Immutable.</i>
 */
public final class Capabilities {
    /** The replica can load hashes with field expiration, and streams with idempotent producer state. */
    public static final String FIELD_EXPIRY = "field-expiry";

    /** The replica can also load streams with nacked entries. */
    public static final String NACKED_ENTRIES = "nacked-entries";

    /**
     * The replica accepts former ids after {@code +CONTINUE id}, each as {@code id:end}: those that are valid at or
     * after its position. The primary answers this capability itself with {@code +OK id} followed by all former ids.
     */
    public static final String FORMER_IDS = "former-ids";

    /**
     * The prefix of a capability that names an additional replication id under which the replica's position is valid.
     */
    public static final String ID = "id:";

    /** The maximum number of ids that are sent or accepted. */
    public static final int MAX_IDS = 100;

    /** The replica exists only to archive its primary, so FAILOVER, WAIT and min-replicas-to-write ignore it. */
    public static final String BACKUP_FOLLOWER = "backup-follower";

    /**
     * The prefix of a capability that carries the replica's hello in the failover protocol. A primary that supports
     * the protocol replies with {@link #QUORUM_REPLY} and its own hello.
     */
    public static final String QUORUM = "quorum:";

    /** The start of the status reply to {@link #QUORUM}. */
    public static final String QUORUM_REPLY = "QUORUM ";

    /**
     * The replica accepts a snapshot in chunks, which the primary announces with a {@link ChunkedSnapshot}. A replica
     * that has part of one appends {@code :token:position}.
     */
    public static final String SNAPSHOT_CHUNKS = "snapshot-chunks";

    /** The replica accepts chunks in which the keys that have rows are last, and not ordered by name. */
    public static final String VERSION_ORDER = "version-order";

    /**
     * The prefix of a capability with the replica's {@link io.cairn.engine.directory.StoreProfile}. The replica prefers
     * chunks with the files of the checkpoint. It counts only together with {@link #VERSION_ORDER}.
     */
    public static final String SNAPSHOT_FILES = "snapshot-files:";

    /**
     * The replica accepts {@link SideMessage#PROBE} in the stream, and echoes its number with {@code REPLCONF PROBED}
     * while it acknowledges the primary.
     */
    public static final String READ_PROBES = "read-probes";

    /**
     * The prefix of a capability with the code of the newest data type that the replica supports. A replica without it
     * supports no module type.
     */
    public static final String TYPES = "types:";

    /**
     * The replica executes JSON commands in the dialects of the stream. The primary ends its reply to {@link #FORMER_IDS}
     * with this word and its {@link io.cairn.engine.keyspace.state.DialectHistory}.
     */
    public static final String JSON_DIALECTS = "json-dialects=";

    /**
     * The replica sends {@code REPLCONF HEARTBEAT token TIMEOUT millis} at least once per second while it receives the
     * stream, and gives up the connection after that timeout. A primary that supports this answers the capability with
     * {@code +HEARTBEAT offset}, and each heartbeat with the message {@code +HEARTBEAT token offset} in the stream. The
     * offset includes all writes that the primary has, or knows of if it is a replica itself.
     */
    public static final String HEARTBEATS = "heartbeats";

    /** The start of the answers to {@link #HEARTBEATS} and to a heartbeat. */
    public static final String HEARTBEAT = "HEARTBEAT ";

    /** The replica accepts {@link SideMessage#HINTS} in the stream. It counts only together with {@link #HEARTBEATS}. */
    public static final String REPLAY_HINTS = "replay-hints";

    /** The replica wants {@link SideMessage#ROWS} while it lags. It counts only together with {@link #HEARTBEATS}. */
    public static final String OLD_ROWS = "old-rows";

    /**
     * The prefix of a capability with a name from {@link StreamMessages}. The replica accepts messages that consist of
     * that capability, a space and a text. It counts only together with {@link #HEARTBEATS}.
     */
    public static final String MESSAGE = "message:";

    /**
     * The replica accepts a {@link SharedDocument} before the reply to PSYNC, and in the stream. It counts only together
     * with {@link #HEARTBEATS}.
     */
    public static final String SHARED_DOCUMENT = "shared-document";

    /** The replica relies on the {@link SharedDocument}, and must not be sent data without it. */
    public static final String NEEDS_DOCUMENT = "needs-document";

    /** The reply to the PSYNC of such a replica, if it may not read the document. */
    public static final String NOT_A_MEMBER = "-NOMASTERLINK The replica is not a member of this group";

    /**
     * The replica applies writes whose rows exceed its heap. While one of its own replicas does not, it adds
     * {@code SMALL-WRITES 1} to its acknowledgements. A {@link #MESSAGE} of this name lists the members that apply them.
     */
    public static final String LARGE_WRITES = "large-writes";

    /**
     * The replica wants the primary's {@link io.cairn.engine.directory.DataSetId}. If that is known, the primary appends this
     * word and the ID to its reply to {@link #FORMER_IDS}, after the {@link #JSON_DIALECTS}.
     */
    public static final String DATA_SET = "data-set=";

    /** The replica is about to disconnect, because following this primary would replace its data. */
    public static final String REFUSES = "refuses-data-set";

    /** The Valkey version whose snapshots this node can load. */
    public static final String VALKEY_VERSION = "9.0.0";

    private Capabilities() {}

    /** Returns the newest of this release's types that another node supports, given the code that it has announced. */
    public static ValueType newestType(long code) {
        return ValueType.of((int) Math.max(ValueType.BASELINE.code(), Math.min(code, ValueType.NEWEST.code())));
    }
}
