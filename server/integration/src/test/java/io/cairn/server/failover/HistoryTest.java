package io.cairn.server.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that the comparison finds each kind of violation, and accepts both outcomes of an unanswered write. */
final class HistoryTest {
    /** Returns the numbers of lost writes, lost reads and phantoms, if the list ends with the given values. */
    private static List<Integer> violations(String... last) throws IOException {
        History history = new History();
        history.appended(history.key(), history.newValue(), 1);
        String unanswered = history.newValue();
        history.read(history.key(), List.of("0", unanswered));
        history.refused(history.newValue());
        history.newValue();
        History.Verdict verdict = history.check(key -> List.of(last));
        return List.of(
                verdict.lostWrites().size(),
                verdict.lostReads().size(),
                verdict.phantoms().size());
    }

    @Test
    void findsViolations() throws IOException {
        assertEquals(List.of(0, 0, 0), violations("0", "1"));
        assertEquals(List.of(0, 0, 0), violations("0", "1", "3"));
        assertEquals(List.of(0, 1, 0), violations("0"));
        assertEquals(List.of(1, 1, 0), violations("1", "0"));
        assertEquals(List.of(0, 0, 1), violations("0", "1", "2"));
        assertEquals(List.of(0, 0, 1), violations("0", "1", "1"));
    }
}
