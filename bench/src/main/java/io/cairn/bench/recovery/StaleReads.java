package io.cairn.bench.recovery;

import io.cairn.bench.report.Report;
import io.cairn.bench.report.ResultTable;
import io.cairn.bench.report.Spread;
import java.util.ArrayList;
import java.util.List;
import redis.clients.jedis.Jedis;

/**
 * The part of {@code cairn-bench partial} that measures how often a read from an idle replica misses the write that the
 * same client has just made on the primary.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class StaleReads {
    private final int reads;
    private final int rounds;
    private final ResultTable table =
            new ResultTable("Reads from an idle replica after a write", "primary -> replica", "stale, %", "min", "max");

    StaleReads(int reads, int rounds) {
        this.reads = reads;
        this.rounds = rounds;
    }

    /** Measures a pair that is in sync, after a warm-up round. */
    void measure(String name, ReplicationPair link) {
        List<Double> percentages = new ArrayList<>();
        try (Jedis writer = link.primary().client();
                Jedis reader = link.replica().client()) {
            for (int round = 0; round <= rounds; round++) {
                int stale = 0;
                for (int read = 0; read < reads; read++) {
                    String value = round + ":" + read;
                    writer.set("latest", value);
                    stale += value.equals(reader.get("latest")) ? 0 : 1;
                }
                percentages.add(100.0 * stale / reads);
            }
        }
        Spread stale = Spread.of(percentages.subList(1, percentages.size()));
        table.row(name, stale.cells("%.1f"));
    }

    void addTo(Report report) {
        report.table(table);
    }
}
