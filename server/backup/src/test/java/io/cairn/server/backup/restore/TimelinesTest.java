package io.cairn.server.backup.restore;

import static io.cairn.server.backup.archive.SampleArchive.RECORD_BYTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.SlotRanges;
import io.cairn.server.backup.archive.Archive;
import io.cairn.server.backup.archive.Catalog;
import io.cairn.server.backup.archive.ChainLink;
import io.cairn.server.backup.archive.LogPart;
import io.cairn.server.backup.archive.Manifest;
import io.cairn.server.backup.archive.Moments;
import io.cairn.server.backup.archive.Origin;
import io.cairn.server.backup.archive.Outage;
import io.cairn.server.backup.archive.Pruning;
import io.cairn.server.backup.archive.SampleArchive;
import io.cairn.server.backup.archive.Timeline;
import io.cairn.server.backup.archive.Verification;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which base backup and WAL a restore chooses, and what prune keeps, after resets, gaps and wrong clocks. */
final class TimelinesTest {
    private static final long HOUR = 3_600_000;
    private static final String HISTORY = SampleArchive.history(10);
    private static final ChainLink START = ChainLink.unchained(0);

    @TempDir
    private Path directory;

    private SampleArchive sample;

    @BeforeEach
    void makeArchive() throws IOException {
        sample = new SampleArchive(directory);
    }

    private RestorePlan plan(Target target) throws IOException {
        return RestorePlanner.plan(Catalog.read(sample.archive), target, Long.MAX_VALUE);
    }

    private static Target until(long millis) {
        return new Target(0, null, millis, -1, null);
    }

    private static Target timeline(int number) {
        return new Target(number, null, -1, -1, null);
    }

    private void assertRefused(String reason, Target target) {
        String message = String.valueOf(
                assertThrows(IOException.class, () -> plan(target)).getMessage());
        assertTrue(message.contains(reason), message);
    }

    private static void assertNote(String text, RestorePlan plan) {
        assertTrue(plan.notes().stream().anyMatch(note -> note.contains(text)), plan.notes()::toString);
    }

    private List<String> faults() throws IOException {
        return Verification.of(sample.archive, (files, ofFiles) -> {}).faults();
    }

    private void prune(int keep) throws IOException {
        Pruning.run(sample.archive, keep, Long.MAX_VALUE);
    }

    @Test
    void aBaseBackupOfAnAbandonedTimelineIsNotCombinedWithTheNewOne() throws IOException {
        Manifest shared = sample.first(HISTORY, 0, 0, 20);
        LogPart common = sample.part(HISTORY, START, 100);
        LogPart abandoned = sample.part(HISTORY, common.end(), 200);
        Manifest abandonedBase = sample.base(abandoned, 250);
        sample.part(HISTORY, abandoned.end(), 300, 310, 320);
        LogPart afterReset = sample.part(HISTORY, common.end(), 400);
        LogPart last = sample.part(HISTORY, afterReset.end(), 500);

        RestorePlan latest = plan(Target.LATEST);
        assertEquals(shared, latest.base());
        assertEquals(List.of(common, afterReset, last), latest.parts());
        assertNote("diverges", latest);
        assertEquals(abandonedBase, plan(timeline(1)).base());
        assertEquals(abandonedBase, plan(until(305)).base());
        assertEquals(afterReset.to(), plan(until(450)).position());
        assertNote("also exists in timeline 1", plan(new Target(0, null, -1, afterReset.to(), null)));
        assertEquals(List.of(), faults());

        prune(1);
        assertEquals(latest.parts(), plan(Target.LATEST).parts());
        assertEquals(List.of(shared), Catalog.read(sample.archive).bases());
        assertEquals(List.of(), faults());
    }

    @Test
    void aResetToBeforeWhatWasPrunedDoesNotRestoreTheAbandonedTimeline() throws IOException {
        sample.first(HISTORY, 0, 0, 20);
        LogPart common = sample.part(HISTORY, START, 100);
        LogPart abandoned = sample.part(HISTORY, common.end(), 200, 210, 220);
        sample.base(abandoned, 250);
        prune(1);
        LogPart afterReset = sample.part(HISTORY, common.end(), 400);
        assertRefused("has no base backup", Target.LATEST);
        assertEquals(1, faults().size());
        Manifest current = sample.base(afterReset, 450);
        prune(1);
        assertEquals(current, plan(Target.LATEST).base());
    }

    @Test
    void aNewHistoryWithOldDataDoesNotAnswerForTheTimeBeforeIt() throws IOException {
        sample.first(HISTORY, 0, 0, 20);
        sample.part(HISTORY, START, 100, 200, 300);
        Manifest afterReset = sample.first(SampleArchive.history(400), RECORD_BYTES, 100, 410);
        assertEquals(2 * RECORD_BYTES, plan(until(250)).position());
        assertEquals(afterReset, plan(until(405)).base());
        assertEquals(afterReset, plan(Target.LATEST).base());
    }

    @Test
    void theBaseBackupOfAFullResyncDoesNotAnswerForTheTimeBeforeIt() throws IOException {
        Manifest before = sample.first(HISTORY, 0, 0, 20);
        sample.part(HISTORY, START, 100, 200);
        sample.first(SampleArchive.history(400), 5, 0, 410);
        assertEquals(before, plan(until(150)).base());
        assertRefused("before the oldest base backup", until(15));
    }

    @Test
    void baseBackupsAreOrderedByOffsetWhateverTheClockSaid() throws IOException {
        LogPart first = sample.part(HISTORY, START, 100);
        sample.base(first, 100 + HOUR);
        LogPart second = sample.part(HISTORY, first.end(), 200);
        Manifest latest = sample.base(second, 250);
        assertEquals(latest, plan(Target.LATEST).base());
        assertEquals(1, Pruning.run(sample.archive, 1, 300).bases());
        assertEquals(List.of(latest), Catalog.read(sample.archive).bases());
        assertEquals(List.of(), faults());
    }

    @Test
    void historiesAreOrderedByTheLogicalClock() throws IOException {
        sample.first(SampleArchive.history(HOUR), 100, HOUR, HOUR);
        Manifest latest = sample.first(SampleArchive.history(HOUR + 1), 0, 200, 200);
        assertNote("later timestamps", plan(Target.LATEST));
        prune(1);
        assertEquals(latest, plan(Target.LATEST).base());
    }

    @Test
    void historiesThatTwoServersWroteAtOnceNeedAChoice() throws IOException {
        Manifest live = sample.first(HISTORY, 0, 0, 20);
        LogPart early = sample.part(HISTORY, START, 100);
        Manifest copy = sample.first(Moments.fileName(200) + "-11111111", 5, 100, 210);
        assertEquals(copy, plan(Target.LATEST).base(), "the first server may have been lost");
        sample.part(HISTORY, early.end(), 205);
        assertRefused("two servers share the archive", Target.LATEST);
        assertEquals(live, plan(timeline(1)).base());
        assertEquals(1, faults().size());
        assertThrows(IOException.class, () -> prune(1));

        Manifest claimed = sample.first(Moments.fileName(400) + "-22222222", 28, 205, 410);
        prune(1);
        assertEquals(claimed, plan(Target.LATEST).base());
    }

    @Test
    void forksThatTwoCopiesOfAServerWroteAtOnceNeedAChoice() throws IOException {
        sample.first(HISTORY, 0, 0, 20);
        LogPart common = sample.part(HISTORY, START, 100);
        LogPart live = sample.part(HISTORY, common.end(), 200, 400);
        sample.part(HISTORY, common.end(), 300, 500);
        assertRefused("two servers share the archive", Target.LATEST);
        assertEquals(List.of(common, live), plan(timeline(1)).parts());
    }

    @Test
    void aStandaloneBaseBackupDoesNotHideLaterWal() throws IOException {
        Manifest base = sample.first(HISTORY, 0, 0, 20);
        sample.standalone(50);
        LogPart part = sample.part(HISTORY, START, 100);
        prune(1);
        assertEquals(base, plan(Target.LATEST).base());
        assertEquals(part.to(), plan(Target.LATEST).position());
    }

    @Test
    void aTimeInAGapIsRefused() throws IOException {
        sample.first(HISTORY, 0, 0, 20);
        LogPart part = sample.part(HISTORY, START, 100);
        sample.first(SampleArchive.history(400), 1000, 390, 410);
        assertRefused("is in a gap", until(200));
        assertEquals(part.to(), plan(timeline(1)).position());
    }

    @Test
    void aTimeAfterTheEndIsRefused() throws IOException {
        sample.first(HISTORY, 0, 0, 20);
        sample.part(HISTORY, START, 100);
        String end = "after the end of the archive, which reaches " + Moments.text(100) + ", offset 14";
        assertRefused(end, until(101));
        assertRefused(end, new Target(1, null, 101, -1, null));
        assertRefused(end, new Target(0, null, 101, -1, "PING"));
        assertEquals(RECORD_BYTES, plan(until(100)).position());
        assertNote(end, RestorePlanner.preview(Catalog.read(sample.archive), until(101), Long.MAX_VALUE));

        sample.first(SampleArchive.history(400), 5, 0, 410);
        assertRefused("after the end of timeline 1", until(200));
    }

    @Test
    void aHeartbeatCoversIdleTimeOnlyAtTheEndOfItsTimeline() throws IOException {
        sample.first(HISTORY, 0, 0, 20);
        sample.heartbeat(HISTORY, START, 50);
        assertEquals(50, plan(until(50)).momentMillis());
        LogPart part = sample.part(HISTORY, START, 100);
        LogPart last = sample.part(HISTORY, part.end(), 200);
        Path heartbeat = sample.heartbeat(HISTORY, last.end(), 500);
        assertEquals(last.to(), plan(until(500)).position());
        assertRefused("reaches " + Moments.text(500), until(501));

        last.file().delete(); // as in a copy of the archive that is not complete yet
        assertRefused("reaches " + Moments.text(100), until(300));
        sample.part(HISTORY, part.end(), 210); // another write at the same offset
        assertRefused("reaches " + Moments.text(210), until(300));

        Files.writeString(heartbeat, "cairn heartbeat 1\n");
        assertNote("may reach a later time", plan(Target.LATEST));
    }

    @Test
    void pruningDeletesTheHeartbeatWithItsHistory() throws IOException {
        sample.first(HISTORY, 0, 0, 20);
        Path former = sample.heartbeat(HISTORY, sample.part(HISTORY, START, 100).end(), 200);
        String next = SampleArchive.history(400);
        LogPart part = sample.part(next, ChainLink.unchained(50), 405);
        sample.base(part, 410);
        sample.heartbeat(next, part.end(), 500);
        prune(1);
        assertFalse(Files.exists(former));
        assertEquals(part.to(), plan(until(500)).position());
    }

    @Test
    void aTimeAtWhichAReplicaLackedWritesIsRefused() throws IOException {
        sample.first(HISTORY, 0, 0, 20);
        LogPart before = sample.part(HISTORY, START, 100);
        LogPart lagging = sample.part(HISTORY, before.end(), List.of(new Outage(150, 401)), 400);
        assertRefused("reaches " + Moments.text(150), until(450));
        sample.part(HISTORY, lagging.end(), List.of(new Outage(150, 510)), 500, 600);
        assertEquals(before.to(), plan(until(150)).position());
        assertRefused("from " + Moments.text(150) + " to " + Moments.text(510), until(151));
        assertRefused("--offset " + lagging.to(), until(450));
        assertEquals(3 * RECORD_BYTES, plan(until(510)).position());
    }

    @Test
    void theSlotsAreThoseOfTheRestoredPoint() throws IOException {
        sample.server(new Origin(null, new BitSet(), false), "id", 0);
        Manifest base = sample.first(HISTORY, 0, 0, 20); // before the cluster was created
        sample.server(new Origin(null, SlotRanges.of("0-99"), false), "id", 0);
        LogPart first = sample.part(HISTORY, START, 100);
        sample.server(new Origin(null, SlotRanges.of("0-49"), false), "id", 0);
        LogPart second = sample.part(HISTORY, first.end(), 200);
        sample.server(new Origin(null, SlotRanges.of("0-9 20"), false), "id", 0);
        sample.heartbeat(HISTORY, second.end(), 300);
        Timeline timeline = plan(Target.LATEST).timeline();
        assertEquals(SlotRanges.of("0-99"), timeline.slotsAt(base, 0));
        assertEquals(SlotRanges.of("0-99"), timeline.slotsAt(base, first.to()));
        assertEquals(SlotRanges.of("0-49"), timeline.slotsAt(base, first.to() + 1));
        assertEquals(SlotRanges.of("0-9 20"), timeline.slotsAt(base, second.to()));
    }

    @Test
    void aTimeThatTheClockPassedTwiceIsRefused() throws IOException {
        sample.first(HISTORY, 0, 0, 20);
        LogPart first = sample.part(HISTORY, START, 100, HOUR);
        sample.part(HISTORY, first.end(), 200, 300);
        assertRefused("choose --offset 14 or --offset 42", until(250));
        assertEquals(RECORD_BYTES, plan(until(150)).position());
    }

    @Test
    void timestampsBeforeTheBaseBackupDoNotStopTheReplay() throws IOException {
        LogPart part = sample.part(HISTORY, START, 100, 200, 150, 160, 300);
        sample.base(new Manifest.Lineage(HISTORY, part.end(), "", 155), 3 * RECORD_BYTES, 150, 155);
        assertEquals(4 * RECORD_BYTES, plan(until(180)).position());
    }

    @Test
    void aMissingPartBlocksOnlyTheTargetsAfterIt() throws IOException {
        sample.first(HISTORY, 0, 0, 20);
        LogPart first = sample.part(HISTORY, START, 100, 110);
        LogPart lost = sample.part(HISTORY, first.end(), 200);
        LogPart last = sample.part(HISTORY, lost.end(), 300);
        lost.file().delete();
        String missing = lost.file() + " is missing";
        for (Target target : List.of(Target.LATEST, until(250), until(350), new Target(0, null, -1, -1, "PING"))) {
            assertRefused(missing, target);
        }
        assertEquals(RECORD_BYTES, plan(until(105)).position());
        assertEquals(first.to(), plan(timeline(1)).position());
        sample.base(new Manifest.Lineage(HISTORY, last.end(), Moments.fileName(20), 350), last.to(), 300, 350);
        assertEquals(last.to(), plan(Target.LATEST).position());
        assertTrue(faults().toString().contains(missing), faults().toString());
    }

    @Test
    void aMissingLastPartIsFoundIfABaseBackupNamesIt() throws IOException {
        LogPart part = sample.part(HISTORY, START, 100, 200);
        sample.base(new Manifest.Lineage(HISTORY, part.end(), "", 150), RECORD_BYTES, 100, 150);
        part.file().delete();
        assertRefused("is missing", Target.LATEST);
        assertEquals(1, faults().size());
    }

    @Test
    void aLastPartThatIsListedButCannotBeOpenedIsNotTakenForPruned() throws IOException {
        sample.first(HISTORY, 0, 0, 20);
        Path part = sample.root.resolve(Archive.partName(sample.part(HISTORY, START, 100)));
        Files.delete(part);
        Files.createSymbolicLink(part, directory.resolve("unmounted"));
        assertRefused("is listed, but is missing", Target.LATEST);
        assertEquals(1, faults().size());
    }

    /** Version 1 could archive a base backup ahead of its WAL, which an upgraded server then sends in version 2. */
    @Test
    void aBaseBackupWithoutAnAnchorKeepsItsWalThroughAPrune() throws IOException {
        LogPart first = sample.part(HISTORY, START, 100);
        sample.base(new Manifest.Lineage(HISTORY, null, "", 150), first.to(), 100, 150);
        LogPart second = sample.part(HISTORY, first.end(), 200);
        prune(1);
        assertEquals(List.of(second), plan(Target.LATEST).parts());
    }

    @Test
    void anArchiveWithoutABaseBackupDoesNotVerify() throws IOException {
        assertEquals(1, faults().size());
        LogPart part = sample.part(HISTORY, START, 100);
        assertEquals(1, faults().size());
        prune(1);
        assertTrue(part.file().exists(), "its base backup may be in progress");
    }
}
