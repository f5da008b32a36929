package io.cairn.wal;

import static io.cairn.wal.Logs.append;
import static io.cairn.wal.Logs.files;
import static io.cairn.wal.Logs.options;
import static io.cairn.wal.Logs.records;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.wal.simulation.SimulatedDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests segments that were deleted externally. The WAL starts after them if they are the oldest and are not needed.
 *
 * <p>The log under test has a record of 60 bytes in each of its segments at 1000, 1060 and 1120, and one of 10 in the active one at 1180.
 */
class DeletedSegmentsTest {
    private static final List<String> RECORDS = List.of("a".repeat(60), "b".repeat(60), "c".repeat(60), "d".repeat(10));

    private final SimulatedDirectory directory = new SimulatedDirectory(1);
    private String boot = "boot";

    private void fill(boolean closed) throws IOException {
        Wal wal = open(1000);
        wal.identity(wal.identity().continuedAs(Logs.NEXT_ID, 1060));
        append(wal, RECORDS.toArray(String[]::new));
        wal.sync();
        if (closed) {
            wal.close();
        } else {
            directory.kill();
        }
    }

    private Wal open(long neededFrom) throws IOException {
        return Wal.open(
                directory,
                options(64, SyncPolicy.EVERYSEC, boot),
                () -> 5,
                neededFrom,
                3,
                () -> Logs.ID,
                TornBytes.DISCARD);
    }

    /** Deletes files of segments, as {@code rm} does with a pattern. */
    private void delete(String suffix, long... bases) {
        for (long base : bases) {
            for (String name : List.of(SideFormat.logName(base), SideFormat.sideName(base))) {
                if (name.endsWith(suffix)) {
                    directory.remove(name);
                }
            }
        }
    }

    private void assertBeginsAt(long start, long neededFrom, List<String> expected) throws IOException {
        ExaminedWal examined = ExaminedWal.of(directory, options(64, SyncPolicy.EVERYSEC, boot), neededFrom);
        assertEquals(start, examined.start());
        try (Wal wal = open(neededFrom)) {
            assertEquals(start, wal.start());
            assertEquals(start, wal.segmentList().all()[0].base());
            assertEquals(1190, wal.end());
            assertEquals(expected, records(wal));
            assertThrows(WalTruncatedException.class, () -> wal.reader(start - 1));
            assertThrows(WalTruncatedException.class, () -> wal.pin(start - 1));
            assertEquals(
                    start > 1060 ? List.of() : List.of(Logs.ID),
                    wal.identity().formers().stream()
                            .map(WalIdentity.Former::id)
                            .toList());
            append(wal, "next");
        }
        assertTrue(directory.list().stream()
                .allMatch(name -> SideFormat.baseOf(name) < 0 || SideFormat.baseOf(name) >= start));
        try (Wal wal = open(0)) {
            assertEquals(start, wal.start(), "from now on nothing is missing");
            assertEquals("next", records(wal).get(expected.size()));
        }
    }

    private void assertRefused(long neededFrom) {
        List<String> before = files(directory);
        assertThrows(CorruptWalException.class, () -> open(neededFrom));
        assertEquals(before, files(directory));
    }

    @Test
    void startsAfterAMissingOldestSegment() throws IOException {
        for (boolean closed : new boolean[] {false, true}) {
            for (String suffix : List.of("", ".log", ".side")) {
                DeletedSegmentsTest fresh = new DeletedSegmentsTest();
                fresh.fill(closed);
                fresh.delete(suffix, 1000);
                fresh.assertRefused(1059);
                fresh.assertBeginsAt(1060, 1060, RECORDS.subList(1, 4));
            }
        }
    }

    @Test
    void opensWithOnlyTheNewestSegment() throws IOException {
        for (boolean closed : new boolean[] {false, true}) {
            DeletedSegmentsTest fresh = new DeletedSegmentsTest();
            fresh.fill(closed);
            fresh.delete(".log", 1000, 1060, 1120);
            fresh.assertRefused(1179);
            fresh.assertBeginsAt(1180, 1185, RECORDS.subList(3, 4));
        }
    }

    @Test
    void needsNoSegmentAfterACleanClose() throws IOException {
        fill(true);
        delete(".log", 1000, 1060, 1120, 1180);
        assertRefused(1189);
        assertBeginsAt(1190, 1190, List.of());
        try (Wal wal = open(0)) {
            assertEquals(3, wal.streamDbAt(1190));
        }
    }

    @Test
    void refusesToOpenWithoutTheNewestSegment() throws IOException {
        for (boolean closed : new boolean[] {false, true}) {
            for (String suffix : List.of("", ".log", ".side")) {
                DeletedSegmentsTest fresh = new DeletedSegmentsTest();
                fresh.fill(closed);
                fresh.delete(suffix, 1180);
                fresh.assertRefused(1000);
                fresh.assertRefused(1180);
                fresh.assertRefused(1190);
                fresh.boot = "next";
                fresh.assertRefused(1180);
            }
        }
    }

    /** What a power cut leaves of a segment that had just begun, and what a start leaves that dies while it makes it anew. */
    @Test
    void recreatesANewestSegmentThatHadJustBeenStarted() throws IOException {
        byte[] header = SideFormat.header(new SideFormat.Header(1180, 7, 0)).array();
        byte[] nothing = {};
        for (byte[][] files : new byte[][][] {
            {nothing, nothing},
            {nothing, new byte[10]},
            {new byte[SideFormat.SLOT], nothing},
            {header, nothing},
            {header, null},
            {nothing, null},
            {null, nothing}
        }) {
            DeletedSegmentsTest fresh = new DeletedSegmentsTest();
            fresh.fill(false);
            fresh.delete("", 1180);
            fresh.boot = "next";
            if (files[0] != null) {
                fresh.directory.replace(SideFormat.sideName(1180), files[0]);
            }
            if (files[1] != null) {
                fresh.directory.replace(SideFormat.logName(1180), files[1]);
            }
            try (Wal wal = fresh.open(1000)) {
                assertEquals(RECORDS.subList(0, 3), records(wal));
                append(wal, "next");
            }
        }
    }

    /** After a power cut an earlier version may have left what a deletion leaves, so its owner decides. */
    @Test
    void opensIfAnEmptyFileReplacesTheNewestSegment() throws IOException {
        for (String suffix : List.of("", ".log", ".side")) {
            DeletedSegmentsTest fresh = new DeletedSegmentsTest();
            fresh.fill(false);
            fresh.delete(suffix, 1180);
            fresh.directory.replace(SideFormat.logName(1180), new byte[0]);
            fresh.assertRefused(1180);
            fresh.boot = "next";
            try (Wal wal = fresh.open(1000)) {
                assertEquals(RECORDS.subList(0, 3), records(wal));
            }
        }
    }

    @Test
    void refusesAHoleInTheMiddle() throws IOException {
        for (long missing : new long[] {1060, 1120}) {
            DeletedSegmentsTest fresh = new DeletedSegmentsTest();
            fresh.fill(true);
            fresh.delete("", missing);
            fresh.assertRefused(1000);
            fresh.assertRefused(1190);
        }
    }

    @Test
    void readerOfADeletedSegmentFailsAndOthersContinue() throws IOException {
        try (Wal wal = open(1000)) {
            append(wal, RECORDS.toArray(String[]::new));
            wal.sync();
            ByteBuffer bytes = ByteBuffer.allocate(60);
            try (WalReader behind = wal.reader(1000);
                    WalReader ahead = wal.reader(1120)) {
                delete(".log", 1000, 1060);
                assertEquals(60, behind.read(bytes), "it has the file open");
                assertThrows(CorruptWalException.class, () -> behind.read(bytes.clear()));
                assertEquals(1120, wal.intactFrom());
                assertEquals(60, ahead.read(bytes.clear()));
            }
            delete(".log", 1180);
            assertThrows(CorruptWalException.class, () -> wal.reader(1180));
            append(wal, "next");
            assertEquals(1190, wal.intactFrom());
            assertEquals(List.of("next"), records(wal, 1190), "written where it can be read");
        }
    }

    @Test
    void retentionSkipsMissingSegments() throws IOException {
        fill(true);
        try (Wal wal = open(1000)) {
            delete(".log", 1000);
            delete("", 1060);
            wal.floor(1190);
            wal.retention(1, 0);
            wal.retain(0);
            assertEquals(1180, wal.start());
            assertTrue(directory.list().stream().noneMatch(name -> name.startsWith("000000000000000010")));
        }
    }
}
