package io.cairn.server.rdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.snapshot.RdbFile;
import io.cairn.snapshot.rdb.RdbHeader;
import io.cairn.snapshot.rdb.RdbWriteOptions;
import io.cairn.testing.Latin1;
import io.cairn.testing.dataset.Dump;
import io.cairn.testing.dataset.RandomDump;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code cairn rdb}. */
class RdbCommandIT {
    private final Dump dump = RandomDump.of(1, 50);

    @TempDir
    private Path directory;

    private Path save(String name, boolean compression) throws IOException {
        RdbFile.save(
                directory,
                name,
                new RdbHeader(1, 1, null),
                RdbWriteOptions.FILE.withCompression(compression),
                dump::drain);
        return directory.resolve(name);
    }

    private static String digest(Path file) {
        return CommandRun.of("rdb", "digest", "--json", file)
                .exited(0)
                .json()
                .get("digest")
                .getAsString();
    }

    @Test
    void comparesContentsAndNotBytes() throws IOException {
        Path first = save("a.rdb", true);
        Path same = save("b.rdb", false);
        assertEquals("", CommandRun.of("rdb", "diff", first, same).exited(0).out());
        assertEquals(digest(first), digest(same));
        assertTrue(CommandRun.of("rdb", "digest", first).out().startsWith(first + " keys=50 "));

        dump.string(99, Latin1.bytes("100%"), -1, Latin1.bytes("x"));
        Path more = save("c.rdb", true);
        assertNotEquals(digest(first), digest(more));
        assertEquals(
                "db=99 key=100% only on the right\n",
                CommandRun.of("rdb", "diff", first, more).exited(1).out());
        assertEquals(
                "{\"different_keys\":1,\"differences\":[{\"db\":99,\"key\":\"100%\",\"description\":\"only on the left\"}],\"explained_differences\":0}\n",
                CommandRun.of("rdb", "diff", "--json", more, first).exited(1).out());
        CommandRun.of("rdb", "diff", "--limit", 0, first, more).exited(1).assertOneLine("0 of 1", "--limit");
    }

    @Test
    void namesTheFileThatItCannotRead() throws IOException {
        Path whole = save("a.rdb", true);
        byte[] bytes = Files.readAllBytes(whole);
        for (int length : new int[] {0, 7, bytes.length / 2, bytes.length - 1}) {
            Path truncated = Files.write(directory.resolve("truncated.rdb"), Arrays.copyOf(bytes, length));
            CommandRun.of("rdb", "diff", whole, truncated).exited(2).assertOneLine(truncated + ": ", "again");
            CommandRun.of("rdb", "digest", truncated).exited(1).assertOneLine(truncated + ": ", "again");
        }
        CommandRun.of("rdb", "diff", whole, directory.resolve("none")).exited(2).assertOneLine("none does not exist");
        Path empty = Files.createDirectory(directory.resolve("empty"));
        CommandRun.of("rdb", "diff", empty, whole).exited(2).assertOneLine("has neither dump files");
    }
}
