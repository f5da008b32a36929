package io.cairn.wal;

import static io.cairn.wal.Logs.append;
import static io.cairn.wal.Logs.bytes;
import static io.cairn.wal.Logs.open;
import static io.cairn.wal.Logs.records;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.wal.simulation.Fault.Operation;
import io.cairn.wal.simulation.SimulatedDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Full disks, failed writes and failed syncs. */
class StorageFailureTest {
    private final SimulatedDirectory directory = new SimulatedDirectory(3);

    private void failOn(Operation operation, String suffix) {
        directory.fault((what, name) -> {
            if (what == operation && name.endsWith(suffix)) {
                throw new IOException("simulated " + operation);
            }
        });
    }

    private long used() {
        return directory.list().stream()
                .mapToLong(name -> directory.content(name).length)
                .sum();
    }

    @Test
    void fullDiskAtAnyPointLeavesNoPartialRecord() throws IOException {
        // 40 bytes of record and 32 of entry: room for less than both, at each length; then a roll that finds no room
        // either
        for (int room = 0; room < 72; room++) {
            SimulatedDirectory fresh = new SimulatedDirectory(room);
            Wal wal = open(fresh, "boot");
            append(wal, "before");
            long used = fresh.list().stream()
                    .mapToLong(name -> fresh.content(name).length)
                    .sum();
            fresh.capacity(used + room);
            ByteBuffer record = bytes("r".repeat(40));
            IOException full = assertThrows(IOException.class, () -> wal.append(record, 0, 0));
            assertEquals(SimulatedDirectory.NO_SPACE, full.getMessage());
            assertEquals(40, record.remaining(), "the caller can try again");
            assertEquals(1006, wal.end());
            assertNull(wal.failure());
            fresh.heal();
            assertEquals(1046, wal.append(record, 0, 0));
            append(wal, "after");
            fresh.kill();
            try (Wal reopened = open(fresh, "boot")) {
                assertEquals(List.of("before", "r".repeat(40), "after"), records(reopened));
            }
        }
    }

    /** Want of memory, say: it strikes at each write of a record, which is appended whole or in parts. */
    @Test
    void errorAtAnyPointLeavesNoPartialRecord() throws IOException {
        Wal wal = open(directory, "boot");
        append(wal, "before");
        List<String> files = Logs.files(directory);
        for (int good = 0; good < 2; good++) {
            failWithErrorAfter(good);
            assertThrows(OutOfMemoryError.class, () -> append(wal, "whole"));
            directory.heal();
            assertEquals(files, Logs.files(directory));
            failWithErrorAfter(good);
            assertThrows(OutOfMemoryError.class, () -> {
                wal.appendPart(bytes("part"), 4);
                wal.appendPart(bytes("part"), 0);
            });
            directory.heal();
            assertEquals(files, Logs.files(directory));
        }
        wal.appendPart(bytes("part"), 0);
        failWithErrorAfter(0);
        assertThrows(OutOfMemoryError.class, () -> wal.completeParts(0, 7));
        directory.heal();
        assertEquals(files, Logs.files(directory));
        append(wal, "after");
        directory.kill();
        try (Wal reopened = open(directory, "boot")) {
            assertEquals(List.of("before", "after"), records(reopened));
        }
    }

    private void failWithErrorAfter(int goodWrites) {
        AtomicInteger left = new AtomicInteger(goodWrites);
        directory.fault((what, name) -> {
            if (what == Operation.WRITE && left.getAndDecrement() == 0) {
                throw new OutOfMemoryError("simulated");
            }
        });
    }

    /** It may hide that the sync failed. */
    @Test
    void errorInASyncStopsTheLog() throws IOException {
        Wal wal = open(directory, "boot");
        append(wal, "in doubt");
        directory.fault((what, name) -> {
            if (what == Operation.SYNC) {
                throw new OutOfMemoryError("simulated");
            }
        });
        assertThrows(WalFailedException.class, wal::sync);
        directory.heal();
        assertThrows(WalFailedException.class, wal::sync);
        assertEquals(1000, wal.durable());
    }

    @Test
    void fullDiskDuringRollIsRetriedWithTheNextAppend() throws IOException {
        for (int room = 0; room < 32 + 30 + 32; room++) {
            SimulatedDirectory fresh = new SimulatedDirectory(room);
            Wal wal = open(fresh, "boot");
            append(wal, "a".repeat(50));
            fresh.capacity(room
                    + fresh.list().stream()
                            .mapToLong(name -> fresh.content(name).length)
                            .sum());
            assertThrows(IOException.class, () -> append(wal, "b".repeat(30)));
            fresh.heal();
            append(wal, "c", "d");
            fresh.kill();
            Wal reopened = open(fresh, "boot");
            assertEquals(List.of("a".repeat(50), "c", "d"), records(reopened));
            assertEquals(2, reopened.segments());
            reopened.close();
        }
    }

    @Test
    void fullDiskAtCloseOfHalfDoneRollLeavesCleanLog() throws IOException {
        Wal wal = open(directory, "boot");
        append(wal, "a".repeat(50));
        wal.sync();
        directory.capacity(used() + 5);
        assertThrows(IOException.class, () -> append(wal, "b".repeat(30)));
        directory.heal();
        wal.close();
        directory.losePower(0.5, 1);
        try (Wal reopened = open(directory, "next boot")) {
            assertTrue(reopened.recovery().closedCleanly());
            assertEquals(List.of("a".repeat(50)), records(reopened));
        }
    }

    @Test
    void failedWriteThatCannotBeUndoneStopsTheLog() throws IOException {
        Wal wal = open(directory, "boot");
        append(wal, "before");
        List<IOException> told = new ArrayList<>();
        wal.onFailure(told::add);
        directory.fault((what, name) -> {
            if ((what == Operation.WRITE && name.endsWith(".side")) || what == Operation.TRUNCATE) {
                throw new IOException("simulated " + what);
            }
        });
        assertThrows(RecordInDoubtException.class, () -> append(wal, "lost"));
        directory.heal();
        assertThrows(WalFailedException.class, () -> append(wal, "refused"));
        assertThrows(WalFailedException.class, wal::sync);
        assertThrows(WalFailedException.class, () -> wal.identity(WalIdentity.of("x")));
        assertEquals(1, told.size());
        assertEquals(List.of("before"), records(wal), "reading goes on");
        wal.close();
        directory.kill();
        try (Wal reopened = open(directory, "boot")) {
            assertFalse(reopened.recovery().closedCleanly());
            assertEquals(List.of("before"), records(reopened));
        }
    }

    @Test
    void failedSyncIsNeverRetried() throws IOException {
        for (String suffix : List.of(".log", ".side")) {
            SimulatedDirectory fresh = new SimulatedDirectory(4);
            Wal wal = open(fresh, "boot");
            append(wal, "durable");
            wal.sync();
            append(wal, "in doubt");
            fresh.fault((what, name) -> {
                if (what == Operation.SYNC && name.endsWith(suffix)) {
                    throw new IOException("simulated sync");
                }
            });
            assertThrows(WalFailedException.class, wal::sync);
            fresh.heal();
            long syncs = fresh.count(Operation.SYNC);
            assertThrows(WalFailedException.class, wal::sync);
            assertThrows(WalFailedException.class, () -> append(wal, "more"));
            assertEquals(1007, wal.durable());
            assertEquals(1015, wal.end());
            assertTrue(wal.failure() != null);
            assertEquals(syncs, fresh.count(Operation.SYNC));
            wal.close();
            fresh.losePower(1, 512);
            try (Wal reopened = open(fresh, "next boot")) {
                assertEquals(1007, reopened.end());
                assertEquals(List.of("durable"), records(reopened));
            }
        }
    }

    /** Two records, the first durable, the second not, since its sync failed and dropped what it should have written. */
    private static SimulatedDirectory withFailedSync(String suffix, boolean closed) throws IOException {
        SimulatedDirectory fresh = new SimulatedDirectory(4);
        Wal wal = open(fresh, "boot");
        append(wal, "durable");
        wal.sync();
        append(wal, "in doubt", "d".repeat(60));
        fresh.fault((what, name) -> {
            if (what == Operation.SYNC && name.endsWith(suffix)) {
                throw new IOException("simulated sync");
            }
        });
        assertThrows(WalFailedException.class, wal::sync);
        fresh.heal();
        if (closed) {
            wal.close();
        }
        fresh.kill();
        return fresh;
    }

    @Test
    void restartMakesDurableWhatAFailedSyncLeftInThePageCache() throws IOException {
        for (String suffix : List.of("1000.log", "1000.side", "1015.log", "1015.side")) {
            for (boolean closed : List.of(true, false)) {
                SimulatedDirectory fresh = withFailedSync(suffix, closed);
                List<String> all = List.of("durable", "in doubt", "d".repeat(60));
                Wal wal = open(fresh, "boot");
                assertEquals(all, records(wal));
                assertEquals(1075, wal.durable());
                fresh.losePower(0, 512);
                try (Wal reopened = open(fresh, "next boot")) {
                    assertEquals(all, records(reopened), suffix);
                }
            }
        }
    }

    @Test
    void footerWhoseSyncFailedIsDurableAfterARestart() throws IOException {
        Wal wal = open(directory, "boot");
        append(wal, "a".repeat(60), "b".repeat(60));
        long[] syncs = {0};
        directory.fault((what, name) -> {
            if (what == Operation.SYNC && name.endsWith("1000.side") && ++syncs[0] == 2) {
                throw new IOException("simulated sync of the footer");
            }
        });
        assertThrows(WalFailedException.class, wal::sync);
        directory.heal();
        directory.kill();
        open(directory, "boot").close();
        directory.losePower(0, 512);
        assertEquals(3 * 32, directory.content("00000000000000001000.side").length, "header, entry, footer");
        try (Wal reopened = open(directory, "next boot")) {
            assertEquals(List.of("a".repeat(60), "b".repeat(60)), records(reopened));
        }
    }

    /** Some file systems read such pages from the disk again, long before the machine is restarted. */
    @Test
    void afterAFailedSyncATailMayBeMissingWithoutAReboot() throws IOException {
        SimulatedDirectory fresh = withFailedSync("1000.log", true);
        fresh.losePower(0, 512);
        try (Wal reopened = open(fresh, "boot")) {
            assertEquals(List.of("durable"), records(reopened));
            assertFalse(reopened.recovery().sameBoot(), "the page cache proves nothing");
        }
    }

    @Test
    void failedDirectorySyncStopsTheLog() throws IOException {
        Wal wal = open(directory, "boot");
        append(wal, "a".repeat(60), "b".repeat(60));
        failOn(Operation.SYNC_DIRECTORY, "");
        WalFailedException failed = assertThrows(WalFailedException.class, wal::sync);
        assertSame(wal.failure(), failed.getCause());
        assertEquals(1000, wal.durable());
    }

    @Test
    void fullDiskDefersSealingAndKeepsTheWalDurable() throws IOException {
        Wal wal = open(directory, "boot");
        append(wal, "a".repeat(60), "b".repeat(60));
        directory.capacity(used() + 31);
        wal.sync();
        assertEquals(wal.end(), wal.durable());
        assertEquals(1, wal.rolled());
        directory.heal();
        wal.sync();
        assertEquals(0, wal.rolled());
        assertTrue(wal.segmentList().all()[0].sealed());
    }

    @Test
    void identityThatCannotBeWrittenStaysTheOldOne() throws IOException {
        Wal wal = open(directory, "boot");
        failOn(Operation.CREATE, WalState.TEMPORARY);
        assertThrows(IOException.class, () -> wal.identity(WalIdentity.of("next")));
        assertEquals(Logs.ID, wal.identity().id());
        assertNull(wal.failure());
        directory.heal();
        failOn(Operation.SYNC_DIRECTORY, "");
        assertThrows(WalFailedException.class, () -> wal.identity(WalIdentity.of("next")));
        assertEquals(Logs.ID, wal.identity().id());
    }

    @Test
    void failedRetentionIsRetried() throws IOException {
        Wal wal = open(directory, "boot");
        for (int i = 0; i < 10; i++) {
            append(wal, "r".repeat(60));
        }
        wal.sync();
        wal.floor(1300);
        wal.retention(1, 0);
        failOn(Operation.CREATE, WalState.TEMPORARY);
        assertThrows(IOException.class, () -> wal.retain(0));
        directory.heal();
        failOn(Operation.DELETE, ".log");
        assertThrows(IOException.class, () -> wal.retain(0));
        directory.heal();
        wal.retain(0);
        assertEquals(1300, wal.start());
        assertFalse(directory.list().contains("00000000000000001240.log"));
        directory.kill();
        try (Wal reopened = open(directory, "boot")) {
            assertEquals(1300, reopened.start());
            assertEquals(5, Logs.records(reopened).size());
        }
    }

    @Test
    void listenerThatThrowsDoesNotUndoTheAppend() throws IOException {
        Wal wal = open(directory, "boot");
        wal.onAppend(() -> {
            throw new IllegalStateException("listener");
        });
        wal.onAppend(() -> {
            throw new StackOverflowError("listener");
        });
        append(wal, "kept");
        assertEquals(List.of("kept"), records(wal));
    }

    @Test
    void closedLogRefusesToWrite() throws IOException {
        Wal wal = open(directory, "boot");
        wal.close();
        wal.close();
        assertThrows(IOException.class, () -> append(wal, "late"));
        assertThrows(IOException.class, () -> wal.policy(SyncPolicy.NO));
        assertThrows(IOException.class, () -> wal.retain(0));
    }

    @Test
    void refusesEmptyRecord() throws IOException {
        try (Wal wal = open(directory, "boot")) {
            assertThrows(IllegalArgumentException.class, () -> append(wal, ""));
        }
    }
}
