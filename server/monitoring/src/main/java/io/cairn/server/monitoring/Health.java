package io.cairn.server.monitoring;

import io.cairn.engine.rows.rocks.TableSizes;
import io.cairn.platform.text.Units;
import io.cairn.server.info.InfoSection;
import io.cairn.server.info.InfoValues;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * The problems that the INFO fields indicate, and their remedies. They are shown on the status page and exported as the
 * metric {@code cairn_problem}, which triggers an alert.
 *
 * <p><i>Immutable.</i>
 */
record Health(List<Problem> problems, boolean toleratesFailover) {
    /** The INFO sections in which problems are detected. */
    static final String[] SECTIONS = {
        "Clients", "Memory", "Persistence", "Stats", "Replication", "Cluster", "Rows", "Search", "TLS"
    };

    private static final int LAG_SECONDS = 60;
    private static final double CLIENTS_WARNING_RATIO = 0.9;
    private static final double MAXDISK_WARNING_RATIO = 1.05;
    private static final long MIB = 1 << 20;
    private static final int STALE_SECONDS = 10;
    private static final long SLOW_VOLUME_MILLIS = 500;
    private static final long RENEWAL_SECONDS = 14 * 86_400;

    /** The problems that make the server not ready: data is missing or stale, storage has failed, or its shard cannot rely on it yet. */
    private static final Set<String> UNREADY = Set.of(
            "loading",
            "storage_failure",
            "cluster_down",
            "group_down",
            "joining",
            "primary_port_closed",
            "reads_held",
            "replica_not_counting",
            "link_down",
            "replica_disk_too_small",
            "replica_synchronizes",
            "replica_catching_up",
            "apply_stopped",
            "replica_old",
            "index_loading",
            "diverged",
            "stands_still");

    /**
     * The problems that every failover causes. A node of a standalone group stays ready with them for a while, because its
     * primary port holds new connections meanwhile, and a Service would otherwise have no endpoint left.
     */
    private static final Set<String> OF_FAILOVER =
            Set.of("group_down", "link_down", "replica_not_counting", "reads_held");

    /** The severity of a problem. */
    enum Severity {
        /** Clients get errors, or data is at risk. */
        CRITICAL,
        /** Errors are imminent, or performance is degraded. */
        WARNING;

        String code() {
            return name().toLowerCase(Locale.ROOT);
        }

        /** The label for display. */
        String word() {
            return this == CRITICAL ? "Critical" : "Warning";
        }
    }

    /**
     * A detected problem.
     *
     * @param code the identifier for alerts, in snake case; the reason code if writes are refused
     * @param description the problem, in one sentence
     * @param remedy what the operator should do
     */
    record Problem(Severity severity, String code, String description, String remedy) {}

    /** The overall status as one word. */
    String word() {
        return problems.isEmpty() ? "OK" : problems.get(0).severity().word();
    }

    /** The codes of the problems that make the server not ready; empty if it is ready. */
    List<String> notReadyReasons() {
        return problems.stream()
                .map(Problem::code)
                .filter(UNREADY::contains)
                .filter(code -> !toleratesFailover || !OF_FAILOVER.contains(code))
                .toList();
    }

    /** A summary that names the most severe problem, if there is one. */
    String sentence() {
        if (problems.isEmpty()) {
            return "No problems detected.";
        }
        int more = problems.size() - 1;
        return problems.get(0).description()
                + (more == 0 ? "" : more == 1 ? " There is 1 more problem." : " There are " + more + " more problems.");
    }

    /** Adds the fields of the Health section of INFO. */
    void addTo(InfoSection.Fields fields) {
        fields.add("ready", notReadyReasons().isEmpty() ? 1 : 0);
        for (int i = 0; i < problems.size(); i++) {
            Problem problem = problems.get(i);
            fields.add(
                            "problem" + i,
                            new InfoValues()
                                    .add("severity", problem.severity().code())
                                    .add("code", problem.code()))
                    .add("problem" + i + "_description", problem.description().replaceAll("\\p{Cntrl}", " "))
                    .add("problem" + i + "_remedy", problem.remedy());
        }
    }

    static Health of(InfoValues snapshot) {
        List<Problem> found = new ArrayList<>();
        refusals(snapshot, found);
        diskLimit(snapshot, found);
        corruption(snapshot, found);
        asReplica(snapshot, found);
        asPrimary(snapshot, found);
        replacedData(snapshot, found);
        replicaCheck(snapshot, found);
        quorum(snapshot, found);
        joining(snapshot, found);
        group(snapshot, found);
        resources(snapshot, found);
        storeSize(snapshot, found);
        backups(snapshot, found);
        indexes(snapshot, found);
        snapshot.groups("tls_cert_").forEach((use, certificate) -> certificate(use, certificate, found));
        found.sort(Comparator.comparing(Problem::severity));
        return new Health(List.copyOf(found), snapshot.number("group_recently_settled") == 1);
    }

    private static void critical(List<Problem> found, String code, String description, String remedy) {
        found.add(new Problem(Severity.CRITICAL, code, description, remedy));
    }

    private static void warning(List<Problem> found, String code, String description, String remedy) {
        found.add(new Problem(Severity.WARNING, code, description, remedy));
    }

    private static void refusals(InfoValues snapshot, List<Problem> found) {
        if (snapshot.number("loading") == 1) {
            warning(
                    found,
                    "loading",
                    "The server is loading its data (" + snapshot.text("loading_loaded_perc") + " % done).",
                    "Wait. Commands that need data get a LOADING error.");
        }
        switch (snapshot.text("writes_refused_reason")) {
            case "" -> {}
            case "disk_nearly_full", "disk_full" ->
                critical(
                        found,
                        snapshot.text("writes_refused_reason"),
                        "Writes are rejected because the disk has only " + snapshot.number("disk_free_bytes") / MIB
                                + " MB free.",
                        "Free disk space or delete keys. Writes resume automatically.");
            case "repairing" ->
                critical(
                        found,
                        "repairing",
                        "Writes are rejected while REPAIR copies the readable keys.",
                        "Wait. INFO persistence then names the file that lists the lost keys.");
            case "storage_failure" ->
                critical(
                        found,
                        "storage_failure",
                        "Writes are rejected after a disk failure.",
                        snapshot.number("corrupt_files") > 0
                                ? corruptionRemedy(snapshot)
                                : "Fix the cause shown in the server log. Storage is reopened automatically within 30 seconds. If the"
                                        + " disk does not recover, promote a replica.");
            default ->
                critical(
                        found,
                        snapshot.text("writes_refused_reason"),
                        "The last write was rejected: " + snapshot.text("writes_refused"),
                        "Fix the cause of this error. The next write tries again.");
        }
        if (snapshot.isBad("rdb_last_bgsave_status")) {
            critical(
                    found,
                    "save_failed",
                    "The last RDB save failed.",
                    "Fix the cause shown in the server log. The save is retried. Until then writes may be rejected, depending on"
                            + " stop-writes-on-bgsave-error.");
        }
        if (snapshot.isBad("cluster_state")) {
            critical(
                    found,
                    "cluster_down",
                    "The cluster is down for this node: some slots are not covered, or a majority of the voters (the primaries, or the members of its shard) is unreachable.",
                    "Run redis-cli --cluster check to find the affected slots and nodes.");
        }
    }

    /** Points to an intact copy if there may be one, because REPAIR gives up the unreadable keys. */
    private static String corruptionRemedy(InfoValues snapshot) {
        if (snapshot.has("master_host")) {
            return "Repeat REPLICAOF, or CLUSTER REPLICATE in a cluster, to force a full resync. If the primary is corrupt too, repair it first.";
        }
        if (snapshot.groups("slave").values().stream().anyMatch(replica -> replica.number("corrupt") == 0)) {
            return "Fail over to an intact replica, and then repeat REPLICAOF on this node to force a full resync.";
        }
        return "Restore a backup if there is one. Otherwise run REPAIR, which keeps the readable keys and lists the others.";
    }

    private static void diskLimit(InfoValues snapshot, List<Problem> found) {
        long limit = snapshot.number("maxdisk");
        long used = snapshot.number("used_disk_dataset");
        if (snapshot.number("maxdisk_refusing_writes") == 1) {
            critical(
                    found,
                    "maxdisk_reached",
                    "Writes are rejected because the data (" + used / MIB + " MB) has reached maxdisk (" + limit / MIB
                            + " MB), and no key can be evicted.",
                    "Raise maxdisk, delete keys, or choose a maxmemory-policy that can evict them.");
        }
        if (Math.min(used, snapshot.number("maxdisk_effective")) > limit * MAXDISK_WARNING_RATIO) {
            warning(
                    found,
                    "maxdisk_exceeded",
                    "The data exceeds maxdisk (" + limit / MIB + " MB) by " + (used - limit) / MIB
                            + " MB, which it already did at an upgrade, a promotion or the first start.",
                    "Set maxdisk again: to more than used_disk_dataset to keep the data, or to the same value to enforce it.");
        }
    }

    private static void corruption(InfoValues snapshot, List<Problem> found) {
        if (snapshot.number("corrupt_files") > 0) {
            critical(
                    found,
                    "corrupt_data",
                    "A data file is corrupt, and some keys cannot be read (" + snapshot.text("corrupt_detail") + ").",
                    corruptionRemedy(snapshot));
        }
        if (snapshot.number("corrupt_wal_segments") > 0) {
            warning(
                    found,
                    "corrupt_wal",
                    "A WAL segment is corrupt, so replicas and the archive cannot use it.",
                    "Check the disk and take a base backup. The server persists its data so that a start does not need"
                            + " the segment, and retention eventually deletes it.");
        }
    }

    private static void asReplica(InfoValues snapshot, List<Problem> found) {
        if (snapshot.isBad("master_link_status")) {
            String primary = snapshot.text("master_host") + ":" + snapshot.text("master_port");
            if (snapshot.number("link_waits_for_disk_bytes") > 0) {
                critical(
                        found,
                        "replica_disk_too_small",
                        "The primary's data does not fit on this replica's disk.",
                        "Free " + snapshot.number("link_waits_for_disk_bytes") / MIB
                                + " MB more than min-free-disk-bytes.");
            } else if (snapshot.number("master_sync_in_progress") == 1) {
                warning(
                        found,
                        "replica_synchronizes",
                        "This replica is performing a full resync from " + primary + ".",
                        "Wait. It keeps its previous data until the resync completes.");
            } else if (!snapshot.text("link_snapshot_rejected").isEmpty()) {
                critical(
                        found,
                        "link_down",
                        "This replica cannot load the snapshot of its primary " + primary + ": "
                                + snapshot.text("link_snapshot_rejected") + ".",
                        "Remove the cause. The replica retries within ten minutes, or at once when you repeat REPLICAOF.");
            } else {
                critical(
                        found,
                        "link_down",
                        "This replica has no link to its primary " + primary + ", so its data may be stale.",
                        "Check that the primary is running and reachable, and see the server log.");
            }
            if (snapshot.has("link_full_remedy")) {
                critical(
                        found,
                        "full_resync_fails",
                        "The last " + snapshot.number("link_full_failures") + " full resyncs from " + primary
                                + " have failed, probably because its writes exceeded its client-output-buffer-limit.",
                        snapshot.text("link_full_remedy"));
            }
            if (snapshot.has("link_refused_reason")) {
                critical(
                        found,
                        "primary_refused",
                        "This replica refuses its primary " + primary + ".",
                        "The reason is that " + snapshot.text("link_refused_reason") + ".");
            }
        }
        if (snapshot.number("link_catching_up") == 1 && snapshot.number("master_sync_in_progress") == 0) {
            catchingUp(snapshot, found);
        }
        long old = snapshot.number("apply_lag_millis") / 1000;
        if (old >= STALE_SECONDS && snapshot.text("apply_stopped_reason").isEmpty()) {
            warning(
                    found,
                    "replica_old",
                    "This replica is " + old + " seconds behind in applying the replication stream.",
                    "This is normal after a burst of writes. If it persists, this machine is slower than the primary's.");
        }
        if (!snapshot.text("apply_stopped_reason").isEmpty()) {
            critical(
                    found,
                    "apply_stopped",
                    "Replication has stopped at a command that this replica cannot execute.",
                    "Upgrade this replica, or repeat REPLICAOF to force a full resync.");
        }
        if (!snapshot.text("diverged_command").isEmpty()) {
            critical(
                    found,
                    "diverged",
                    "This node has diverged from its primary because a replicated command failed.",
                    "Run REPLICAOF host port to force a full resync.");
        }
    }

    private static void catchingUp(InfoValues snapshot, List<Problem> found) {
        if (snapshot.isBad("master_link_status")) {
            warning(
                    found,
                    "replica_catching_up",
                    "This replica was far behind its primary when it lost the link.",
                    "Bring back the primary. If it is gone for good, prefer another replica. REPLICAOF NO ONE, or CLUSTER"
                            + " FAILOVER FORCE in a cluster, promotes this one without the missing writes.");
            return;
        }
        long seconds = snapshot.number("link_catch_up_seconds_left");
        warning(
                found,
                "replica_catching_up",
                "This replica is far behind its primary, and has " + snapshot.number("link_catch_up_bytes") / MIB
                        + " MB left to catch up"
                        + (seconds < 0 ? "." : ", which takes about " + Units.span(seconds) + "."),
                "Wait, and stop no other node of the " + shardOrGroup(snapshot)
                        + ". If the amount does not shrink, the network or this machine is"
                        + " too slow for the write rate.");
    }

    private static void asPrimary(InfoValues snapshot, List<Problem> found) {
        if (snapshot.has("refusing_replicas")) {
            critical(
                    found,
                    "replica_refuses",
                    "The replicas " + snapshot.text("refusing_replicas")
                            + " refuse this node, because following it would replace their data.",
                    "If this node has started on an empty or a wrong directory, start it on the right one, or promote such a replica. Otherwise run cairn status on these replicas, which names the remedy.");
        }
        snapshot.groups("slave").values().forEach(replica -> {
            long lag = replica.number("lag_millis") / 1000;
            if (lag >= LAG_SECONDS) {
                warning(
                        found,
                        "replica_lags",
                        "The replica " + replica.text("ip") + ":" + replica.text("port") + " is " + lag
                                + " seconds behind.",
                        "Check its disk and network. This node retains WAL for it, and disconnects it at repl-log-bytes-max.");
            }
        });
    }

    private static void replacedData(InfoValues snapshot, List<Problem> found) {
        if (snapshot.number("cut_off_files_to_review") > 0) {
            warning(
                    found,
                    "writes_cut_off",
                    "This node has discarded writes that clients may have seen acknowledged, because its primary lacks them.",
                    "Read the files in cut-off/ of its data directory, and repeat the writes that you need on the primary. Then move or delete the files.");
        }
        if (snapshot.number("replaced_copies_to_review") > 0) {
            warning(
                    found,
                    "data_replaced",
                    "This node has discarded data that no other node may have.",
                    "The former data is in replaced/ of its data directory, until replaced-data-retention-seconds have passed. Move it elsewhere and start a server on it, or delete it.");
        }
    }

    private static void replicaCheck(InfoValues snapshot, List<Problem> found) {
        if (snapshot.number("replica_check_different_replicas") > 0) {
            critical(
                    found,
                    "replica_differs",
                    "The last replica check found that a replica differs from its primary (different keys: "
                            + snapshot.number("replica_check_different_keys") + ").",
                    "Run cairn check-replicas to list the keys. Rewrite them on the primary or resynchronize the replica,"
                            + " then run it again.");
        }
        if (snapshot.number("wal_hints_contradicted") == 1) {
            warning(
                    found,
                    "hints_contradicted",
                    "This node has found that its data differs from what the replay hints state, and ignores them.",
                    "Compare the nodes with cairn check-replicas. A full resync of this node as a replica corrects it.");
        }
    }

    private static void quorum(InfoValues snapshot, List<Problem> found) {
        String state = snapshot.text("quorum_state");
        if (state.equals("no_replicas")) {
            critical(
                    found,
                    "too_few_replicas",
                    "Writes are rejected because too few replicas can acknowledge them ("
                            + snapshot.number("counting_replicas") + " available, " + snapshot.number("quorum_acks")
                            + " required).",
                    "Reconnect the replicas, or lower min-replicas-to-ack. INFO replication shows why a connected replica does not count. If members are gone for good, run QUORUM FORCE.");
        } else if (state.equals("disputed")) {
            critical(
                    found,
                    "group_disputed",
                    "This primary serves nothing, because it has taken the place of the primary of the replicas "
                            + snapshot.text("quorum_waits_for") + ", and both may have writes that the other lacks.",
                    "To keep the former data, stop the new replicas and run QUORUM LEAVE here. To keep the new data, run QUORUM LEAVE on the former replicas, or QUORUM FORCE here.");
        } else if (!state.isEmpty() && !state.equals("ok")) {
            critical(
                    found,
                    "quorum_pending",
                    "Writes are rejected until this primary has confirmed with its replicas that it has all acknowledged writes.",
                    "This is normal for a moment after a restart or a promotion. If it persists, start the nodes in the INFO field quorum_waits_for. If they are gone for good, run QUORUM FORCE.");
        } else if (snapshot.has("failover_obstacle")) {
            failover(snapshot, found);
        }
        if (snapshot.has("unfollowable_replica_reason")) {
            warning(
                    found,
                    "replica_unfollowable",
                    "This node could not follow another node after a failover or a restart ("
                            + snapshot.text("unfollowable_replica_reason") + ").",
                    "Give all nodes the same passwords, masteruser and masterauth, and open their client ports to each other.");
        }
        if (snapshot.number("apply_throttled") == 1) {
            warning(
                    found,
                    "writes_throttled",
                    "Writes are throttled because no replica applies them fast enough.",
                    "Check the disks and CPUs of the replicas. A higher min-replicas-max-apply-lag absorbs longer bursts, but makes a failover slower.");
        }
        if (snapshot.number("quorum_holds_reads") == 1) {
            critical(
                    found,
                    "reads_held",
                    "All reads wait until replicas have confirmed this primary's data.",
                    "Connect the replicas, or lower min-replicas-to-ack.");
        }
    }

    private static void failover(InfoValues snapshot, List<Problem> found) {
        String obstacle = snapshot.text("failover_obstacle");
        String consequence;
        String remedy;
        if (obstacle.equals("members_absent")) {
            consequence = "writes would not resume without the members " + snapshot.text("quorum_failover_lacks");
            remedy =
                    "Start or repair them, or attach a new replica in their place. INFO replication shows why a connected replica does not count.";
        } else if (obstacle.equals("too_few_voters") && snapshot.has("group_enabled")) {
            consequence = "the group would have no majority to elect a successor";
            remedy = "Start the members that are down, or add nodes with cairn group create until there are three.";
        } else if (obstacle.equals("too_few_voters")) {
            consequence = "the cluster would have no majority to elect a successor";
            remedy =
                    "Start the primaries that are down. With fewer than three shards, the members of a shard vote only if no known node is Redis, Valkey or an earlier release.";
        } else if (snapshot.number("quorum_acks") > 0) {
            consequence = "writes would not resume, because that takes " + (snapshot.number("quorum_acks") + 1)
                    + " replicas that count, and it has " + snapshot.number("counting_replicas");
            remedy = "Add a replica. INFO replication shows why a connected replica does not count.";
        } else {
            consequence = "no replica could succeed it";
            remedy = "Start or add a replica that may be promoted, and wait for its resync.";
        }
        warning(found, "failover_impossible", "If this primary failed now, " + consequence + ".", remedy);
    }

    private static String shardOrGroup(InfoValues snapshot) {
        return snapshot.has("group_enabled") ? "group" : "shard";
    }

    private static void joining(InfoValues snapshot, List<Problem> found) {
        if (snapshot.number("cluster_joining") == 1) {
            warning(
                    found,
                    "joining",
                    "This node is not part of a shard yet: it has no slots, no primary and no replica that counts.",
                    "Run cairn join or CLUSTER REPLICATE. If it is the primary of a new shard, attach its replicas.");
        }
        if (snapshot.has("not_counting_reason")) {
            warning(
                    found,
                    "replica_not_counting",
                    "This replica does not count for min-replicas-to-ack (" + snapshot.text("not_counting_reason")
                            + ").",
                    "Stop no other node of the " + shardOrGroup(snapshot)
                            + " until it has caught up. If this persists, see its other problems and its line in the primary's INFO replication.");
        }
    }

    private static void group(InfoValues snapshot, List<Problem> found) {
        String state = snapshot.text("group_state");
        if (state.equals("joining")) {
            warning(
                    found,
                    "joining",
                    "This node is not part of a standalone group yet.",
                    "Run cairn group create with the addresses of all nodes.");
        } else if (!state.isEmpty() && !state.equals("ok")) {
            critical(
                    found,
                    "group_down",
                    state.equals("no_majority")
                            ? "This node cannot reach a majority of its group."
                            : "The group has no primary.",
                    "This is normal for a moment during a failover. If it persists, run cairn status to find the nodes that are down, and check the cluster bus port.");
        } else if (snapshot.text("group_primary_port").equals("closed")) {
            critical(
                    found,
                    "primary_port_closed",
                    "The primary port of this node refuses connections, although the group has a primary.",
                    "If the replication link is down, restore it, which opens the port. Otherwise check that no other program uses the port. See the server log.");
        }
        identity(snapshot, found);
        if (snapshot.has("group_users_differ")) {
            warning(
                    found,
                    "users_differ",
                    "The ACL users of this node differ from those of " + snapshot.text("group_users_differ")
                            + ", so a failover can change who may log in.",
                    "Compare ACL LIST, and define the same users on all nodes. With group-share-settings, repeat the change on the primary; the replication user is never shared.");
        }
        settings(snapshot, found);
    }

    private static void identity(InfoValues snapshot, List<Problem> found) {
        if (snapshot.has("link_removed_from_group")) {
            critical(
                    found,
                    "removed_from_group",
                    "The group has removed this node, so it receives and serves no data.",
                    "Stop it and disable its service. To add it again, start it with an empty directory and run cairn group create.");
        }
        if (snapshot.has("group_duplicate_ids")) {
            warning(
                    found,
                    "duplicate_node_id",
                    "Two running nodes have the ID " + snapshot.text("group_duplicate_ids")
                            + ", so one can take the place of the other.",
                    "One was started from a copy of the other's directory. Stop the one that has no replication links, and start it with an empty directory.");
        }
    }

    private static void settings(InfoValues snapshot, List<Problem> found) {
        if (snapshot.has("group_settings_differ")) {
            warning(
                    found,
                    "settings_differ",
                    "After a CONFIG SET, the directives of this node differ from those of "
                            + snapshot.text("group_settings_differ") + ", so a failover can change them.",
                    "Compare CONFIG GET *, and set the same values on all nodes. With group-share-settings, a shareable directive needs to be set only on the primary.");
        }
        if (snapshot.has("group_settings_local")) {
            String reason = snapshot.text("group_settings_local");
            warning(
                    found,
                    "settings_not_shared",
                    "A change of directives or users is only on this node (" + reason + "), so a failover can undo it.",
                    switch (reason) {
                        case "cannot_store" ->
                            "Make the data directory writable; the server log has the error. The node retries by itself.";
                        case "too_large" ->
                            "Delete users until the shared settings fit into 2 MB, and run ACL SAVE if there is an aclfile.";
                        default ->
                            "Bring the other members back, which then receive the change. Repeat it if another node becomes the primary first.";
                    });
        } else if (snapshot.has("group_not_sharing")) {
            warning(
                    found,
                    "settings_not_shared",
                    "Changes of directives and users do not reach " + snapshot.text("group_not_sharing")
                            + ", so a failover can undo them.",
                    "Upgrade those nodes if necessary, and restart them with group-share-settings yes.");
        }
        if (snapshot.has("group_settings_conflict")) {
            warning(
                    found,
                    "settings_conflict",
                    "An edit of " + snapshot.text("group_settings_conflict")
                            + " in this node's files is not in effect, because it would undo a shared change.",
                    "If you need the edit, make it with ACL SETUSER, ACL DELUSER or CONFIG SET on the primary. Then run ACL SAVE or CONFIG REWRITE on this node, or correct its files and run GROUP SOURCES.");
        }
        if (snapshot.has("group_settings_rejected")) {
            warning(
                    found,
                    "settings_rejected",
                    "This node could not apply the shared value of " + snapshot.text("group_settings_rejected") + ".",
                    "See the server log for the cause. Fix it, or set another value on the primary.");
        }
    }

    private static void resources(InfoValues snapshot, List<Problem> found) {
        long silent = snapshot.number("eventloop_silent_millis") / 1000;
        if (silent >= STALE_SECONDS) {
            critical(
                    found,
                    "stands_still",
                    "An event loop has been unresponsive for " + silent + " seconds.",
                    "Check for a stalled disk and for CPU saturation.");
        }
        long stalled = snapshot.number("storage_fault_millis") / 1000;
        if (stalled >= STALE_SECONDS && snapshot.text("writes_refused_reason").isEmpty()) {
            critical(
                    found,
                    "storage_stalled",
                    "A read, a write or a sync has made no progress for " + stalled + " seconds.",
                    "Check the volume. This node cannot take part in an election until it works again.");
        }
        long latency = snapshot.number("storage_latency_millis");
        if (latency >= SLOW_VOLUME_MILLIS) {
            warning(
                    found,
                    "volume_slow",
                    "The volume is very slow: each read, write or sync takes " + latency + " ms or more.",
                    "Check whether it is throttled or failing. A primary keeps its role while it advances, so fail over by hand if a replica is faster.");
        }
        long free = snapshot.number("disk_free_bytes");
        long minFree = snapshot.number("disk_least_bytes");
        if (minFree > 0 && free >= minFree && free < 2 * minFree) {
            warning(
                    found,
                    "disk_low",
                    "The disk has " + free / MIB + " MB free. Writes are rejected below " + minFree / MIB + " MB.",
                    "Free disk space, or lower wal-retention-bytes.");
        }
        // The lower limit of a relay is applied to a primary too, whose clients may all be relayed after a failover.
        long clients =
                snapshot.number(snapshot.has("group_counted_clients") ? "group_counted_clients" : "connected_clients");
        long maxClients = snapshot.number(snapshot.has("group_max_clients") ? "group_max_clients" : "maxclients");
        if (clients > CLIENTS_WARNING_RATIO * maxClients) {
            warning(
                    found,
                    "clients_many",
                    snapshot.has("group_max_clients")
                            ? "The number of clients (" + clients + ", including relayed ones) is close to "
                                    + maxClients + ", the part of maxclients that a relay may use."
                            : "The number of clients is close to maxclients.",
                    "Check CLIENT LIST for leaked connections, or raise maxclients and the open file limit.");
        }
        if (snapshot.number("clients_waiting_for_heap") > 0) {
            warning(
                    found,
                    "heap_short",
                    "Clients with large values are waiting for heap memory.",
                    "If this persists, raise memory-budget.");
        }
        if (snapshot.number("rows_write_stopped") == 1) {
            warning(
                    found,
                    "disk_slow",
                    "Writes are stalled because flushes and compactions are falling behind.",
                    "Reduce the write rate, or use a faster disk.");
        }
    }

    private static void storeSize(InfoValues snapshot, List<Problem> found) {
        long files = snapshot.number("rows_estimated_files");
        if (files > snapshot.number("rows_max_open_files")) {
            warning(
                    found,
                    "too_many_files",
                    "The row store has about " + files + " files, but can keep only "
                            + snapshot.number("rows_max_open_files")
                            + " open. Reopening one reads all its filters and indexes.",
                    "Raise the open file limit to at least " + Math.max(1 << 16, 4 * files)
                            + ", and restart the server.");
        }
        long filters = snapshot.number("rows_filter_and_index_bytes");
        long capacity = snapshot.number("rows_block_cache_capacity_bytes");
        if (filters <= capacity) {
            return;
        }
        long needed = TableSizes.cacheBytesFor(filters);
        long missing = needed - snapshot.number("rows_block_cache_max_bytes");
        warning(
                found,
                "filters_exceed_cache",
                "Filters and indexes (" + filters / MIB + " MB) do not fit into the block cache (" + capacity / MIB
                        + " MB), so a lookup needs up to three disk reads instead of one.",
                missing <= 0
                        ? "Restart the server, which enlarges the block cache."
                        : "Add about " + (missing * 5 / 2 / MIB + 1)
                                + " MB of memory, or set rocksdb-block-cache-bytes to " + (needed / MIB + 1)
                                + "mb if the budget has room for it, and restart the server.");
    }

    /** A short-lived certificate is reported only in the last fifth of its lifetime, when its renewal is overdue. */
    private static void certificate(String use, InfoValues certificate, List<Problem> found) {
        long left = certificate.number("expires_in");
        boolean isCa = use.equals("ca");
        String name = "The " + (isCa ? "CA" : use) + " certificate " + certificate.text("subject");
        String remedy = (isCa ? "Renew it, or remove it if it is no longer needed." : "Renew it.")
                + " CONFIG SET tls-cert-file with the same file name reloads all TLS files.";
        if (left < 0) {
            // An expired CA may be a leftover that no peer uses.
            found.add(new Problem(
                    isCa ? Severity.WARNING : Severity.CRITICAL,
                    "certificate_expired",
                    name + " has expired.",
                    remedy));
        } else if (left < Math.min(RENEWAL_SECONDS, certificate.number("lifetime") / 5)) {
            warning(found, "certificate_expiring", name + " expires in " + Units.span(left) + ".", remedy);
        }
    }

    /** Each problem names only the first index that has it, because its code must be unique. */
    private static void indexes(InfoValues snapshot, List<Problem> found) {
        Set<String> reported = new HashSet<>();
        snapshot.groups("search_index").forEach((number, index) -> {
            String name = "The search index " + index.text("name");
            String reason = snapshot.text("search_index" + number + "_problem");
            if (index.text("state").equals("unsupported")) {
                if (reported.add("unsupported")) {
                    warning(
                            found,
                            "index_unsupported",
                            name + " is kept, but cannot be searched: " + reason + ".",
                            "Before clients search this node, create the index without that feature. INFO search lists all indexes.");
                }
            } else if (!reason.isEmpty()) {
                if (reported.add("failed")) {
                    critical(
                            found,
                            "index_failed",
                            name
                                    + (index.number("predecessor") == 1
                                            ? " cannot replace its previous files: "
                                            : " cannot be searched: ")
                                    + reason + ".",
                            "Fix the cause, such as a full disk. The index recovers automatically, and the keys are not affected.");
                }
            } else if (index.number("loading") == 1 && snapshot.text("role").equals("slave")) {
                if (reported.add("loading")) {
                    warning(
                            found,
                            "index_loading",
                            name + " is not ready yet after the start or resync of this replica ("
                                    + index.number("percent") + " % done).",
                            "Wait, and stop no other node of the " + shardOrGroup(snapshot) + ".");
                }
            } else if (index.number("unready_seconds") >= STALE_SECONDS && reported.add("building")) {
                warning(
                        found,
                        "index_building",
                        name + " is not ready yet (" + index.number("percent") + " % done).",
                        index.number("predecessor") == 1
                                ? "Wait. Its previous files answer meanwhile, except for the fields that FT.ALTER has added."
                                : "Wait. Its searches wait for at most search-timeout, and then get an INDEXING error.");
            }
            if (index.number("backlog_seconds") >= LAG_SECONDS && reported.add("backlog")) {
                warning(
                        found,
                        "index_backlog",
                        name + " has not kept up with the writes for " + Units.span(index.number("backlog_seconds"))
                                + ".",
                        "This is normal during an import. Otherwise write less, index fewer fields or use a faster CPU. On a primary the writes to its keys wait, and on a replica its searches do.");
            }
            if (index.number("unaffordable_keys") > 0 && reported.add("incomplete")) {
                critical(
                        found,
                        "index_incomplete",
                        name + " has keys with values that exceed a limit, so the queries that depend on them fail: "
                                + index.number("unaffordable_keys") + ".",
                        "FT.INFO names one key and the limit. Shorten its indexed values, or restart the node with a Java heap of more than 50 times their size if that is at most 16 MiB.");
            }
        });
    }

    private static void backups(InfoValues snapshot, List<Problem> found) {
        boolean isRefused = snapshot.number("archive_refused") == 1;
        String claim =
                "The archive belongs to another server, or was emptied; the server log says which. Give this server"
                        + " its own archive-dir, or run cairn backup claim if it should take this archive over.";
        if (snapshot.isBad("archive_last_status")) {
            warning(
                    found,
                    "log_not_archived",
                    "WAL archiving is failing.",
                    isRefused
                            ? claim
                            : "Fix the cause shown in the server log. Archiving is retried, but a lag above archive-log-bytes-max leaves a gap.");
        }
        if (snapshot.isBad("backup_last_status")) {
            warning(
                    found,
                    "base_failed",
                    "The last base backup failed.",
                    isRefused
                            ? claim
                            : "Fix the cause shown in the server log. A scheduled backup is retried; otherwise run cairn backup take.");
        }
    }
}
