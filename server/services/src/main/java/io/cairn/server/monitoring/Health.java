package io.cairn.server.monitoring;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * What is wrong with the server by its figures, and what to do about it. The page shows it, the metric {@code cairn_problem} names it, and an
 * alarm follows.
 *
 * <p><i>Immutable.</i>
 */
record Health(List<Problem> problems) {
    private static final int LAG_SECONDS = 60;
    private static final double MOST_CLIENTS = 0.9;
    private static final long MIB = 1 << 20;
    private static final int OLD_SECONDS = 10;

    /** With these problems data is missing or old, or nothing can be written any more. */
    private static final Set<String> UNREADY = Set.of(
            "loading",
            "storage_failure",
            "cluster_down",
            "link_down",
            "replica_disk_too_small",
            "replica_synchronizes",
            "apply_stopped",
            "replica_old",
            "diverged",
            "stands_still");

    /** How bad it is. */
    enum Severity {
        /** Clients get errors, or data is at risk. */
        CRITICAL,
        /** It will be so, or something is slower than it could be. */
        WARNING;

        String code() {
            return name().toLowerCase(Locale.ROOT);
        }

        /** As people read it. */
        String word() {
            return this == CRITICAL ? "Critical" : "Warning";
        }
    }

    /**
     * One thing that is wrong.
     *
     * @param code for alarms: words with underscores; the code of a refusal if that is the problem
     * @param what is wrong, in a sentence
     * @param todo what an operator does
     */
    record Problem(Severity severity, String code, String what, String todo) {}

    /** How bad it is, in a word. */
    String word() {
        return problems.isEmpty() ? "OK" : problems.get(0).severity().word();
    }

    /** Why clients would not get right data from this server, by the problems' codes; none if it is ready. */
    List<String> reasonsAgainstReading() {
        return problems.stream().map(Problem::code).filter(UNREADY::contains).toList();
    }

    /** The worst problem, or that there is none, in a sentence. */
    String sentence() {
        if (problems.isEmpty()) {
            return "No problems detected.";
        }
        int more = problems.size() - 1;
        return problems.get(0).what()
                + (more == 0 ? "" : more == 1 ? " There is 1 more problem." : " There are " + more + " more problems.");
    }

    static Health of(Figures figures) {
        List<Problem> found = new ArrayList<>();
        refusals(figures, found);
        asReplica(figures, found);
        asPrimary(figures, found);
        resources(figures, found);
        backups(figures, found);
        found.sort(Comparator.comparing(Problem::severity));
        return new Health(List.copyOf(found));
    }

    private static void critical(List<Problem> found, String code, String what, String todo) {
        found.add(new Problem(Severity.CRITICAL, code, what, todo));
    }

    private static void warning(List<Problem> found, String code, String what, String todo) {
        found.add(new Problem(Severity.WARNING, code, what, todo));
    }

    private static void refusals(Figures figures, List<Problem> found) {
        if (figures.number("loading") == 1) {
            warning(
                    found,
                    "loading",
                    "The server is loading its data (" + figures.text("loading_loaded_perc") + " % done).",
                    "Wait. Commands that need data get a LOADING error.");
        }
        switch (figures.text("writes_refused_reason")) {
            case "" -> {}
            case "disk_nearly_full", "disk_full" ->
                critical(
                        found,
                        figures.text("writes_refused_reason"),
                        "Writes are rejected because the disk has only " + figures.number("disk_free_bytes") / MIB
                                + " MB free.",
                        "Free disk space or delete keys. Writes resume automatically.");
            case "storage_failure" ->
                critical(
                        found,
                        "storage_failure",
                        "Writes are rejected after a disk failure.",
                        "Fix the cause shown in the server log. Storage is reopened automatically within 30 seconds. If the"
                                + " disk does not recover, promote a replica.");
            default ->
                critical(
                        found,
                        figures.text("writes_refused_reason"),
                        "The last write was rejected: " + figures.text("writes_refused"),
                        "Fix the cause of this error. The next write tries again.");
        }
        if (figures.text("rdb_last_bgsave_status").equals("err")) {
            critical(
                    found,
                    "save_failed",
                    "The last RDB save failed.",
                    "Fix the cause shown in the server log. The save is retried. Until then writes may be rejected, depending on"
                            + " stop-writes-on-bgsave-error.");
        }
        if (figures.text("cluster_state").equals("fail")) {
            critical(
                    found,
                    "cluster_down",
                    "The cluster is down for this node: some slots are not covered, or a majority of the primaries is unreachable.",
                    "Run redis-cli --cluster check to find the affected slots and nodes.");
        }
    }

    private static void asReplica(Figures figures, List<Problem> found) {
        if (figures.text("master_link_status").equals("down")) {
            String primary = figures.text("master_host") + ":" + figures.text("master_port");
            if (figures.number("link_waits_for_disk_bytes") > 0) {
                critical(
                        found,
                        "replica_disk_too_small",
                        "The primary's data does not fit on this replica's disk.",
                        "Free " + figures.number("link_waits_for_disk_bytes") / MIB
                                + " MB more than min-free-disk-bytes.");
            } else if (figures.number("master_sync_in_progress") == 1) {
                warning(
                        found,
                        "replica_synchronizes",
                        "This replica is performing a full resync from " + primary + ".",
                        "Wait. It keeps its previous data until the resync completes.");
            } else {
                critical(
                        found,
                        "link_down",
                        "This replica has no link to its primary " + primary + ", so its data may be stale.",
                        "Check that the primary is running and reachable, and see the server log.");
            }
        }
        long old = figures.number("apply_lag_millis") / 1000;
        if (old >= OLD_SECONDS && figures.text("apply_stopped_reason").isEmpty()) {
            warning(
                    found,
                    "replica_old",
                    "This replica is " + old + " seconds behind in applying the replication stream.",
                    "This is normal after a burst of writes. If it persists, this machine is slower than the primary's.");
        }
        if (!figures.text("apply_stopped_reason").isEmpty()) {
            critical(
                    found,
                    "apply_stopped",
                    "Replication has stopped at a command that this replica cannot execute.",
                    "Upgrade this replica, or repeat REPLICAOF to force a full resync.");
        }
        if (!figures.text("diverged_command").isEmpty()) {
            critical(
                    found,
                    "diverged",
                    "This node has diverged from its primary because a replicated command failed.",
                    "Run REPLICAOF host port to force a full resync.");
        }
    }

    private static void asPrimary(Figures figures, List<Problem> found) {
        figures.replicas().forEach(replica -> {
            long lag = Long.parseLong(replica.getOrDefault("lag_millis", "0")) / 1000;
            if (lag >= LAG_SECONDS) {
                warning(
                        found,
                        "replica_lags",
                        "The replica " + replica.get("ip") + ":" + replica.get("port") + " is " + lag
                                + " seconds behind.",
                        "Check its disk and network. This node retains WAL for it, and disconnects it at repl-log-bytes-max.");
            }
        });
    }

    private static void resources(Figures figures, List<Problem> found) {
        long silent = figures.number("eventloop_silent_millis") / 1000;
        if (silent >= OLD_SECONDS) {
            critical(
                    found,
                    "stands_still",
                    "An event loop has been unresponsive for " + silent + " seconds.",
                    "Check for a stalled disk and for CPU saturation.");
        }
        long free = figures.number("disk_free_bytes");
        long least = figures.number("disk_least_bytes");
        if (least > 0 && free >= least && free < 2 * least) {
            warning(
                    found,
                    "disk_low",
                    "The disk has " + free / MIB + " MB free. Writes are rejected below " + least / MIB + " MB.",
                    "Free disk space, or lower wal-retention-bytes.");
        }
        if (figures.number("connected_clients") > MOST_CLIENTS * figures.number("maxclients")) {
            warning(
                    found,
                    "clients_many",
                    "The number of clients is close to maxclients.",
                    "Check CLIENT LIST for leaked connections, or raise maxclients and the open file limit.");
        }
        if (figures.number("clients_waiting_for_heap") > 0) {
            warning(
                    found,
                    "heap_short",
                    "Clients with large values are waiting for heap memory.",
                    "If this persists, raise memory-budget.");
        }
        if (figures.number("rows_write_stopped") == 1) {
            warning(
                    found,
                    "disk_slow",
                    "Writes are stalled because flushes and compactions are falling behind.",
                    "Reduce the write rate, or use a faster disk.");
        }
    }

    private static void backups(Figures figures, List<Problem> found) {
        if (figures.text("archive_last_status").equals("err")) {
            warning(
                    found,
                    "log_not_archived",
                    "WAL archiving is failing.",
                    "Fix the cause shown in the server log. Archiving is retried, but a lag above archive-log-bytes-max leaves a gap.");
        }
        if (figures.text("backup_last_status").equals("err")) {
            warning(
                    found,
                    "base_failed",
                    "The last base backup failed.",
                    "Fix the cause shown in the server log. A scheduled backup is retried; otherwise run cairn-backup take.");
        }
    }
}
