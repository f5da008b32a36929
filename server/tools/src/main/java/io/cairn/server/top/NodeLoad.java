package io.cairn.server.top;

import io.cairn.server.Main;
import io.cairn.server.tool.InfoFields;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The load of one node during an interval. The names of the components are the members of the JSON output.
 *
 * <p><i>Immutable.</i>
 *
 * @param summary null if the node could not be watched, for which {@code limit} gives the reason
 * @param prefixesMissing why there are no prefixes, or null
 */
record NodeLoad(
        String address,
        Limit limit,
        @Nullable Summary summary,
        List<Usage> commands,
        List<Usage> prefixes,
        @Nullable String prefixesMissing) {
    /**
     * The figures of the whole node. One that is not finite is missing.
     *
     * @param phase the phase of the engine, or null if the node does not report it
     * @param cpuPercent 100 for one CPU
     * @param applyLagMillis null on a primary
     */
    record Summary(
            String role,
            @Nullable String phase,
            double seconds,
            double commandsPerSecond,
            double cpuPercent,
            double cacheHitPercent,
            double diskReadsPerSecond,
            double diskReadMillis,
            long compactionDebtPercent,
            @Nullable Long applyLagMillis,
            List<Replica> replicas) {}

    record Replica(String address, long lagBytes, long lagMillis) {}

    static NodeLoad of(String address, Interval interval, List<Usage> prefixes, @Nullable String prefixesMissing) {
        InfoFields info = interval.after();
        Summary summary = new Summary(
                info.isPrimary() ? "primary" : "replica",
                info.has("engine_phase") ? info.text("engine_phase") : null,
                interval.seconds(),
                interval.rate("total_commands_processed"),
                100 * interval.cpus(),
                interval.hitPercent(),
                interval.rate("rows_disk_reads"),
                interval.readMillis(),
                info.number("rows_compaction_debt_percent"),
                info.isPrimary() ? null : info.optionalNumber("apply_lag_millis"),
                info.numbered("slave").stream()
                        .map(replica -> new Replica(
                                replica.text("ip") + ":" + replica.text("port"),
                                replica.number("lag_bytes"),
                                replica.number("lag_millis")))
                        .toList());
        Limit limit = new Diagnosis(interval, prefixes).limit();
        return new NodeLoad(address, limit, summary, interval.commands(), prefixes, prefixesMissing);
    }

    static NodeLoad unknown(String address, Limit reason) {
        return new NodeLoad(address, reason, null, List.of(), List.of(), null);
    }

    static NodeLoad unreachable(String address, IOException failure) {
        return unknown(address, Limit.Cause.PROBLEM.because("The node cannot be queried: %s.", Main.reason(failure)));
    }

    NodeLoad withPrefixes(List<Usage> others) {
        return new NodeLoad(address, limit, summary, commands, others, prefixesMissing);
    }

    boolean isPrimary() {
        return summary != null && summary.role.equals("primary");
    }

    NodeLoad top(Usage.@Nullable Order order, int count) {
        return new NodeLoad(
                address,
                limit,
                summary,
                Usage.top(commands, order, count),
                Usage.top(prefixes, order, count),
                prefixesMissing);
    }
}
