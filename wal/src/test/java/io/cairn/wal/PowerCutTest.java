package io.cairn.wal;

import static io.cairn.wal.Logs.append;
import static io.cairn.wal.Logs.open;
import static io.cairn.wal.Logs.records;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.wal.simulation.SimulatedDirectory;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The simulated power loss of the torture test accepts whatever a kill leaves, also in the middle of a segment roll. */
class PowerCutTest {
    private static final List<String> DURABLE = List.of("1".repeat(30), "2".repeat(30));

    /** A roll creates the side file, writes its header and creates the segment file; the append then writes to both. */
    private static final int OPERATIONS_OF_AN_APPEND_THAT_ROLLS = 5;

    @Test
    void keepsDurableRecordsAfterAKillAtAnyStepOfARoll() throws IOException {
        int withoutSegmentFile = 0;
        for (int operation = 1; operation <= OPERATIONS_OF_AN_APPEND_THAT_ROLLS; operation++) {
            SimulatedDirectory directory = new SimulatedDirectory(operation);
            Wal wal = open(directory, "boot");
            append(wal, DURABLE.toArray(String[]::new));
            wal.sync();
            long durable = wal.end();
            directory.crashAt(operation);
            assertThrows(Throwable.class, () -> append(wal, "3".repeat(30)));
            assertTrue(directory.isDead());
            directory.kill();
            List<String> files = directory.list();
            if (files.contains(SideFormat.sideName(durable)) && !files.contains(SideFormat.logName(durable))) {
                withoutSegmentFile++;
            }

            assertEquals(durable, PowerCut.of(directory, durable, ends -> 0));

            try (Wal recovered = open(directory, "boot")) {
                assertEquals(DURABLE, records(recovered), "killed at operation " + operation);
            }
        }
        assertTrue(withoutSegmentFile > 0, "no kill fell between the creation of the two files");
    }
}
