package io.cairn.server.monitoring;

import io.cairn.platform.text.Units;
import io.cairn.server.info.InfoValues;

/**
 * Detects the problems of a replica, of a primary's replicas, and of the data that replication has discarded.
 *
 * <p>{@code replica_old} begins at an apply lag of ten seconds, and {@code replica_lags} when a replica of this primary
 * lags by a minute. {@code replica_refuses} follows the INFO field {@code refusing_replicas}, and
 * {@code hints_contradicted} follows {@code wal_hints_contradicted}.
 */
final class ReplicationProblems {
    private static final int LAG_SECONDS = 60;
    private static final long MIB = 1 << 20;
    private static final int STALE_SECONDS = 10;

    private ReplicationProblems() {}

    static void detect(InfoValues snapshot, Problems found) {
        asReplica(snapshot, found);
        asPrimary(snapshot, found);
        replacedData(snapshot, found);
        replicaCheck(snapshot, found);
    }

    private static void asReplica(InfoValues snapshot, Problems found) {
        if (snapshot.isBad("master_link_status")) {
            String primary = snapshot.text("master_host") + ":" + snapshot.text("master_port");
            if (snapshot.number("link_waits_for_disk_bytes") > 0) {
                found.critical(
                        "replica_disk_too_small",
                        "The primary's data does not fit on this replica's disk.",
                        "Free " + snapshot.number("link_waits_for_disk_bytes") / MIB
                                + " MB more than min-free-disk-bytes.");
            } else if (snapshot.number("master_sync_in_progress") == 1) {
                found.warning(
                        "replica_synchronizes",
                        "This replica is performing a full resync from " + primary + ".",
                        "Wait. It keeps its previous data until the resync completes.");
            } else if (!snapshot.text("link_snapshot_rejected").isEmpty()) {
                found.critical(
                        "link_down",
                        "This replica cannot load the snapshot of its primary " + primary + ": "
                                + snapshot.text("link_snapshot_rejected") + ".",
                        "Remove the cause. The replica retries within ten minutes, or at once when you repeat REPLICAOF.");
            } else {
                found.critical(
                        "link_down",
                        "This replica has no link to its primary " + primary + ", so its data may be stale.",
                        "Check that the primary is running and reachable, and see the server log.");
            }
            if (snapshot.has("link_full_remedy")) {
                found.critical(
                        "full_resync_fails",
                        "The last " + snapshot.number("link_full_failures") + " full resyncs from " + primary
                                + " have failed, probably because its writes exceeded its client-output-buffer-limit.",
                        snapshot.text("link_full_remedy"));
            }
            if (snapshot.has("link_refused_reason")) {
                found.critical(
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
            found.warning(
                    "replica_old",
                    "This replica is " + old + " seconds behind in applying the replication stream.",
                    "This is normal after a burst of writes. If it persists, this machine is slower than the primary's.");
        }
        if (!snapshot.text("apply_stopped_reason").isEmpty()) {
            found.critical(
                    "apply_stopped",
                    "Replication has stopped at a command that this replica cannot execute.",
                    "Upgrade this replica, or repeat REPLICAOF to force a full resync.");
        }
        if (!snapshot.text("diverged_command").isEmpty()) {
            found.critical(
                    "diverged",
                    "This node has diverged from its primary, because a replicated command failed or may have had another effect.",
                    "Run REPLICAOF host port to force a full resync. After a failed command, the replica refuses reads and requests one by itself, at most once an hour.");
        }
    }

    private static void asPrimary(InfoValues snapshot, Problems found) {
        if (snapshot.has("refusing_replicas")) {
            found.critical(
                    "replica_refuses",
                    "The replicas " + snapshot.text("refusing_replicas")
                            + " refuse this node, because following it would replace their data.",
                    "If this node has started on an empty or a wrong directory, start it on the right one, or promote such a replica. Otherwise run cairn status on these replicas, which names the remedy.");
        }
        snapshot.groups("slave").values().forEach(replica -> {
            if (replica.has("lacks_command")) {
                found.warning(
                        "replica_lacks_command",
                        "The replica " + replica.text("ip") + ":" + replica.text("port")
                                + " has skipped writes, because it lacks " + replica.text("lacks_command")
                                + ". WAIT does not count it.",
                        "Do not promote it. Remove or upgrade it, or stop such writes and restart it without its data.");
            }
            long lag = replica.number("lag_millis") / 1000;
            if (lag >= LAG_SECONDS) {
                found.warning(
                        "replica_lags",
                        "The replica " + replica.text("ip") + ":" + replica.text("port") + " is " + lag
                                + " seconds behind.",
                        "Check its disk and network. This node retains WAL for it, and disconnects it at repl-log-bytes-max.");
            }
        });
    }

    private static void replacedData(InfoValues snapshot, Problems found) {
        if (snapshot.number("cut_off_files_to_review") > 0) {
            found.warning(
                    "writes_cut_off",
                    "This node has discarded writes that clients may have seen acknowledged, because its primary lacks them.",
                    "Read the files in cut-off/ of its data directory, and repeat the writes that you need on the primary. Then move or delete the files.");
        }
        if (snapshot.number("replaced_copies_to_review") > 0) {
            found.warning(
                    "data_replaced",
                    "This node has discarded data that no other node may have.",
                    "The former data is in replaced/ of its data directory, and stays there unless the disk space is needed. Move it elsewhere and start a server on it, or delete it.");
        }
    }

    private static void replicaCheck(InfoValues snapshot, Problems found) {
        if (snapshot.number("replica_check_different_replicas") > 0) {
            found.critical(
                    "replica_differs",
                    "The last replica check found that a replica differs from its primary (different keys: "
                            + snapshot.number("replica_check_different_keys") + ").",
                    "Run cairn check-replicas to list the keys. Rewrite them on the primary or resynchronize the replica,"
                            + " then run it again.");
        }
        if (snapshot.number("wal_hints_contradicted") == 1) {
            found.warning(
                    "hints_contradicted",
                    "This node has found that its data differs from what the replay hints state, and ignores them.",
                    "Compare the nodes with cairn check-replicas. A full resync of this node as a replica corrects it.");
        }
    }

    private static void catchingUp(InfoValues snapshot, Problems found) {
        if (snapshot.isBad("master_link_status")) {
            found.warning(
                    "replica_catching_up",
                    "This replica was far behind its primary when it lost the link.",
                    "Bring back the primary. If it is gone for good, prefer another replica. REPLICAOF NO ONE, or CLUSTER"
                            + " FAILOVER FORCE in a cluster, promotes this one without the missing writes.");
            return;
        }
        long seconds = snapshot.number("link_catch_up_seconds_left");
        found.warning(
                "replica_catching_up",
                "This replica is far behind its primary, and has " + snapshot.number("link_catch_up_bytes") / MIB
                        + " MB left to catch up"
                        + (seconds < 0 ? "." : ", which takes about " + Units.span(seconds) + "."),
                "Wait, and stop no other node of the " + GroupProblems.shardOrGroup(snapshot)
                        + ". If the amount does not shrink, the network or this machine is"
                        + " too slow for the write rate.");
    }
}
