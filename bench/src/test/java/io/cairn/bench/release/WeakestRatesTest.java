package io.cairn.bench.release;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.bench.release.ReportData.Workload;
import io.cairn.bench.report.FigureFile;
import io.cairn.bench.report.Spread;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class WeakestRatesTest {
    private static final Workload WON = workload("won", 200, 300);
    private static final Workload LEVEL = workload("level", 10, 20, 120);
    private static final Workload UNMEASURED = new Workload("unmeasured", "mix", Map.of());

    @Test
    void countsAllLossesAndListsTheWorstFirst() {
        List<Workload> workloads = new ArrayList<>(List.of(WON, LEVEL, UNMEASURED));
        for (int rate : new int[] {70, 30, 90, 50, 80, 40}) {
            workloads.add(workload("lost " + rate, rate));
        }
        assertEquals("""
                Of 8 workloads beyond memory, Cairn is faster in 1, Kvrocks in 6, and they are level in 1. These are Cairn's weakest:

                | workload | Cairn, per second | Kvrocks, per second | ratio |
                |---|---|---|---|
                | lost 30 | 30.0 | 100 | 0.30 |
                | lost 40 | 40.0 | 100 | 0.40 |
                | lost 50 | 50.0 | 100 | 0.50 |
                | lost 70 | 70.0 | 100 | 0.70 |
                | lost 80 | 80.0 | 100 | 0.80 |
                """, new WeakestRates(workloads).section());
        assertEquals(
                "lost 30", new WeakestRates(workloads).weakest().orElseThrow().label());
    }

    @Test
    void hasNoTableWithoutALoss() {
        assertEquals(
                "Of 2 workloads beyond memory, Cairn is faster in 1, Kvrocks in 0, and they are level in 1.\n",
                new WeakestRates(List.of(WON, LEVEL, UNMEASURED)).section());
    }

    /** Returns a workload in which Kvrocks has answered 100 requests per second in every round. */
    private static Workload workload(String label, double... rates) {
        Spread own = Spread.of(rates);
        return new Workload(
                label,
                "mix",
                Map.of(
                        "mix / cairn / " + FigureFile.RATE,
                        own,
                        "mix / kvrocks / " + FigureFile.RATE,
                        Spread.of(100),
                        "mix / cairn / " + FigureFile.ratio(FigureFile.RATE, "kvrocks"),
                        new Spread(own.median() / 100, own.min() / 100, own.max() / 100)));
    }
}
