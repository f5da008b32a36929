package io.cairn.replication.replica;

import io.cairn.engine.directory.DataSetId;
import io.cairn.engine.entry.JsonDialect;
import io.cairn.engine.keyspace.state.DialectHistory;
import io.cairn.engine.rows.Refusal;
import io.cairn.replication.peer.Capabilities;
import io.cairn.replication.peer.Greeting;
import io.cairn.replication.peer.Protocol;
import io.cairn.replication.peer.ReplicationSettings;
import io.cairn.replication.quorum.QuorumHello;
import io.cairn.replication.quorum.Voter;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Queue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The commands that a replica sends before PSYNC, and the handling of their replies.
 *
 * <p>PING is sent first, on its own. AUTH and REPLCONF are then pipelined.
 *
 * <p>PSYNC names only one replication id and position, and Redis forks for a snapshot if it refuses them. The replica
 * therefore first asks for the primary's ids with INFO. Its own position may be valid under several ids (for example if
 * it was briefly a primary and wrote nothing), or only an earlier position may be valid under an id that the primary
 * knows. A Cairn primary receives all ids that are valid at the position as capabilities, and replies with all of its
 * own.
 *
 * <p><i>Confined to the link thread.</i>
 */
final class Handshake {
    /** A reply that ends the connection attempt. */
    static final class RefusedException extends Exception {
        private static final long serialVersionUID = 1;

        RefusedException(String message) {
            super(message);
        }
    }

    private enum Step {
        PING,
        AUTH,
        REPLCONF,
        VERSION,
        MODULES,
        QUORUM,
        HEARTBEATS,
        RUN_ID,
        INFO
    }

    private static final Logger LOG = LoggerFactory.getLogger(Handshake.class);

    private final ReplicationSettings settings;
    private final WalIdentity own;
    private final long position;
    private final QuorumHello hello;
    private final List<String> chunks;
    private final List<String> ids;
    private final Queue<Step> awaited = new ArrayDeque<>();
    private boolean hasClaimedReserve;
    private boolean introduced;
    private boolean acceptsVersion;
    private @Nullable WalIdentity reportedIds;
    private int protocol;
    private DialectHistory dialects = DialectHistory.NONE; // also those of Valkey
    private @Nullable PrimaryHistory primary;
    private @Nullable QuorumHello reply;
    private final boolean acceptsMessages;
    private boolean answersHeartbeats;
    private boolean offersSecondConnection;
    private List<String> messageCapabilities = List.of();
    private long primaryOffset;
    private boolean asksForRunId;
    private @Nullable String runId;
    private @Nullable String dataSet;

    /**
     * @param own this node's replication ids
     * @param position the end of this node's WAL
     * @param hello this node's hello in the failover protocol
     * @param chunks the capabilities that concern {@link Capabilities#SNAPSHOT_CHUNKS}
     * @param acceptsMessages whether this node can separate messages from the stream, which takes a WAL
     */
    Handshake(
            ReplicationSettings settings,
            WalIdentity own,
            long position,
            QuorumHello hello,
            List<String> chunks,
            boolean acceptsMessages) {
        this.acceptsMessages = acceptsMessages;
        this.chunks = chunks;
        this.hello = hello;
        this.settings = settings;
        this.own = own;
        this.position = position;
        List<String> valid = own.idsAt(position);
        this.ids = valid.subList(Math.max(0, valid.size() - Capabilities.MAX_IDS), valid.size());
    }

    /** The replication id to send in PSYNC. */
    String id() {
        PrimaryHistory known = primary;
        String common = known == null ? null : known.idAt(own, position);
        // The last byte was written under the oldest id, so a primary that has the byte most likely knows that id.
        return common == null ? ids.get(ids.size() - 1) : common;
    }

    /**
     * The position to which this node must rewind to allow a partial resync, or -1 if rewinding is unnecessary or would
     * not help.
     */
    long divergenceOffset() {
        PrimaryHistory known = primary;
        long common = known == null ? -1 : known.divergenceOffset(own);
        return common < position ? common : -1;
    }

    /** The primary's replication ids, or null if it did not report them. */
    @Nullable
    WalIdentity primaryIds() {
        PrimaryHistory known = primary;
        return known == null ? null : known.identity();
    }

    /** The primary's hello, or null if it does not support the failover protocol. */
    @Nullable
    QuorumHello reply() {
        return reply;
    }

    /** Whether the primary has accepted {@link Capabilities#HEARTBEATS}. */
    boolean answersHeartbeats() {
        return answersHeartbeats;
    }

    /** The offset that the primary has reported, or 0 if it has reported none. */
    long primaryOffset() {
        return primaryOffset;
    }

    /** What the replication ids prove about this node's WAL and the primary's. */
    Voter.Relation relation() {
        WalIdentity other = primaryIds();
        long common = other == null ? -1 : own.commonEnd(other);
        if (position == 0 || common >= position) {
            return Voter.Relation.PREFIX;
        }
        return common < 0 ? Voter.Relation.UNKNOWN : Voter.Relation.DIVERGED;
    }

    /** Also announces that this node can take a snapshot on a second connection. */
    void offerSecondConnection() {
        offersSecondConnection = true;
    }

    /** Also announces the capabilities for further messages. */
    void offerMessages(List<String> capabilities) {
        messageCapabilities = capabilities;
    }

    /** Also asks for the primary's run ID. */
    void askForRunId() {
        asksForRunId = true;
    }

    /** What the primary has reported in a handshake that began at the given monotonic time. */
    PrimaryInfo primary(long beganMillis) {
        return new PrimaryInfo(
                primaryIds(), primaryOffset, dataSet, runId, dialects, isWithCairn(), isWithValkey(), beganMillis);
    }

    /** Whether the primary is a Cairn node of any release. */
    boolean isWithCairn() {
        return reply != null || reportedIds != null;
    }

    ByteBuffer ping() {
        awaited.add(Step.PING);
        return command("PING");
    }

    /** Handles a reply and returns the commands to send next, if any. */
    List<ByteBuffer> answered(String line) throws RefusedException, IOException {
        Step step = awaited.remove();
        boolean error = line.startsWith("-");
        switch (step) {
            case PING -> {
                if (line.startsWith("-" + Refusal.MAXCLIENTS.text()) && !hasClaimedReserve) {
                    return claimReserve();
                }
                boolean authRequired = line.startsWith("-NOAUTH")
                        || line.startsWith("-NOPERM")
                        || line.toLowerCase(Locale.ROOT).startsWith("-err operation not permitted");
                if (error && !authRequired) {
                    throw new RefusedException("primary replied to PING with " + line);
                }
                introduced = true;
                return introduction();
            }
            case AUTH -> {
                if (error) {
                    throw new RefusedException("primary rejected masterauth: " + line);
                }
            }
            case REPLCONF -> takeIfGreeting(line); // an error means that the primary does not know the option
            case VERSION -> acceptsVersion = !error;
            case MODULES -> dialects = DialectHistory.of(JsonDialect.ofRedis(line));
            case QUORUM -> reply = helloOf(line);
            case HEARTBEATS -> {
                answersHeartbeats = line.startsWith("+" + Capabilities.HEARTBEAT);
                primaryOffset = answersHeartbeats ? offsetOf(line.substring(line.indexOf(' ') + 1)) : 0;
            }
            case RUN_ID -> runId = DataSetId.parse(PrimaryHistory.field(line, "run_id:"));
            case INFO -> { // an error means that this user may not run INFO
                if (!answersHeartbeats) {
                    primaryOffset = offsetOf(PrimaryHistory.field(line, "master_repl_offset:"));
                }
                PrimaryHistory reported = PrimaryHistory.of(line);
                WalIdentity all = reportedIds;
                // Without INFO the start of the backlog is unknown; the reply to PSYNC will show whether it suffices.
                primary = all == null ? reported : new PrimaryHistory(all, reported == null ? 0 : reported.start());
                if (all == null && !acceptsVersion) { // Redis
                    awaited.add(Step.MODULES);
                    return List.of(command("INFO", "modules"));
                }
            }
        }
        return List.of();
    }

    private void takeIfGreeting(String line) throws IOException {
        Greeting received = Greeting.parse(line);
        if (received == null) {
            return;
        }
        protocol = received.protocol();
        reportedIds = PrimaryHistory.ids("+OK " + received.ids());
        dataSet = received.dataSet() == null ? null : DataSetId.parse(received.dataSet());
        try {
            dialects = DialectHistory.parse(Objects.requireNonNullElse(received.dialects(), ""));
        } catch (IllegalArgumentException e) {
            throw new IOException("cannot follow the primary, because " + e.getMessage() + ": \"" + line + "\"", e);
        }
    }

    private static long offsetOf(String text) {
        return text.matches("[0-9]{1,18}") ? Long.parseLong(text) : 0;
    }

    /** The claim has no reply. A primary that has no reserved connection to offer closes this one. */
    private List<ByteBuffer> claimReserve() {
        LOG.warn("the primary has reached maxclients; requesting a connection that is reserved for replicas");
        hasClaimedReserve = true;
        return List.of(command("REPLCONF", "capa", "reserved-connection"), ping());
    }

    private static @Nullable QuorumHello helloOf(String line) throws IOException {
        String prefix = "+" + Capabilities.QUORUM_REPLY;
        try {
            return line.startsWith(prefix) ? QuorumHello.parse(line.substring(prefix.length())) : null;
        } catch (IllegalArgumentException e) {
            throw new IOException("invalid quorum hello from primary: \"" + line + "\"", e);
        }
    }

    /**
     * Whether this node must acknowledge offset 0. Redis and Valkey ignore {@link Capabilities#BACKUP_FOLLOWER}, so a
     * backup follower can avoid their FAILOVER and WAIT only by appearing to lag.
     */
    boolean hidesOffset() {
        return settings.backupFollower() && reportedIds == null;
    }

    /** Whether the primary is Valkey 8 or later. Redis rejects the version, and Cairn reports its former ids. */
    boolean isWithValkey() {
        return acceptsVersion && reportedIds == null;
    }

    /** The {@link Protocol} number of a Cairn primary. */
    int protocol() {
        return protocol;
    }

    boolean isDone() {
        return introduced && awaited.isEmpty();
    }

    private List<ByteBuffer> introduction() {
        List<ByteBuffer> messages = new ArrayList<>();
        ByteBuffer auth = auth(settings);
        if (auth != null) {
            awaited.add(Step.AUTH);
            messages.add(auth);
        }
        replconf(messages, "listening-port", Integer.toString(settings.listeningPort()));
        String ip = settings.announceIp();
        if (ip != null) {
            replconf(messages, "ip-address", ip);
        }
        replconf(messages, "capa", "eof", "capa", "psync2");
        if (offersSecondConnection) {
            replconf(messages, "capa", "rdb-channel-repl", "capa", "dual-channel");
        }
        // Valkey 9 sends hash field expiration only to replicas that announce a version that can load it. Redis rejects
        // this option along with all others in the same command, so it is sent separately.
        awaited.add(Step.VERSION);
        messages.add(command("REPLCONF", "version", Capabilities.VALKEY_VERSION));
        String nodeId = settings.clusterNodeId();
        if (nodeId != null) {
            // A replica without a node id is never asked to take over.
            replconf(messages, "set-cluster-node-id", nodeId);
        }
        if (!chunks.isEmpty()) {
            announce(messages, chunks.stream());
        }
        // This precedes the request for the ids, because a candidate's ids can still change.
        awaited.add(Step.QUORUM);
        messages.add(command("REPLCONF", "capa", Capabilities.QUORUM + hello.encode()));
        if (acceptsMessages) {
            awaited.add(Step.HEARTBEATS);
            messages.add(command("REPLCONF", "capa", Capabilities.HEARTBEATS));
            messageCapabilities.forEach(capability -> replconf(messages, "capa", capability));
        }
        announce(messages, Protocol.introduction().stream());
        if (settings.backupFollower()) {
            replconf(messages, "capa", Capabilities.BACKUP_FOLLOWER);
        }
        if (ids.size() > 1) {
            announce(messages, ids.stream().map(each -> Capabilities.ID + each));
        }
        if (asksForRunId) {
            awaited.add(Step.RUN_ID);
            messages.add(command("INFO", "server"));
        }
        awaited.add(Step.INFO);
        messages.add(command("INFO", "replication"));
        return messages;
    }

    /** Returns the AUTH command, or null if there is no password. */
    static @Nullable ByteBuffer auth(ReplicationSettings settings) {
        String password = settings.primaryPassword();
        String user = settings.primaryUser();
        if (password == null) {
            return null;
        }
        return user == null ? command("AUTH", password) : command("AUTH", user, password);
    }

    private void announce(List<ByteBuffer> messages, Stream<String> capabilities) {
        replconf(messages, capabilities.flatMap(each -> Stream.of("capa", each)).toArray(String[]::new));
    }

    private void replconf(List<ByteBuffer> messages, String... arguments) {
        String[] all = new String[arguments.length + 1];
        all[0] = "REPLCONF";
        System.arraycopy(arguments, 0, all, 1, arguments.length);
        awaited.add(Step.REPLCONF);
        messages.add(command(all));
    }

    static ByteBuffer command(String... arguments) {
        StringBuilder text = new StringBuilder();
        text.append('*').append(arguments.length).append("\r\n");
        for (String argument : arguments) {
            text.append('$')
                    .append(argument.getBytes(StandardCharsets.UTF_8).length)
                    .append("\r\n")
                    .append(argument)
                    .append("\r\n");
        }
        return ByteBuffer.wrap(text.toString().getBytes(StandardCharsets.UTF_8));
    }
}
