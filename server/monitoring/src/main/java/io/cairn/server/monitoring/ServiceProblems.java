package io.cairn.server.monitoring;

import io.cairn.platform.text.Units;
import io.cairn.server.info.InfoValues;
import io.cairn.server.monitoring.Problems.Severity;
import java.util.HashSet;
import java.util.Set;

/**
 * Detects the problems of backups, search indexes and certificates.
 *
 * <p>{@code index_building} begins after ten seconds, and {@code index_backlog} when the backlog has been full for a
 * minute. A certificate is expiring if it has less than 14 days and less than a fifth of its lifetime left.
 */
final class ServiceProblems {
    private static final int LAG_SECONDS = 60;
    private static final int STALE_SECONDS = 10;
    private static final long RENEWAL_SECONDS = 14 * 86_400;

    private ServiceProblems() {}

    static void detect(InfoValues snapshot, Problems found) {
        backups(snapshot, found);
        indexes(snapshot, found);
        snapshot.groups("tls_cert_").forEach((use, certificate) -> certificate(use, certificate, found));
        if (snapshot.number("bus_any_certificate") == 1) {
            found.warning(
                    "bus_member_without_login",
                    "These members have not logged in on the cluster bus, so any certificate of the CA can use their IDs: "
                            + snapshot.text("bus_nodes_without_login") + ".",
                    "Set tls-expected-peer-name to a name that only the certificates of the nodes have. Alternatively, run"
                            + " Cairn 3.0 or later on all members, with the same replication user and password.");
        }
    }

    private static void backups(InfoValues snapshot, Problems found) {
        boolean isRefused = snapshot.number("archive_refused") == 1;
        String claim =
                "The archive belongs to another server, or was emptied; the server log says which. Give this server"
                        + " its own archive-dir, or run cairn backup claim if it should take this archive over.";
        if (snapshot.isBad("archive_key_status")) {
            found.warning(
                    "archive_key_unusable",
                    "Nothing is archived, because the key of the archive is missing or cannot be read.",
                    "Make archive-key-file name a key file that the server can read; the server log says what is wrong.");
        }
        if (snapshot.isBad("archive_last_status")) {
            found.warning(
                    "log_not_archived",
                    "WAL archiving is failing.",
                    isRefused
                            ? claim
                            : "Fix the cause shown in the server log. Archiving is retried, but a lag above archive-log-bytes-max leaves a gap.");
        }
        if (snapshot.isBad("backup_last_status")) {
            found.warning(
                    "base_failed",
                    "The last base backup failed.",
                    isRefused
                            ? claim
                            : "Fix the cause shown in the server log. A scheduled backup is retried; otherwise run cairn backup take.");
        }
    }

    /** Each problem names only the first index that has it, because its code must be unique. */
    private static void indexes(InfoValues snapshot, Problems found) {
        Set<String> reported = new HashSet<>();
        snapshot.groups("search_index").forEach((number, index) -> {
            String name = "The search index " + index.text("name");
            String reason = snapshot.text("search_index" + number + "_problem");
            if (index.text("state").equals("unsupported")) {
                if (reported.add("unsupported")) {
                    found.warning(
                            "index_unsupported",
                            name + " is kept, but cannot be searched: " + reason + ".",
                            "Before clients search this node, create the index without that feature. INFO search lists all indexes.");
                }
            } else if (!reason.isEmpty()) {
                if (reported.add("failed")) {
                    found.critical(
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
                    found.warning(
                            "index_loading",
                            name + " is not ready yet after the start or resync of this replica ("
                                    + index.number("percent") + " % done).",
                            "Wait, and stop no other node of the " + GroupProblems.shardOrGroup(snapshot) + ".");
                }
            } else if (index.number("unready_seconds") >= STALE_SECONDS && reported.add("building")) {
                found.warning(
                        "index_building",
                        name + " is not ready yet (" + index.number("percent") + " % done).",
                        index.number("predecessor") == 1
                                ? "Wait. Its previous files answer meanwhile, except for the fields that FT.ALTER has added."
                                : "Wait. Its searches wait for at most search-timeout, and then get an INDEXING error.");
            }
            if (index.number("backlog_seconds") >= LAG_SECONDS && reported.add("backlog")) {
                found.warning(
                        "index_backlog",
                        name + " has not kept up with the writes for " + Units.span(index.number("backlog_seconds"))
                                + ".",
                        "This is normal during an import. Otherwise write less, index fewer fields or use a faster CPU. On a primary the writes to its keys wait, and on a replica its searches do.");
            }
            if (index.number("unaffordable_keys") > 0 && reported.add("incomplete")) {
                found.critical(
                        "index_incomplete",
                        name + " has keys with values that exceed a limit, so the queries that depend on them fail: "
                                + index.number("unaffordable_keys") + ".",
                        "FT.INFO names one key and the limit. Shorten its indexed values, or restart the node with a Java heap of more than 50 times their size if that is at most 16 MiB.");
            }
        });
    }

    /** A short-lived certificate is reported only in the last fifth of its lifetime, when its renewal is overdue. */
    private static void certificate(String use, InfoValues certificate, Problems found) {
        long left = certificate.number("expires_in");
        boolean isCa = use.equals("ca");
        String name = "The " + (isCa ? "CA" : use) + " certificate " + certificate.text("subject");
        String remedy = (isCa ? "Renew it, or remove it if it is no longer needed." : "Renew it.")
                + " CONFIG SET tls-cert-file with the same file name reloads all TLS files.";
        if (left < 0) {
            // An expired CA may be a leftover that no peer uses.
            found.add(
                    isCa ? Severity.WARNING : Severity.CRITICAL, "certificate_expired", name + " has expired.", remedy);
        } else if (left < Math.min(RENEWAL_SECONDS, certificate.number("lifetime") / 5)) {
            found.warning("certificate_expiring", name + " expires in " + Units.span(left) + ".", remedy);
        }
    }
}
