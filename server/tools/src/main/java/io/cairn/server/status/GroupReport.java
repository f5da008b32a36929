package io.cairn.server.status;

import io.cairn.server.tool.InfoFields;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What one node reports about its standalone group. The names of the components are the members of the JSON output.
 *
 * @param configuredAcks its own {@code min-replicas-to-ack}, or null if it has refused the login
 * @param successorIds on a primary, the order in which it would hand over
 * @param roleChanges the latest one first
 * @param passwordLocal why a new password of {@code default} would stay on this node, or null
 */
record GroupReport(
        long members,
        @Nullable Long configuredAcks,
        List<String> successorIds,
        List<RoleChange> roleChanges,
        @Nullable String passwordLocal) {
    /** A change of the primary. The time is when the node has learned of it. */
    record RoleChange(Instant time, long epoch, String from, String to, String reason) {}

    static GroupReport of(InfoFields info) {
        List<RoleChange> changes = new ArrayList<>();
        while (info.has("group_role_change" + changes.size())) {
            InfoFields change = info.parts("group_role_change" + changes.size());
            changes.add(new RoleChange(
                    Instant.ofEpochMilli(1000 * change.number("time")),
                    change.number("epoch"),
                    change.text("from"),
                    change.text("to"),
                    change.text("reason")));
        }
        String successors = info.text("group_successors");
        return new GroupReport(
                info.number("quorum_members"),
                info.optionalNumber("group_min_replicas_to_ack"),
                successors.isEmpty() ? List.of() : List.of(successors.split(",", -1)),
                changes,
                info.values().get("group_password_local"));
    }
}
