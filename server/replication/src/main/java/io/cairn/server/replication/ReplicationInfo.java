package io.cairn.server.replication;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.state.Divergence;
import io.cairn.engine.replay.Applier;
import io.cairn.replication.Failover;
import io.cairn.replication.Replication;
import io.cairn.replication.peer.SyncProgress;
import io.cairn.replication.primary.ReplicaFeed;
import io.cairn.replication.primary.Resync;
import io.cairn.replication.replica.CatchUp;
import io.cairn.replication.replica.LinkState;
import io.cairn.replication.replica.ReplicaLink;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.info.InfoSection;
import io.cairn.server.info.InfoValues;
import io.cairn.server.replication.check.ReplicaChecks;
import io.cairn.wal.CommitLog;
import io.cairn.wal.Wal;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The Replication section of INFO: Redis's fields, followed by Cairn's fields about the WAL.
 *
 * <p><i>Thread-safe.</i>
 */
final class ReplicationInfo {
    private static final String NO_ID = "0".repeat(40);

    private final Engine engine;
    private final Replication replication;
    private final Failover failover;
    private final Configuration configuration;
    private final QuorumInfo quorum;
    private volatile @Nullable Start start;

    /** The time of the first record of a WAL. Looking it up opens a file. */
    private record Start(String replicationId, long position, long millis) {}

    ReplicationInfo(Engine engine, Replication replication, Failover failover, Configuration configuration) {
        this.failover = failover;
        this.engine = engine;
        this.replication = replication;
        this.configuration = configuration;
        this.quorum = new QuorumInfo(engine, replication);
    }

    InfoSection section(FailoverInfo survival, ReplicaChecks checks, CacheWarming warming) {
        return new InfoSection("Replication", true, fields -> {
            fields(fields);
            survival.addTo(fields);
            checks.addTo(fields);
            fields.add("cache_warming_reads", warming.reads());
        });
    }

    /** Returns Redis's resynchronization counters. */
    InfoSection counters() {
        return new InfoSection("Synchronizations", false, fields -> {
            long refused = sum(
                    Resync.Reason.UNKNOWN_ID,
                    Resync.Reason.BEYOND_PREVIOUS,
                    Resync.Reason.TOO_OLD,
                    Resync.Reason.DAMAGED,
                    Resync.Reason.AHEAD);
            long restarted = sum(
                    Resync.Reason.RESUME_EXPIRED,
                    Resync.Reason.RESUME_WAL_LIMIT,
                    Resync.Reason.RESUME_DISK_SPACE,
                    Resync.Reason.RESUME_HISTORY_CHANGED,
                    Resync.Reason.RESUME_UNKNOWN);
            fields.total("sync_full", refused + restarted + sum(Resync.Reason.REQUESTED));
            fields.total("sync_partial_ok", sum(Resync.Reason.SAME_ID, Resync.Reason.PREVIOUS_ID));
            fields.total("sync_partial_err", refused);
            fields.total(
                    "unexpected_error_replies", engine.keyspace().divergence().errors());
        });
    }

    private long sum(Resync.Reason... reasons) {
        long sum = 0;
        for (Resync.Reason reason : reasons) {
            sum += replication.psync().decisions(reason);
        }
        return sum;
    }

    private void fields(InfoSection.Fields fields) {
        ReplicaLink link = replication.link();
        fields.add("role", link == null ? "master" : "slave");
        if (link != null) {
            link(fields, link);
        }
        Divergence.First differs = engine.keyspace().divergence().first();
        if (differs != null) {
            fields.add("diverged_offset", differs.offset());
            fields.add("diverged_command", differs.command());
            fields.add("diverged_reason", differs.reason());
        }
        if (replication.isStandby()) {
            fields.add("repl_standby", 1);
        }
        replicas(fields);
        List<String> refusing = replication.refusing().all();
        addIfAny(fields, "refusing_replicas", refusing.isEmpty() ? null : String.join(" ", refusing));
        WalIdentity identity = engine.identity();
        String previous = identity.previousId();
        fields.add("master_failover_state", failover.state().infoName());
        fields.add("master_replid", identity.id());
        fields.add("master_replid2", previous == null ? NO_ID : previous);
        fields.add("master_repl_offset", engine.offset());
        fields.add("second_repl_offset", previous == null ? -1 : identity.previousEnd() + 1);
        addIfAny(fields, "data_set_id", engine.dataSet());
        log(fields);
        quorum.fields(fields);
        fields.add("apply_throttled", replication.throttle().isOn() ? 1 : 0);
        fields.total("apply_throttled_millis", replication.throttle().throttledMillis());
        for (Resync.Reason reason : Resync.Reason.values()) {
            fields.add("psync_" + reason.code(), replication.psync().decisions(reason));
        }
        addIfAny(fields, "psync_last_refused", replication.psync().lastRefused());
        fields.add("repl_retained_snapshots", replication.feeds().retainedSnapshots());
        fields.add("repl_sent_bytes", replication.feeds().sentBytes());
    }

    private void link(InfoSection.Fields fields, ReplicaLink link) {
        long now = engine.clock().monotonicMillis();
        boolean up = link.state() == LinkState.CONNECTED;
        boolean syncing = link.state() == LinkState.TRANSFER || link.state() == LinkState.INSTALL;
        fields.add("master_host", link.host());
        fields.add("master_port", link.port());
        fields.add("master_link_status", InfoValues.status(up, "up", "down"));
        fields.add("master_last_io_seconds_ago", up ? (now - link.lastReceivedMillis()) / 1000 : -1);
        fields.add("master_sync_in_progress", syncing ? 1 : 0);
        fields.add("slave_read_repl_offset", engine.offset());
        fields.add("slave_repl_offset", engine.applied());
        if (syncing) {
            long total = link.transferTotalBytes();
            long read = link.transferReadBytes();
            fields.add("master_sync_total_bytes", Math.max(total, 0));
            fields.add("master_sync_read_bytes", read);
            fields.add("master_sync_left_bytes", total < 0 ? 0 : total - read);
            SyncProgress progress = link.transferProgress();
            boolean installs = link.state() == LinkState.INSTALL;
            fields.add(
                    "master_sync_perc",
                    InfoValues.decimal(installs ? 100 : progress == null ? 0 : progress.percent(), 2));
            fields.add("master_sync_seconds_left", installs ? 0 : progress == null ? -1 : progress.secondsLeft());
            fields.add("master_sync_last_io_seconds_ago", (now - link.lastReceivedMillis()) / 1000);
        }
        fields.add("master_current_sync_attempts", link.statistics().currentConnects());
        fields.add("master_total_sync_attempts", link.statistics().connects());
        if (up) {
            fields.add("master_link_up_since_seconds", (now - link.statistics().upSinceMillis()) / 1000);
        } else {
            fields.add("master_link_down_since_seconds", (now - link.downSinceMillis()) / 1000);
        }
        fields.add("total_disconnect_time_sec", link.downMillis() / 1000);
        fields.add("slave_priority", quorum.priority(configuration.number(Directives.REPLICA_PRIORITY)));
        fields.add("slave_read_only", 1);
        fields.add("replica_announced", configuration.isYes(Directives.REPLICA_ANNOUNCED) ? 1 : 0);
        fields.add("link_partial_resyncs", link.statistics().partialResyncs());
        fields.add("link_full_resyncs", link.statistics().fullResyncs());
        fields.add("link_full_requested", link.statistics().fullResyncsStarted(true));
        fields.add("link_full_refused", link.statistics().fullResyncsStarted(false));
        fields.add("link_full_resumed", link.statistics().fullResyncsResumed());
        fields.add("link_full_dual_channel", link.statistics().dualChannelResyncs());
        fields.add("link_spooled_bytes", link.spooledBytes());
        fields.add("link_full_failures", link.failures().count());
        addIfAny(fields, "link_full_remedy", link.failures().advice());
        fields.add("link_corrupt_chunks", link.statistics().corruptChunks());
        addIfAny(fields, "link_last_restart_reason", link.statistics().lastRestartReason());
        addIfAny(fields, "link_snapshot_rejected", link.rejection());
        addIfAny(fields, "link_last_refused", link.statistics().lastRefused());
        addIfAny(fields, "link_refused_reason", link.refusal());
        if (link.isRemoved()) {
            fields.add("link_removed_from_group", 1);
        }
        if (link.neededBytes() > 0) {
            fields.add("link_waits_for_disk_bytes", link.neededBytes());
        }
        fields.add("link_reading", link.isReadingPaused() ? 0 : 1);
        CatchUp catchUp = replication.catchUp();
        fields.add("link_catching_up", catchUp.isCatchingUp() ? 1 : 0);
        fields.add("link_catch_up_bytes", catchUp.bytesLeft());
        fields.add("link_catch_up_seconds_left", up ? catchUp.secondsLeft() : -1);
        fields.add("link_data_age_seconds", Math.floorDiv(catchUp.ageMillis(), 1000));
        fields.add("apply_lag_bytes", engine.applier().lagBytes());
        fields.add("apply_lag_millis", ageMillis(engine.applied()));
        fields.add("promotion_millis", replication.promotionMillis());
        Applier.Stop stop = engine.applier().stopped();
        if (stop != null) {
            fields.add("apply_stopped_offset", stop.offset());
            fields.add("apply_stopped_command", stop.command());
            fields.add("apply_stopped_reason", stop.reason().replaceAll("\\s", " "));
        }
    }

    private static void addIfAny(InfoSection.Fields fields, String name, @Nullable String value) {
        if (value != null) {
            fields.add(name, value);
        }
    }

    private void replicas(InfoSection.Fields fields) {
        long now = engine.clock().monotonicMillis();
        // Clients pass connected_slaves to WAIT, which never counts a backup follower. Followers are listed last, so
        // that the first connected_slaves lines are those of the replicas.
        List<ReplicaFeed> feeds = replication.feeds().all().stream()
                .filter(feed -> !feed.hello().rdbOnly())
                .sorted(Comparator.comparing(feed -> feed.hello().backupFollower()))
                .toList();
        long followers =
                feeds.stream().filter(feed -> feed.hello().backupFollower()).count();
        fields.add("connected_slaves", feeds.size() - followers);
        fields.add("connected_backup_followers", followers);
        for (int i = 0; i < feeds.size(); i++) {
            ReplicaFeed feed = feeds.get(i);
            fields.add(
                    "slave" + i,
                    withState(
                            feed,
                            quorum.replica(
                                    feed,
                                    new InfoValues()
                                            .add("ip", feed.host())
                                            .add("port", feed.hello().listeningPort())
                                            .add("state", feed.state().infoName())
                                            .add("offset", feed.acknowledged())
                                            .add("lag", (now - feed.lastReceivedMillis()) / 1000)
                                            .add("lag_bytes", Math.max(0, engine.offset() - feed.acknowledged()))
                                            .add("lag_millis", ageMillis(feed.acknowledged())))));
        }
        if (configuration.number(Directives.MIN_REPLICAS) > 0 && replication.link() == null) {
            fields.add(
                    "min_slaves_good_slaves",
                    replication.feeds().goodReplicas(configuration.number(Directives.MIN_REPLICAS_LAG) * 1000));
        }
    }

    private InfoValues withState(ReplicaFeed feed, InfoValues replica) {
        long received = feed.received();
        if (received >= 0) {
            replica.add("receive_lag_bytes", Math.max(0, engine.offset() - received))
                    .add("apply_lag_bytes", Math.max(0, received - feed.acknowledged()))
                    .add("promotion_millis", feed.applyLag().millis());
        }
        SyncProgress progress = feed.progress();
        if (feed.hello().backupFollower()) {
            replica.add("backup_follower", 1);
        }
        if (feed.isBehind()) {
            replica.add("catching_up", 1);
        }
        if (feed.isCorrupt()) {
            replica.add("corrupt", 1);
        }
        String lacked = feed.lackedCommand();
        if (lacked != null) {
            replica.add("lacks_command", lacked);
        }
        return progress == null
                ? replica
                : replica.add("sync_perc", InfoValues.decimal(progress.percent(), 2))
                        .add("sync_seconds_left", progress.secondsLeft());
    }

    /** Returns the age of the oldest WAL record after a position, or 0 if there is none. */
    private long ageMillis(long position) {
        if (!(engine.wal() instanceof Wal wal) || position >= wal.end() || position < wal.start()) {
            return 0;
        }
        try {
            return Math.max(0, engine.clock().wallMillis() - millisAfter(wal, position));
        } catch (IOException e) {
            return -1; // Retention has just removed the record.
        }
    }

    private long millisAfter(Wal wal, long position) throws IOException {
        if (position != wal.start()) {
            return wal.millisAt(position + 1);
        }
        String id = engine.identity().id();
        Start known = start;
        if (known == null || known.position != position || !known.replicationId.equals(id)) {
            known = new Start(id, position, wal.millisAt(position + 1));
            start = known;
        }
        return known.millis;
    }

    private void log(InfoSection.Fields fields) {
        CommitLog log = engine.wal();
        long start = log.start();
        fields.add("repl_backlog_active", log.isEnabled() ? 1 : 0);
        fields.add("repl_backlog_size", configuration.number(Directives.WAL_RETENTION_BYTES));
        fields.add("repl_backlog_first_byte_offset", start + 1);
        fields.add("repl_backlog_histlen", engine.offset() - start);
        if (log instanceof Wal wal) {
            fields.add("repl_log_pins", wal.pins().size());
            long ageMillis = ageMillis(wal.start());
            fields.add("repl_backlog_seconds", Math.max(0, ageMillis) / 1000);
            fields.add("repl_absence_seconds", absenceSeconds(wal, ageMillis));
        }
    }

    /**
     * Estimates how long a replica can be disconnected and still get a partial resync, at the average write rate of the
     * retained WAL. Returns -1 if there is no limit.
     */
    private long absenceSeconds(Wal wal, long ageMillis) {
        long held = wal.end() - wal.start();
        long retained = configuration.number(Directives.WAL_RETENTION_BYTES);
        long free = engine.janitor().freeSpace().usableBytes();
        long room = free < 0
                ? Long.MAX_VALUE / 2
                : Math.max(0, free - engine.janitor().freeSpace().minFreeBytes());
        long max = Math.min(retained == 0 ? Long.MAX_VALUE : retained, held + room);
        double bytesPerSecond = held * 1000.0 / Math.max(1000, ageMillis);
        long byBytes = held == 0 ? Long.MAX_VALUE : (long) (max / bytesPerSecond);
        long bySeconds = configuration.walRetentionSeconds();
        long seconds = Math.min(byBytes, bySeconds == 0 ? Long.MAX_VALUE : bySeconds);
        return seconds == Long.MAX_VALUE ? -1 : seconds;
    }
}
