package io.cairn.server.monitoring;

import io.cairn.server.info.InfoSection;
import io.cairn.server.info.InfoValues;
import io.cairn.server.monitoring.Problems.Problem;
import java.util.List;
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
        Problems found = new Problems();
        StorageProblems.detect(snapshot, found);
        ReplicationProblems.detect(snapshot, found);
        GroupProblems.detect(snapshot, found);
        ResourceProblems.detect(snapshot, found);
        ServiceProblems.detect(snapshot, found);
        return new Health(found.bySeverity(), snapshot.number("group_recently_settled") == 1);
    }
}
