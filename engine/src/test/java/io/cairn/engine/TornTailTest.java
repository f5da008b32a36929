package io.cairn.engine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.LostWrites;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.testing.LiveDirectory;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks what a start after a power failure does with a bad byte in the last records of the WAL. */
class TornTailTest {
    private static final long NOW = 1_700_000_000_000L;

    @TempDir
    Path path;

    private final SimpleCommands commands = new SimpleCommands();
    private final TestClock clock = TestClock.stopped(NOW);

    private Engine open(Path directory, String bootId) throws IOException {
        WalOptions wal = WalOptions.defaults().withBootId(() -> bootId).withoutSyncThread();
        return Engine.open(TestOptions.small(directory, true, wal, clock), commands, StepObserver.NONE);
    }

    /** Returns the directory of a node that has synced three writes, of which the second has a bad byte. */
    private Path crashAfter(long pauseMillis) throws IOException {
        Path crashed = path.resolve("crashed");
        try (Engine engine = open(path.resolve("data"), "boot")) {
            for (String value : List.of("first", "second", "third")) {
                CommittableBatch batch = new CommittableBatch(engine.context(), true);
                commands.run(batch, NOW, 0, "SET", "key:" + value, value);
                batch.commit();
            }
            engine.wal().sync();
            engine.janitor().tick();
            clock.advance(pauseMillis);
            engine.janitor().tick();
            LiveDirectory.copy(path.resolve("data"), crashed);
        }
        Path segment = crashed.resolve("gen-000001/wal/00000000000000000000.log");
        Files.writeString(
                segment, Files.readString(segment, ISO_8859_1).replace("key:second", "key:sXcond"), ISO_8859_1);
        return crashed;
    }

    @Test
    void aBadByteInWritesThatWereSyncedBeforeAPauseIsCorruption() throws IOException {
        Path crashed = crashAfter(2000);
        IOException refusal = assertThrows(IOException.class, () -> open(crashed, "next boot"));
        assertTrue(refusal.toString().contains("although the WAL was durable up to"), refusal.toString());
    }

    @Test
    void theBytesOfATornTailAreKept() throws IOException {
        Path crashed = crashAfter(0);
        for (int start = 0; start < 2; start++) {
            try (Engine engine = open(crashed, "next boot")) {
                assertEquals(1, engine.keyspace().state().allKeys());
                List<Path> files = LostWrites.files(DataDirectory.unlocked(crashed));
                assertEquals(1, files.size());
                assertEquals(
                        "*3 $3 SET $10 key:sXcond $6 second *3 $3 SET $9 key:third $5 third ",
                        Files.readString(files.getFirst(), ISO_8859_1).replace("\r\n", " "));
                engine.janitor().tick();
                assertEquals(0, engine.janitor().replacedData().filesToReview());
            }
        }
    }
}
