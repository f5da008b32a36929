package io.cairn.bench.scale;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScaleChartTest {
    @Test
    void laterRunReplacesThePointOfAnEarlierOne(@TempDir Path repeated, @TempDir Path once) throws IOException {
        ScaleChart.record(repeated, new ScaleChart.Point("cairn", 30, 1600, 690_000));
        for (Path data : new Path[] {repeated, once}) {
            ScaleChart.record(data, new ScaleChart.Point("cairn", 0.25, 300_000, 0));
            ScaleChart.record(data, new ScaleChart.Point("cairn", 30, 15_000, 9000));
        }
        String svg = ScaleChart.draw(once);
        assertEquals(svg, ScaleChart.draw(repeated));
        assertFalse(svg.contains("NaN") || svg.contains("Infinity"), svg);
    }
}
