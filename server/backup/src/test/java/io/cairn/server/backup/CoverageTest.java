package io.cairn.server.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.time.Clock;
import io.cairn.server.backup.archive.Outage;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The times at which a node is known to have had all writes. */
final class CoverageTest {
    private static final long START = 1_000_000;

    private static final class Node implements Clock, Coverage.Log, NodeRole {
        long elapsed;
        long step;
        long end;
        long age;
        boolean isReplica = true;
        boolean dependsOnStream;

        @Override
        public long wallMillis() {
            return START + elapsed + step;
        }

        @Override
        public long wallMicros() {
            return 1000 * wallMillis();
        }

        @Override
        public long monotonicNanos() {
            return 1_000_000 * elapsed;
        }

        @Override
        public long end() {
            return end;
        }

        @Override
        public boolean isReplica() {
            return isReplica;
        }

        @Override
        public long dataAgeMillis() {
            return age;
        }

        @Override
        public boolean dependsOnStream() {
            return dependsOnStream;
        }

        @Override
        public boolean followsRedis() {
            return false;
        }

        @Override
        public @Nullable BitSet shardSlots() {
            return null;
        }
    }

    private final Node node = new Node();
    private Coverage coverage = new Coverage(node, node, node, 0);

    /** Lets a second pass, and returns the covered time, counted from the start. */
    private long second(long age, long receivedBytes) {
        node.elapsed += 1000;
        node.age = age;
        node.end += receivedBytes;
        return coverage.sample().millis() - START;
    }

    private static List<Outage> outage(long from, long to) {
        return List.of(new Outage(START + from, START + to));
    }

    @Test
    void aPrimaryIsCoveredUntilItMayHaveBeenReplaced() {
        node.isReplica = false;
        assertEquals(1000, second(0, 10));
        assertEquals(1000, second(-1, 10));
        assertEquals(outage(1000, 2001), coverage.outages());
        assertEquals(3000, second(0, 0));
        assertEquals(List.of(), coverage.outages(), "it has remained the primary");

        second(-1, 0);
        node.isReplica = true;
        second(0, 10);
        assertEquals(outage(3000, 5000), coverage.outages());
    }

    @Test
    void aDisconnectedReplicaIsNotCoveredUntilItHasCaughtUp() {
        assertEquals(800, second(200, 0));
        assertEquals(800, second(-1, 0));
        assertEquals(800, second(-1, 0));
        assertEquals(800, second(2500, 10), "the link counts its age from the disconnection");
        assertEquals(4900, second(100, 10));
        assertEquals(outage(800, 5000), coverage.outages());
        assertTrue(coverage.archivedUpTo(10));
        assertFalse(coverage.archivedUpTo(20));

        second(-1, 0);
        second(100, 0);
        assertEquals(List.of(), coverage.outages(), "it has missed nothing");
    }

    @Test
    void aLaggingReplicaHasAnOutage() {
        second(0, 0);
        long covered = 0;
        for (int i = 1; i <= 60; i++) {
            covered = second(500L * i, 10);
        }
        assertEquals(16_000, covered);
        assertTrue(coverage.outages().containsAll(outage(16_000, 61_001)));
    }

    @Test
    void aSilentStreamProvesNothing() {
        node.dependsOnStream = true;
        assertEquals(-START, second(0, 0));
        assertEquals(1000, second(0, 14));
        coverage.archivedUpTo(14);
        for (int i = 0; i < 30; i++) {
            assertEquals(1000, second(0, 0));
        }
        assertEquals(32_000, second(0, 14));
        assertEquals(outage(1000, 33_000), coverage.outages());
    }

    @Test
    void theDowntimeOfAReplicaIsAnOutage() {
        coverage = new Coverage(node, node, node, START - 5000);
        second(0, 10);
        assertEquals(outage(-5000, 1000), coverage.outages());
    }

    @Test
    void aStepOfTheClockCoversNoAdditionalTime() {
        second(0, 0);
        second(-1, 0);
        node.step = -600_000;
        assertEquals(1000 + node.step, second(-1, 0));
    }

    @Test
    void outagesAreBoundedWithoutLosingAny() {
        second(0, 0);
        for (int i = 0; i < 3 * Coverage.MAX_OUTAGES; i++) {
            second(-1, 0);
            second(0, 1);
        }
        List<Outage> outages = coverage.outages();
        assertEquals(Coverage.MAX_OUTAGES, outages.size());
        for (long millis = START + 2000; millis < node.wallMillis(); millis += 2000) {
            long disconnected = millis;
            assertTrue(outages.stream().anyMatch(outage -> outage.contains(disconnected)));
        }
    }
}
