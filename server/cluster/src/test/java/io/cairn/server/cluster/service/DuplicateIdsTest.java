package io.cairn.server.cluster.service;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Tells a copy of a node from a restart. */
class DuplicateIdsTest {
    private final DuplicateIds duplicates = new DuplicateIds();

    @Test
    void restartsAndADelayedMessageAreNoDuplicate() {
        List.of(1, 0, 2, 0, 3, 4, 3, 4, 4).forEach(token -> duplicates.observe("node", token, 0));
        assertEquals(List.of(), duplicates.current(0));
    }

    @Test
    void alternatingProcessesAreReportedUntilOneStops() {
        List.of(1, 2, 2, 1, 2, 1).forEach(token -> duplicates.observe("node", token, 0));
        assertEquals(List.of("node"), duplicates.current(0));
        duplicates.observe("node", 1, DuplicateIds.REPORT_MILLIS);
        assertEquals(List.of(), duplicates.current(DuplicateIds.REPORT_MILLIS));
    }
}
