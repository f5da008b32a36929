package io.cairn.server.monitoring;

import com.sun.management.UnixOperatingSystemMXBean;
import io.cairn.engine.rows.Refusal;
import io.cairn.server.info.InfoValues;
import io.cairn.server.stats.LatencyHistogram;
import java.lang.management.ManagementFactory;
import java.math.BigDecimal;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Adds the metrics that Redis and its Prometheus exporter do not have.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class CairnMetrics {
    private static final Map<String, String> CACHES = Map.of(
            "row", "rows_row_cache_",
            "element", "rows_element_cache_",
            "index", "rows_index_cache_",
            "collection", "rows_collection_cache_",
            "range", "rows_range_cache_",
            "block", "rows_block_cache_");
    private static final Map<String, String> DECISIONS = Map.of(
            "same_id",
            "partial",
            "previous_id",
            "partial",
            "resumed",
            "resumed",
            "behind",
            "later",
            "too_slow",
            "later");
    private static final long MAX_BUCKET_MICROS = 1L << 26; // about one minute

    private final InfoValues snapshot;
    private final Exposition page;

    CairnMetrics(InfoValues snapshot, Exposition page) {
        this.snapshot = snapshot;
        this.page = page;
    }

    void add(Health health, LatencyHistogram latencies, double commandSeconds) {
        add("cairn_ready", health.notReadyReasons().isEmpty() ? 1 : 0);
        Set<String> reported = new HashSet<>();
        for (Problems.Problem problem : health.problems()) {
            if (reported.add(problem.code())) { // several replicas can have the same problem
                add(
                        "cairn_problem",
                        1,
                        "problem",
                        problem.code(),
                        "severity",
                        problem.severity().code());
            }
        }
        String refused = snapshot.text("writes_refused_reason");
        if (refused.isEmpty() && reported.contains(Refusal.TOO_FEW_REPLICAS.code())) {
            refused = Refusal.TOO_FEW_REPLICAS.code();
        }
        add("cairn_writes_refused", refused.isEmpty() ? 0 : 1, "reason", refused);
        // Export zero counters too, or Prometheus would not see the first increase.
        for (Refusal refusal : Refusal.values()) {
            add("cairn_refused_total", snapshot.number("refused_" + refusal.code()), "reason", refusal.code());
        }
        durations(latencies, commandSeconds);
        replication();
        caches();
        snapshot.groups("diskstat_").forEach((command, disk) -> {
            add("cairn_command_disk_reads_total", disk.number("reads"), "cmd", command);
            add("cairn_command_disk_wait_seconds_total", disk.number("wait_usec") / 1e6, "cmd", command);
            add("cairn_command_written_bytes_total", disk.number("written_bytes"), "cmd", command);
        });
        waiting();
        snapshot.groups("tls_cert_").forEach((use, certificate) -> {
            add("cairn_certificate_expiry_timestamp_seconds", certificate.number("expires_at"), "certificate", use);
            add("cairn_certificate_lifetime_seconds", certificate.number("lifetime"), "certificate", use);
        });
        process();
    }

    private void add(String name, Number value, String... labels) {
        page.add(Metrics.named(name), value, labels);
    }

    /** Adds the latency histogram. The bucket bounds are fixed, so that rates can be computed per bucket. */
    private void durations(LatencyHistogram latencies, double seconds) {
        Metric histogram = Metrics.named("cairn_command_duration_seconds");
        for (long micros = 4; micros <= MAX_BUCKET_MICROS; micros *= 4) {
            page.add(histogram, "_bucket", latencies.callsWithin(micros * 1000), "le", seconds(micros));
        }
        page.add(histogram, "_bucket", latencies.calls(), "le", "+Inf");
        page.add(histogram, "_sum", seconds);
        page.add(histogram, "_count", latencies.calls());
    }

    private static String seconds(long micros) {
        return BigDecimal.valueOf(micros, 6).toPlainString();
    }

    private void replication() {
        if (snapshot.number("wal_enabled") == 1) {
            long absence = snapshot.number("repl_absence_seconds");
            add("cairn_replica_absence_seconds", absence < 0 ? Double.POSITIVE_INFINITY : absence);
        }
        for (InfoValues replica : snapshot.groups("slave").values()) {
            String address = replica.text("ip") + ":" + replica.text("port");
            add("cairn_replica_lag_bytes", replica.number("lag_bytes"), "replica", address);
            add("cairn_replica_lag_seconds", replica.number("lag_millis") / 1000.0, "replica", address);
            if (replica.has("promotion_millis")) {
                add("cairn_replica_receive_lag_bytes", replica.number("receive_lag_bytes"), "replica", address);
                add("cairn_replica_apply_lag_bytes", replica.number("apply_lag_bytes"), "replica", address);
                add("cairn_replica_promotion_seconds", replica.number("promotion_millis") / 1000.0, "replica", address);
            }
        }
        snapshot.forEachNumeric("psync_", (reason, count) -> {
            String decision = DECISIONS.getOrDefault(reason, "full");
            add("cairn_resynchronizations_total", count, "decision", decision, "reason", reason);
        });
        if (!snapshot.text("master_host").isEmpty()) {
            String name = "cairn_link_full_resynchronizations_total";
            add(name, snapshot.number("link_full_requested"), "reason", "requested");
            add(name, snapshot.number("link_full_refused"), "reason", "refused");
        }
    }

    private void caches() {
        if (snapshot.number("rows_durable") == 0) {
            return; // the memory engine has no caches
        }
        CACHES.forEach((cache, prefix) -> {
            add("cairn_cache_bytes", snapshot.number(prefix + "bytes"), "cache", cache);
            add("cairn_cache_capacity_bytes", snapshot.number(prefix + "capacity_bytes"), "cache", cache);
            add("cairn_cache_hits_total", snapshot.number(prefix + "hits"), "cache", cache);
            add("cairn_cache_misses_total", snapshot.number(prefix + "misses"), "cache", cache);
            if (snapshot.has(prefix + "evictions")) {
                add("cairn_cache_evictions_total", snapshot.number(prefix + "evictions"), "cache", cache);
            }
        });
    }

    private void waiting() {
        add("cairn_clients_waiting", snapshot.number("clients_waiting_for_thread"), "for", "disk");
        add("cairn_clients_waiting", snapshot.number("clients_waiting_for_heap"), "for", "heap");
        add("cairn_clients_waiting", snapshot.number("blocked_clients"), "for", "clients");
        add("cairn_clients_waiting", snapshot.number("clients_waiting_for_replicas"), "for", "replicas");
        for (String part :
                new String[] {"heap", "row_cache", "block_cache", "key_filter", "head_table", "write_buffer", "network"
                }) {
            add("cairn_memory_used_bytes", snapshot.number("memory_" + part + "_used"), "part", part);
            add("cairn_memory_target_bytes", snapshot.number("memory_" + part + "_target"), "part", part);
        }
    }

    private void process() {
        add("process_start_time_seconds", ManagementFactory.getRuntimeMXBean().getStartTime() / 1000.0);
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
            add("process_cpu_seconds_total", system.getProcessCpuTime() / 1e9);
            add("process_open_fds", system.getOpenFileDescriptorCount());
            add("process_max_fds", system.getMaxFileDescriptorCount());
        }
    }
}
