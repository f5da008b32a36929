package io.cairn.server.backup.restore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.backup.archive.ArchivedSettings;
import io.cairn.server.backup.archive.Catalog;
import io.cairn.server.backup.archive.ChainLink;
import io.cairn.server.backup.archive.LogPart;
import io.cairn.server.backup.archive.Manifest;
import io.cairn.server.backup.archive.Origin;
import io.cairn.server.backup.archive.Pruning;
import io.cairn.server.backup.archive.SampleArchive;
import io.cairn.server.backup.archive.Verification;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One data set never displaces the backups of another one, and versions of the same data are not taken for two. */
final class DataSetsTest {
    private static final String REAL = "a".repeat(40);
    private static final String OTHER = "b".repeat(40);

    @TempDir
    private Path directory;

    private SampleArchive sample;
    private long millis;

    private record History(Manifest base, LogPart part) {}

    @BeforeEach
    void makeArchive() throws IOException {
        sample = new SampleArchive(directory);
    }

    /** Adds a history with a base backup at an offset, and one write. It begins empty if that offset is 0. */
    private History history(@Nullable String dataSet, String replicationId, long offset) throws IOException {
        Manifest base = baseOnly(dataSet, replicationId, offset);
        return new History(base, sample.part(base.history(), ChainLink.unchained(offset), millis + 2));
    }

    private Manifest baseOnly(@Nullable String dataSet, String replicationId, long offset) throws IOException {
        millis += 100;
        sample.server(new Origin(dataSet, null, false), replicationId, offset);
        return sample.first(SampleArchive.history(millis), offset, 0, millis + 1);
    }

    /** Adds a write and a base backup to a history. */
    private History continued(History history, @Nullable String dataSet) throws IOException {
        millis += 100;
        sample.server(
                new Origin(dataSet, null, false), history.base().identity().id(), 1);
        LogPart part = sample.part(history.base().history(), history.part().end(), millis);
        return new History(sample.base(part, millis + 1), part);
    }

    private Catalog catalog() throws IOException {
        return Catalog.read(sample.archive);
    }

    private RestorePlan plan(Target target) throws IOException {
        return RestorePlanner.plan(catalog(), target, Long.MAX_VALUE);
    }

    private static Target timeline(int number) {
        return new Target(number, null, -1, -1, null);
    }

    private void assertNeedsChoice() {
        for (Target target : List.of(
                Target.LATEST,
                new Target(0, null, millis, -1, null),
                new Target(0, null, -1, 0, null),
                new Target(0, null, -1, -1, "PING"))) {
            String message = String.valueOf(
                    assertThrows(IOException.class, () -> plan(target)).getMessage());
            assertTrue(message.contains("unrelated data sets") && message.contains("--timeline"), message);
        }
    }

    private void prune(String... discarded) throws IOException {
        Pruning.run(sample.archive, 1, Long.MAX_VALUE, List.of(discarded));
        assertEquals(
                List.of(),
                Verification.of(sample.archive, (files, ofFiles) -> {}).faults());
    }

    @Test
    void noNumberOfOtherBackupsDisplacesADataSet() throws IOException {
        History real = history(REAL, "real", 50);
        History first = history(OTHER, "first", 70);
        History second = history(OTHER, "second", 90);
        History last = continued(second, OTHER);
        assertNeedsChoice();
        prune();
        assertEquals(List.of(real.base(), last.base()), catalog().bases());
        assertEquals(List.of(real.part()), plan(timeline(1)).parts());
        assertEquals(
                real.base(),
                plan(new Target(0, real.base().name(), -1, -1, null)).base());
        assertFalse(first.part().file().exists() || second.part().file().exists());
        assertNeedsChoice();
    }

    @Test
    void onlyANamedDataSetIsDiscardedAndNeverTheLastOne() throws IOException {
        History real = history(REAL, "real", 50);
        History other = history(OTHER, "other", 0);
        Path heartbeat = sample.heartbeat(other.base().history(), other.part().end(), millis + 3);
        assertThrows(IOException.class, () -> prune("c".repeat(40)));
        assertThrows(IOException.class, () -> prune(REAL, OTHER));
        assertEquals(2, catalog().bases().size());
        prune(OTHER);
        assertEquals(List.of(real.part()), plan(Target.LATEST).parts());
        assertFalse(Files.exists(heartbeat));
        baseOnly(OTHER, "blank", 0);
        assertThrows(IOException.class, () -> prune(REAL));
    }

    @Test
    void anEmptyStartNeedsAChoiceOnlyWhileItIsTheLatest() throws IOException {
        baseOnly("c".repeat(40), "unjoined", 0);
        History real = history(REAL, "real", 50);
        assertEquals(real.base(), plan(Target.LATEST).base());
        baseOnly(OTHER, "empty", 0);
        assertNeedsChoice();
        long whileEmpty = millis + 1;
        History restored = history(REAL, "restored", 64);
        assertEquals(restored.base(), plan(Target.LATEST).base());
        assertThrows(IOException.class, () -> plan(new Target(0, null, whileEmpty, -1, null)));
        prune();
        assertEquals(List.of(restored.base()), catalog().bases());
    }

    @Test
    void anIdThatChangesWithinAStreamNamesTheSameDataSet() throws IOException {
        continued(continued(history(null, "stream", 50), REAL), OTHER);
        assertEquals(OTHER, plan(Target.LATEST).timeline().dataSetId());
        history("c".repeat(40), "stream", 500);
        History last = history(REAL, "restored", 78);
        assertEquals(1, catalog().dataSets().size());
        prune();
        assertEquals(List.of(last.base()), catalog().bases());
    }

    @Test
    void historiesWithoutAnIdAreOneDataSetUnlessOneBeganEmpty() throws IOException {
        history(null, "first", 0);
        History real = history(null, "restarted-redis", 30);
        assertEquals(real.base(), plan(Target.LATEST).base());

        History other = continued(history(null, "empty", 0), null);
        prune();
        prune();
        assertNeedsChoice();
        other = continued(other, OTHER);
        prune();
        assertEquals(List.of(real.base(), other.base()), catalog().bases());
        assertNeedsChoice();
    }

    @Test
    void backupsWithoutAnIdAreNotDisplacedByAHistoryThatContinuesNothing() throws IOException {
        History real = history(null, "real", 50);
        String derived = plan(Target.LATEST).dataSet().id();
        History other = history(OTHER, "wrong-primary", 70);
        prune();
        assertNeedsChoice();
        assertEquals(real.base(), plan(timeline(1)).base());

        History restored = history(derived, "restored", 64);
        prune();
        assertEquals(List.of(other.base(), restored.base()), catalog().bases());
    }

    @Test
    void onlyTheFirstResyncFromRedisContinuesBackupsWithoutAnId() throws IOException {
        history(null, "before", 50);
        sample.server(new Origin(REAL, null, true), "restarted", 5);
        Manifest restarted = sample.first(SampleArchive.history(500), 14, 0, 501);
        assertEquals(restarted, plan(Target.LATEST).base());
        sample.server(new Origin(OTHER, null, true), "another", 5);
        sample.first(SampleArchive.history(600), 14, 0, 601);
        assertNeedsChoice();
    }

    @Test
    void eachDataSetKeepsItsOwnSettings() throws IOException {
        history(REAL, "real", 50);
        Path outdated = sample.write(ArchivedSettings.name(millis + 1, "outdated"), "outdated");
        sample.write(ArchivedSettings.name(millis + 2, "real"), "real");
        history(OTHER, "other", 0);
        Path other = sample.write(ArchivedSettings.name(millis + 1, "other"), "other");
        new ArchivedSettings(sample.archive).pruneFrom(millis);
        prune();
        assertFalse(Files.exists(outdated));
        assertEquals("real", settings(1));
        assertEquals("other", settings(2));
        prune(OTHER);
        assertFalse(Files.exists(other));
        assertEquals("real", settings(1));
    }

    private @Nullable String settings(int number) throws IOException {
        RestorePlan plan = plan(timeline(number));
        return new ArchivedSettings(sample.archive).newest(catalog(), plan.dataSet(), plan.base());
    }

    /** Release 1.5 rebuilds the text of a manifest from the lines that it knows, and compares the result with its name. */
    @Test
    void theNameOfABaseBackupDoesNotDependOnItsOrigin() throws IOException {
        Manifest without = sample.standalone(100);
        sample.server(new Origin(REAL, null, false), "id", 0);
        assertEquals(without.name(), sample.standalone(100).name());
    }
}
