package io.cairn.server.status;

import io.cairn.server.status.GroupReport.RoleChange;
import io.cairn.server.tool.LossTolerance;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The status of a standalone group as a whole. The names of the components are the members of the JSON output.
 *
 * @param tolerance null if the primary has not answered
 * @param successors their addresses, in the order in which the primary would hand over
 * @param roleChanges the last ones that any node remembers, the latest one first
 * @param warnings advice about the configuration; it leaves the health alone, for which rolling restarts wait
 */
record GroupStatus(
        @Nullable Tolerance tolerance, List<String> successors, List<RoleChange> roleChanges, List<String> warnings) {
    private static final int MAX_CHANGES = 5;

    /**
     * How many members the group can lose.
     *
     * @param losses the number while all members are healthy
     * @param lossesNow the number of further losses
     */
    record Tolerance(long members, long healthyMembers, long requiredAcks, long losses, long lossesNow) {}

    /**
     * @param addresses those of all nodes, by their IDs
     * @param answers the report of each node that has answered, by its address
     */
    static GroupStatus of(
            @Nullable NodeStatus primary, Map<String, String> addresses, Map<String, GroupReport> answers) {
        List<RoleChange> changes = merge(answers.values());
        GroupReport report = primary == null ? null : primary.group();
        if (primary == null || report == null) {
            return new GroupStatus(null, List.of(), changes, List.of());
        }
        NodeStatus.Quorum quorum = primary.quorum();
        long acks = quorum == null ? 0 : quorum.requiredAcks();
        long members = quorum == null ? addresses.size() : report.members();
        // The primary counts a replica that hangs until min-replicas-max-lag has passed.
        long healthy = Math.min(
                Math.min(members, answers.size()),
                1 + (quorum == null ? primary.replicas().size() : quorum.countingReplicas()));
        LossTolerance tolerance = new LossTolerance(members, acks);
        boolean commits = quorum != null && quorum.state().equals("ok");
        long lossesNow = commits ? Math.max(0, tolerance.losses() - (members - healthy)) : 0;
        return new GroupStatus(
                new Tolerance(members, healthy, acks, tolerance.losses(), lossesNow),
                report.successorIds().stream()
                        .map(id -> addresses.getOrDefault(id, id))
                        .toList(),
                changes,
                warnings(tolerance, report, answers));
    }

    /** This status with further warnings. */
    GroupStatus plus(List<String> more) {
        return new GroupStatus(
                tolerance,
                successors,
                roleChanges,
                Stream.concat(warnings.stream(), more.stream()).toList());
    }

    private static List<String> warnings(
            LossTolerance tolerance, GroupReport primary, Map<String, GroupReport> answers) {
        List<String> warnings = new ArrayList<>();
        String warning = tolerance.warning();
        if (warning != null) {
            warnings.add(warning);
        }
        answers.forEach((address, report) -> {
            Long acks = report.configuredAcks();
            if (acks != null && acks != tolerance.acks()) {
                warnings.add(address + " has min-replicas-to-ack " + acks + " instead of " + tolerance.acks()
                        + ", and would apply that as the primary; set the same value on all nodes");
            }
        });
        if ("not_sharing".equals(primary.passwordLocal())) {
            warnings.add(
                    "a password that is set with CONFIG SET requirepass stays on one node, and a failover undoes it,"
                            + " because group-share-settings is off; follow \"A new password\" in docs/operate/group-procedures.md");
        }
        return warnings;
    }

    /** A node that was down learns of a change late, and may have missed the previous one, so the earliest report counts. */
    private static List<RoleChange> merge(Iterable<GroupReport> reports) {
        Map<Long, RoleChange> byEpoch = new TreeMap<>(Comparator.reverseOrder());
        for (GroupReport report : reports) {
            report.roleChanges().forEach(change -> byEpoch.merge(change.epoch(), change, GroupStatus::combine));
        }
        return byEpoch.values().stream().limit(MAX_CHANGES).toList();
    }

    private static RoleChange combine(RoleChange one, RoleChange other) {
        RoleChange first = other.time().isBefore(one.time()) ? other : one;
        String reason = one.reason().equals("unknown") ? other.reason() : one.reason();
        return new RoleChange(first.time(), first.epoch(), first.from(), first.to(), reason);
    }
}
