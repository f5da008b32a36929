package io.cairn.server.top;

import io.cairn.platform.text.Units;
import io.cairn.server.top.NodeLoad.Summary;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Lays out a {@link LoadReport} for 80 columns.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class LoadText {
    private static final String NODE = "%-21s %-7s %8s %6s %5s %8s %8s %5s";
    private static final String USAGE = "%-26s %9s %9s %11s %10s %9s";
    private static final int ADDRESS_COLUMNS = 21;
    private static final int NAME_COLUMNS = 26;

    /** A prefix also takes the columns of the calls and the reads. */
    private static final String PREFIX = "%-46s %11s %10s %9s";

    private static final int PREFIX_COLUMNS = 46;

    private final List<String> lines = new ArrayList<>();

    private LoadText() {}

    /** Lists at most {@code maxNodes} nodes, and the commands and prefixes of the first one. */
    static List<String> lines(LoadReport report, int maxNodes) {
        LoadText text = new LoadText();
        NodeLoad first = report.nodes().get(0);
        text.lines.add(report.limit().description());
        String remedy = report.limit().remedy();
        if (remedy != null) {
            text.lines.add("Remedy: " + remedy);
        }
        text.lines.add("");
        text.nodes(report.nodes(), maxNodes);
        if (first.summary() != null) {
            text.usages(first, report.nodes().size() > 1 ? " (first node)" : "");
        }
        return text.lines;
    }

    private void add(String format, Object... values) {
        lines.add(String.format(Locale.ROOT, format, values).stripTrailing());
    }

    private void nodes(List<NodeLoad> nodes, int maxNodes) {
        add(NODE, "NODE", "ROLE", "CALLS/S", "CPU", "HITS", "READS/S", "PER READ", "DEBT");
        for (NodeLoad node : nodes.subList(0, Math.min(maxNodes, nodes.size()))) {
            String address = Units.shortened(node.address(), ADDRESS_COLUMNS);
            Summary summary = node.summary();
            if (summary == null) {
                add("%-21s %s", address, "no answer");
                continue;
            }
            add(
                    NODE,
                    address,
                    summary.role(),
                    Units.count(summary.commandsPerSecond()),
                    Units.percent(summary.cpuPercent()),
                    Units.percent(summary.cacheHitPercent()),
                    Units.count(summary.diskReadsPerSecond()),
                    Units.duration(summary.diskReadMillis()),
                    Units.percent((double) summary.compactionDebtPercent()));
        }
        if (nodes.size() > maxNodes) {
            add("and %d more nodes", nodes.size() - maxNodes);
        }
        lags(nodes);
        phases(nodes);
    }

    /** Names the first node in each phase other than the normal one. */
    private void phases(List<NodeLoad> nodes) {
        Map<String, List<String>> addresses = new LinkedHashMap<>();
        for (NodeLoad node : nodes) {
            Summary summary = node.summary();
            if (summary != null && summary.phase() != null && !summary.phase().equals("normal")) {
                addresses
                        .computeIfAbsent(summary.phase(), phase -> new ArrayList<>())
                        .add(node.address());
            }
        }
        addresses.forEach((phase, all) -> add(
                "Phase of %s%s: %s",
                Units.shortened(all.getFirst(), ADDRESS_COLUMNS),
                all.size() == 1 ? "" : " and " + (all.size() - 1) + " more",
                phase.replace('_', ' ')));
    }

    private void lags(List<NodeLoad> nodes) {
        NodeLoad.Replica slowest = null;
        int replicas = 0;
        Long applyLagMillis = null;
        for (NodeLoad node : nodes) {
            Summary summary = node.summary();
            if (summary != null) {
                applyLagMillis = applyLagMillis == null ? summary.applyLagMillis() : applyLagMillis;
                for (NodeLoad.Replica replica : summary.replicas()) {
                    slowest = slowest == null || replica.lagBytes() > slowest.lagBytes() ? replica : slowest;
                    replicas++;
                }
            }
        }
        if (slowest != null) {
            add(
                    "Lag of the %s, %s: %s, %s",
                    replicas == 1 ? "replica" : "slowest of " + replicas + " replicas",
                    slowest.address(),
                    Units.duration((double) slowest.lagMillis()),
                    Units.size(slowest.lagBytes()));
        } else if (applyLagMillis != null) {
            add("Apply lag: %s", Units.duration(applyLagMillis.doubleValue()));
        }
    }

    private void usages(NodeLoad node, String scope) {
        lines.add("");
        add(USAGE, "COMMAND" + scope, "CALLS/S", "READS/S", "DISK WAIT/S", "WRITTEN/S", "CPU/S");
        for (Usage command : node.commands()) {
            add(
                    USAGE,
                    Units.shortened(command.name(), NAME_COLUMNS),
                    count(command.callsPerSecond()),
                    count(command.diskReadsPerSecond()),
                    Units.duration(command.diskWaitMillisPerSecond()),
                    Units.size((long) command.writtenBytesPerSecond()),
                    Units.duration(command.cpuMillisPerSecond()));
        }
        lines.add("");
        String refusal = node.prefixesMissing();
        if (refusal != null) {
            lines.add("No prefixes: " + refusal);
            return;
        }
        add(PREFIX, "PREFIX" + scope, "DISK WAIT/S", "WRITTEN/S", "CPU/S");
        for (Usage prefix : node.prefixes()) {
            add(
                    PREFIX,
                    label(prefix),
                    Units.duration(prefix.diskWaitMillisPerSecond()),
                    Units.size((long) prefix.writtenBytesPerSecond()),
                    Units.duration(prefix.cpuMillisPerSecond()));
        }
    }

    private static String label(Usage prefix) {
        Integer database = prefix.database();
        if (database == null) {
            return Units.shortened(prefix.name(), PREFIX_COLUMNS);
        }
        String suffix = " (db " + database + ")";
        return Prefixes.fitted(prefix.name(), PREFIX_COLUMNS - suffix.length()) + suffix;
    }

    private static String count(@Nullable Double count) {
        return count == null ? Units.NONE : Units.count(count);
    }
}
