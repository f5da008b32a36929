package io.cairn.replication.replica;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.DataSetId;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.ReadMode;
import io.cairn.wal.WalIdentity;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a replica that merely reconnects from being emptied, and decides which data set its data belongs to.
 *
 * <ul>
 *   <li>A primary with another {@link DataSetId} is refused in the handshake, unless the two histories have a common
 *       part. That is the case if both nodes have named data that had no ID.
 *   <li>If either ID is unknown, as with Redis, an empty snapshot is refused unless it continues this node's history.
 *       Clients soon write to that primary, so a snapshot with under a tenth of this node's keys counts as empty, and the
 *       refusal holds for its replication ID. It also holds for its run ID, because Redis takes a new replication ID
 *       when it frees its backlog.
 *   <li>A primary that was {@linkplain Intent#CHOSEN chosen} is accepted until the first sync completes. After a restart,
 *       only the data that it had begun to send is accepted.
 * </ul>
 *
 * <p>The accessors marked as readable by all threads may be called from any thread.
 *
 * <p>A primary that has no data set ID takes its replication ID for it. A replica adopts its primary's in every resync,
 * so nodes that have each named the same data agree again. A replica of Redis names the data itself, and keeps that ID
 * until it accepts an empty snapshot or is pointed at an unrelated server.
 *
 * <p>An operator chooses a primary with REPLICAOF or CLUSTER REPLICATE. An election or a Sentinel does not. A refused replica
 * continues by itself when the primary has its data again, unless Redis denies it INFO.
 *
 * <p><i>Confined to the link thread.</i>
 */
public final class DataSetGuard {
    private static final int EMPTIED_RATIO = 10;

    private final LinkContext context;
    private final Engine engine;
    private final Path directory;
    private final String command;
    private volatile Intent intent;
    private volatile GuardRecord recorded;
    private volatile boolean hasSynced;
    private volatile @Nullable String refusal;
    private volatile long refusedMillis = Long.MIN_VALUE;

    DataSetGuard(LinkContext context, String host, int port, Intent intent) {
        this.context = context;
        this.engine = context.engine();
        this.directory = engine.options().directory();
        this.command = "REPLICAOF " + host.replaceAll("[^!-~]", "?") + " " + port;
        this.intent = intent;
        this.recorded = GuardRecord.read(directory);
    }

    /** Deletes the record of a node that has become a primary. Call it on the link thread. */
    public static void forget(Engine engine) {
        GuardRecord.NONE.write(engine.options().directory());
    }

    // ---- readable by all threads

    /** The intent of the link, which stops being {@link Intent#CHOSEN} or {@link Intent#ELECTED} with the first sync. */
    Intent intent() {
        return intent;
    }

    /** Whether the node has yet to receive the data of this primary. */
    boolean awaitsFirstSync() {
        GuardRecord last = recorded;
        boolean isAccepted = !last.isRefusal() && !last.ids().isEmpty();
        return !hasSynced && (intent == Intent.CHOSEN || isAccepted || engine.offset() == 0);
    }

    /** The cause and both remedies if the primary was refused when it last answered, and otherwise null. */
    @Nullable
    String refusal() {
        return refusal;
    }

    /** The monotonic time at which the primary was last refused. */
    long refusedMillis() {
        return refusedMillis;
    }

    // ---- decisions

    /** Accepts whatever the primary has, until the next sync completes. */
    void choose() {
        intent = Intent.CHOSEN;
    }

    /** Whether the handshake must ask for the run ID. */
    boolean needsRunId() {
        return recorded.isRefusal() && intent != Intent.CHOSEN;
    }

    /** Decides after a handshake whether to synchronize. */
    boolean permits(PrimaryInfo primary) {
        refusal = null;
        WalIdentity ids = primary.ids();
        if (isAccepted(primary, ids == null ? null : ids.id()) || isRelated(primary)) {
            return true;
        }
        if (DataSetId.areUnrelated(engine.dataSet(), primary.dataSet())) {
            if (engine.mayHaveData() || (intent == Intent.SAVED && engine.offset() > 0)) {
                refuse("that primary has the data set " + primary.dataSet() + ", and this node has "
                        + engine.dataSet());
            }
        } else if (wasEmpty(primary)) {
            refuseEmpty(ids == null ? recorded.ids() : names(ids.id(), primary.runId()));
        }
        return refusal == null;
    }

    /** A primary that denies INFO would reveal its replication ID only with another snapshot. */
    private boolean wasEmpty(PrimaryInfo primary) {
        WalIdentity ids = primary.ids();
        return recorded.isRefusal()
                && (ids == null
                        || recorded.ids().isEmpty()
                        || recorded.ids().stream().anyMatch(id -> ids.endOf(id) >= 0 || id.equals(primary.runId())));
    }

    /** Called when the primary announces a snapshot. */
    void snapshotBegins(PrimaryInfo primary, SnapshotPoint point) {
        if (intent == Intent.CHOSEN) {
            record(new GuardRecord(false, names(Objects.requireNonNullElse(primary.dataSet(), point.id()), null)));
        }
    }

    /** Decides whether to install a snapshot that has been received. */
    boolean permits(PrimaryInfo primary, SnapshotPoint point, long keys) {
        boolean areBothKnown = primary.dataSet() != null && engine.dataSet() != null;
        WalIdentity ids = Objects.requireNonNullElse(primary.ids(), WalIdentity.of(point.id()));
        if (!isEmptied(keys)
                || areBothKnown
                || isAccepted(primary, point.id())
                || engine.isContinuedBy(ids, point.offset())) {
            return true;
        }
        refuseEmpty(names(point.id(), primary.runId()));
        return false;
    }

    /**
     * Returns the data set of a snapshot, or null if it is unknown. Redis and Valkey have no ID, so this node keeps its own
     * while it follows the same server with data, also if that has restarted.
     */
    @Nullable
    String dataSetOf(PrimaryInfo primary, SnapshotPoint point, long keys) {
        String own = engine.dataSet();
        if (primary.dataSet() != null) {
            return primary.dataSet();
        }
        boolean isSameServer = !primary.isCairn() && !isEmptied(keys) && !isChosen(primary, point.id());
        if (own != null
                && (isSameServer || isRelated(primary) || engine.identity().endOf(point.id()) > 0)) {
            return own;
        }
        return primary.isCairn() ? null : point.id();
    }

    /** Called when a sync has completed. */
    void synced() {
        hasSynced = true;
        refusal = null;
        if (intent == Intent.CHOSEN || intent == Intent.ELECTED) {
            intent = Intent.CONFIGURED;
        }
        record(GuardRecord.NONE);
    }

    private boolean isEmptied(long snapshotKeys) {
        Keyspace own = engine.keyspace();
        return snapshotKeys == 0
                ? own.mayHaveKeys(ReadMode.DISK)
                : snapshotKeys * EMPTIED_RATIO < own.state().allKeys();
    }

    private boolean isAccepted(PrimaryInfo primary, @Nullable String replicationId) {
        return isChosen(primary, replicationId) || !context.settings().get().protectsData();
    }

    private boolean isChosen(PrimaryInfo primary, @Nullable String replicationId) {
        String id = primary.dataSet() != null ? primary.dataSet() : replicationId;
        return intent == Intent.CHOSEN
                || (!recorded.isRefusal() && id != null && recorded.ids().contains(id));
    }

    private boolean isRelated(PrimaryInfo primary) {
        WalIdentity ids = primary.ids();
        String own = engine.dataSet();
        return (own != null && own.equals(primary.dataSet()))
                || (ids != null && engine.identity().commonEnd(ids) > 0);
    }

    private void refuseEmpty(List<String> ids) {
        if (!ids.isEmpty()) {
            record(new GuardRecord(true, ids));
        }
        refuse("that primary has sent a snapshot that is empty, or has under a tenth of the keys of this node");
    }

    private void refuse(String cause) {
        boolean hasBus = context.settings().get().clusterNodeId() != null;
        String discard =
                hasBus ? "repeat CLUSTER REPLICATE, or in a group empty this node's directory" : "run " + command;
        refusedMillis = context.clock().monotonicMillis();
        refusal = cause
                + ". To keep the data, start the primary with its former directory, or promote this node. To follow the primary, "
                + discard;
    }

    private void record(GuardRecord next) {
        if (!next.equals(recorded)) {
            recorded = next;
            next.write(directory);
        }
    }

    private static List<String> names(String id, @Nullable String runId) {
        return Stream.of(id, runId).filter(Objects::nonNull).toList();
    }
}
