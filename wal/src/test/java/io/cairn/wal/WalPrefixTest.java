package io.cairn.wal;

import static io.cairn.wal.Logs.append;
import static io.cairn.wal.Logs.open;
import static io.cairn.wal.Logs.records;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.wal.simulation.Fault;
import io.cairn.wal.simulation.SimulatedDirectory;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the use of a prefix of a WAL as a separate WAL. */
class WalPrefixTest {
    private static final String LONG = "x".repeat(60); // a segment each

    private final SimulatedDirectory directory = new SimulatedDirectory(1);
    private final SimulatedDirectory copied = new SimulatedDirectory(2);

    /** Copies up to a position; the copy survives a power cut, and its owner writes on. */
    private Wal copy(Wal wal, long to, int db) throws IOException {
        wal.copyTo(copied, to, db, wal.identity().cutAt(to));
        copied.losePower(0, 512);
        Wal copy = open(copied, "next boot");
        assertEquals(to, copy.end());
        assertEquals(wal.start(), copy.start());
        assertEquals(db, copy.streamDbAt(to));
        return copy;
    }

    @Test
    void endsWithinARecordAndAcceptsAppends() throws IOException {
        Wal wal = open(directory, "boot");
        append(wal, LONG, "first", "second", LONG);
        Wal copy = copy(wal, 1068, 3);
        assertEquals(List.of(LONG, "first", "sec"), records(copy));
        append(copy, "other", LONG);
        copy.close();
        assertEquals(List.of(LONG, "first", "sec", "other", LONG), records(open(copied, "next boot")));
        assertEquals(List.of(LONG, "first", "second", LONG), records(wal), "what was copied");
    }

    /** At the start, at each end of a segment, at the end of a record, and at the log's end. */
    @Test
    void endsAnywhere() throws IOException {
        for (long to : new long[] {1000, 1060, 1120, 1125, 1131, 1191}) {
            SimulatedDirectory from = new SimulatedDirectory(to);
            Wal wal = open(from, "boot");
            append(wal, LONG, LONG, "first", "second", LONG);
            SimulatedDirectory target = new SimulatedDirectory(3);
            wal.copyTo(target, to, 0, wal.identity());
            Wal copy = open(target, "boot");
            assertEquals(to, copy.end());
            append(copy, "more");
            List<String> all = records(copy);
            assertEquals("more", all.get(all.size() - 1));
            assertEquals(to - 1000 + 4, String.join("", all).length());
        }
    }

    @Test
    void sharesFilesOfCompleteSegmentsWithoutChangingThem() throws IOException {
        Wal wal = open(directory, "boot");
        append(wal, LONG, LONG, "end");
        wal.sync();
        List<String> before = Logs.files(directory);
        Wal copy = copy(wal, 1120, 0);
        append(copy, LONG, LONG);
        copy.sync();
        copy.retention(60, 0);
        copy.floor(copy.end());
        copy.retain(0);
        assertTrue(copy.start() > 1060);
        copy.close();
        assertEquals(before, Logs.files(directory));
    }

    @Test
    void identityIsTruncatedToo() {
        WalIdentity identity = WalIdentity.of("one").continuedAs("two", 500).continuedAs("three", 900);
        assertEquals(
                new WalIdentity(
                        "three", List.of(new WalIdentity.Former("two", 700), new WalIdentity.Former("one", 500))),
                identity.cutAt(700));
    }

    /** What a failed sync has not made durable is written once more, to files of the copy. */
    @Test
    void holdsAllOfAFailedLog() throws IOException {
        Wal wal = failed();
        Wal copy = copy(wal, wal.end(), wal.streamDbAt(wal.end()));
        assertEquals(List.of(LONG, "first", "second", LONG, LONG, "last"), records(copy));
    }

    /** The kernel may have let go of it, and read something else from the disk. */
    @Test
    void isRefusedIfTheFailedLogHasLostSomething() throws IOException {
        Wal wal = failed();
        directory.flipBit(SideFormat.logName(1060), 8 * 7);
        wal.copyTo(copied, wal.end(), 0, wal.identity());
        assertThrows(CorruptWalException.class, () -> open(copied, "boot"));
    }

    private Wal failed() throws IOException {
        Wal wal = open(directory, "boot");
        append(wal, LONG, "first");
        wal.sync();
        append(wal, "second", LONG, LONG, "last");
        directory.fault((what, name) -> {
            if (what == Fault.Operation.SYNC) {
                throw new IOException("Input/output error");
            }
        });
        assertThrows(WalFailedException.class, wal::sync);
        directory.heal();
        return wal;
    }
}
