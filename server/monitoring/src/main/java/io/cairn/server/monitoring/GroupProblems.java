package io.cairn.server.monitoring;

import io.cairn.server.info.InfoValues;

/**
 * Detects the problems of a quorum, a shard or a standalone group.
 *
 * <p>{@code settings_differ} is reported after a CONFIG SET if another node has other values of the shareable
 * directives, {@code maxmemory}, {@code min-replicas-to-ack} or {@code acl-pubsub-default}. {@code settings_not_shared}
 * is reported if {@code group_settings_local} is {@code no_quorum}, {@code cannot_store} or {@code too_large}.
 *
 * <p>A cluster node is {@code joining} while it has {@code min-replicas-to-ack}, but no slots, no primary and no
 * replica that counts.
 *
 * <p>{@code bus_peer_refused} lasts for 30 seconds after a refusal. Other problems follow the INFO fields
 * {@code group_primary_port:closed}, {@code group_users_differ}, {@code group_settings_differ},
 * {@code group_settings_rescued}, {@code group_settings_rejected}, {@code group_duplicate_ids},
 * {@code group_users_suspended}, {@code group_user_spared}, {@code group_passwords_sealed}, {@code group_removed},
 * {@code link_removed_from_group}, {@code unfollowable_replica_ids}, {@code unfollowable_replica_reason} and
 * {@code not_counting_reason}.
 */
final class GroupProblems {

    private GroupProblems() {}

    static void detect(InfoValues snapshot, Problems found) {
        quorum(snapshot, found);
        joining(snapshot, found);
        bus(snapshot, found);
        group(snapshot, found);
    }

    private static void quorum(InfoValues snapshot, Problems found) {
        String state = snapshot.text("quorum_state");
        if (state.equals("no_replicas")) {
            found.critical(
                    "too_few_replicas",
                    "Writes are rejected because too few replicas can acknowledge them ("
                            + snapshot.number("counting_replicas") + " available, " + snapshot.number("quorum_acks")
                            + " required).",
                    "Reconnect the replicas, or lower min-replicas-to-ack. INFO replication shows why a connected replica does not count. If members are gone for good, run QUORUM FORCE.");
        } else if (state.equals("disputed")) {
            found.critical(
                    "group_disputed",
                    "This primary serves nothing, because it has taken the place of the primary of the replicas "
                            + snapshot.text("quorum_waits_for") + ", and both may have writes that the other lacks.",
                    "To keep the former data, stop the new replicas and run QUORUM LEAVE here. To keep the new data, run QUORUM LEAVE on the former replicas, or QUORUM FORCE here.");
        } else if (!state.isEmpty() && !state.equals("ok")) {
            found.critical(
                    "quorum_pending",
                    "Writes are rejected until this primary has confirmed with its replicas that it has all acknowledged writes.",
                    "This is normal for a moment after a restart or a promotion. If it persists, start the nodes in the INFO field quorum_waits_for. If they are gone for good, run QUORUM FORCE.");
        } else if (snapshot.has("failover_obstacle")) {
            failover(snapshot, found);
        }
        if (snapshot.has("unfollowable_replica_reason")) {
            found.warning(
                    "replica_unfollowable",
                    "This node could not follow another node after a failover or a restart ("
                            + snapshot.text("unfollowable_replica_reason") + ").",
                    "Give all nodes the same passwords, masteruser and masterauth, and open their client ports to each other.");
        }
        if (snapshot.number("apply_throttled") == 1) {
            found.warning(
                    "writes_throttled",
                    "Writes are throttled because no replica applies them fast enough.",
                    "Check the disks and CPUs of the replicas. A higher min-replicas-max-apply-lag absorbs longer bursts, but makes a failover slower.");
        }
        if (snapshot.number("quorum_holds_reads") == 1) {
            found.critical(
                    "reads_held",
                    "All reads wait until replicas have confirmed this primary's data.",
                    "Connect the replicas, or lower min-replicas-to-ack.");
        }
    }

    private static void joining(InfoValues snapshot, Problems found) {
        if (snapshot.number("cluster_joining") == 1) {
            found.warning(
                    "joining",
                    "This node is not part of a shard yet: it has no slots, no primary and no replica that counts.",
                    "Run cairn join or CLUSTER REPLICATE. If it is the primary of a new shard, attach its replicas.");
        }
        if (snapshot.has("not_counting_reason")) {
            found.warning(
                    "replica_not_counting",
                    "This replica does not count for min-replicas-to-ack (" + snapshot.text("not_counting_reason")
                            + ").",
                    "Stop no other node of the " + shardOrGroup(snapshot)
                            + " until it has caught up. If this persists, see its other problems and its line in the primary's INFO replication.");
        }
    }

    private static void bus(InfoValues snapshot, Problems found) {
        if (!snapshot.has("bus_refused_peers")) {
            return;
        }
        String peers = snapshot.text("bus_refused_peers");
        StringBuilder remedy = new StringBuilder();
        if (peers.contains("no_login") || peers.contains("wrong_password")) {
            remedy.append("Give all nodes the same replication user and masterauth. ");
        }
        if (peers.contains("no_login")) {
            remedy.append(
                    "Redis and Valkey need tls-cluster with tls-expected-peer-name, or cluster-bus-port-protected-mode no. ");
        }
        if (peers.contains("protected_mode")) {
            remedy.append("Set a password on all nodes, or protected-mode no. ");
        }
        if (peers.contains("unrelated")) {
            remedy.append("A node of another group or cluster can join only with an empty directory. ");
        }
        found.warning(
                "bus_peer_refused",
                "Cluster bus connections between this node and these peers are refused: " + peers + ".",
                remedy + "If a peer is not meant to be a member, find out why it connects.");
    }

    private static void group(InfoValues snapshot, Problems found) {
        String state = snapshot.text("group_state");
        if (state.equals("joining")) {
            found.warning(
                    "joining",
                    "This node is not part of a standalone group yet.",
                    "Run cairn group create with the addresses of all nodes.");
        } else if (!state.isEmpty() && !state.equals("ok")) {
            found.critical(
                    "group_down",
                    state.equals("no_majority")
                            ? "This node cannot reach a majority of its group."
                            : "The group has no primary.",
                    "This is normal for a moment during a failover. If it persists, run cairn status to find the nodes that are down, and check the cluster bus port.");
        } else if (snapshot.text("group_primary_port").equals("closed")) {
            found.critical(
                    "primary_port_closed",
                    "The primary port of this node refuses connections, although the group has a primary.",
                    "If the replication link is down, restore it, which opens the port. Otherwise check that no other program uses the port. See the server log.");
        }
        identity(snapshot, found);
        if (snapshot.has("group_users_differ")) {
            found.warning(
                    "users_differ",
                    "The ACL users of this node differ from those of " + snapshot.text("group_users_differ")
                            + ", so a failover can change who may log in.",
                    "Compare ACL LIST, and define the same users on all nodes. With shared settings, repeat the change on the primary; the replication user is never shared.");
        }
        settings(snapshot, found);
    }

    private static void failover(InfoValues snapshot, Problems found) {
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
                    "Start the primaries that are down. With fewer than three shards, the members of a shard vote only if no known node is Redis or Valkey.";
        } else if (snapshot.number("quorum_acks") > 0) {
            consequence = "writes would not resume, because that takes " + (snapshot.number("quorum_acks") + 1)
                    + " replicas that count, and it has " + snapshot.number("counting_replicas");
            remedy = "Add a replica. INFO replication shows why a connected replica does not count.";
        } else {
            consequence = "no replica could succeed it";
            remedy = "Start or add a replica that may be promoted, and wait for its resync.";
        }
        found.warning("failover_impossible", "If this primary failed now, " + consequence + ".", remedy);
    }

    static String shardOrGroup(InfoValues snapshot) {
        return snapshot.has("group_enabled") ? "group" : "shard";
    }

    private static void identity(InfoValues snapshot, Problems found) {
        if (snapshot.has("link_removed_from_group") || snapshot.has("group_removed")) {
            found.critical(
                    "removed_from_group",
                    "The group has removed this node, so it receives and serves no data.",
                    "Stop it and disable its service. To add it again, start it with an empty directory and run cairn group create.");
        }
        if (snapshot.has("group_duplicate_ids")) {
            found.warning(
                    "duplicate_node_id",
                    "Two running nodes have the ID " + snapshot.text("group_duplicate_ids")
                            + ", so one can take the place of the other.",
                    "One was started from a copy of the other's directory. Stop the one that has no replication links, and start it with an empty directory.");
        }
    }

    private static void settings(InfoValues snapshot, Problems found) {
        if (snapshot.has("group_settings_differ")) {
            found.warning(
                    "settings_differ",
                    "After a CONFIG SET, the directives of this node differ from those of "
                            + snapshot.text("group_settings_differ") + ", so a failover can change them.",
                    "Compare CONFIG GET *, and set the same values on all nodes. With shared settings, set a shareable directive on the primary.");
        }
        if (snapshot.has("group_settings_local")) {
            String reason = snapshot.text("group_settings_local");
            found.warning(
                    "settings_not_shared",
                    "A change of directives or users is only on this node (" + reason + "), so a failover can undo it.",
                    switch (reason) {
                        case "cannot_store" ->
                            "Make the data directory writable; the server log has the error. The node retries by itself.";
                        case "too_large" ->
                            "Delete users until the shared settings are within their limits, or upgrade all members.";
                        default ->
                            "Bring the other members back, which then receive the change. Repeat it if another node becomes the primary first.";
                    });
        }
        logins(snapshot, found);
        if (snapshot.has("group_settings_rescued")) {
            found.warning(
                    "settings_rescued",
                    "Because of group-rescue, this node takes " + snapshot.text("group_settings_rescued")
                            + " from its own files instead of the group.",
                    "Make it the primary, and set or delete each of them there. Or restart it without that option.");
        }
        if (snapshot.has("group_settings_rejected")) {
            found.warning(
                    "settings_rejected",
                    "This node could not apply the shared value of " + snapshot.text("group_settings_rejected") + ".",
                    "See the server log for the cause. Fix it, or set another value on the primary.");
        }
    }

    private static void logins(InfoValues snapshot, Problems found) {
        String suspended = snapshot.text("group_users_suspended");
        String spared = snapshot.text("group_user_spared");
        if (snapshot.has("group_users_suspended") || snapshot.has("group_user_spared")) {
            found.warning(
                    "users_suspended",
                    "This node's files have revoked logins that the shared users still have."
                            + (suspended.isEmpty() ? "" : " This node refuses those of " + suspended + ".")
                            + (spared.isEmpty() ? "" : " It still admits " + spared + ", its last administrator."),
                    "On the primary, apply the edit with ACL LOAD or GROUP RESET-SETTINGS USER NAME, or keep the user with ACL SETUSER NAME on.");
        }
        if (snapshot.has("group_passwords_sealed")) {
            found.warning(
                    "passwords_sealed",
                    "The restored users have no passwords, because this server lacks the replication password of their group.",
                    "Restart it with that password as masterauth. Or set new passwords, delete group-settings.sealed in its directory, and restart it.");
        }
    }
}
