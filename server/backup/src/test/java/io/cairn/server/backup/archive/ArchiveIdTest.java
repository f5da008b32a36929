package io.cairn.server.backup.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.backup.storage.DirectoryStorage;
import io.cairn.server.backup.storage.Storage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the creation of the ID of an archive. */
final class ArchiveIdTest {
    @Test
    void theSlowerOfTwoServersAdoptsTheIdOfTheOther(@TempDir Path directory) throws IOException {
        Storage storage = new DirectoryStorage(directory);
        List<String> faster = new ArrayList<>();
        // The manifests are listed after the file was found missing, and before it is created.
        String slower = new ArchiveId(storage).readOrCreate(() -> {
            faster.add(new ArchiveId(storage).readOrCreate(List::of));
            return List.of();
        });
        assertEquals(faster, List.of(slower));
        assertEquals(slower, new ArchiveId(storage).readOrCreate(List::of));
    }
}
