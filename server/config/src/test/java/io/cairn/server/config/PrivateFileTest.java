package io.cairn.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PrivateFileTest {
    @TempDir
    Path directory = Path.of("");

    private static void replace(Path file, String text) {
        try {
            PrivateFile.replace(file, text.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** CONFIG REWRITE comes from clients, and from each Sentinel. */
    @Test
    void concurrentWritesAreSerialized() throws IOException {
        Path file = directory.resolve("redis.conf");
        List<CompletableFuture<Void>> writers = IntStream.range(0, 4)
                .mapToObj(writer -> CompletableFuture.runAsync(() -> {
                    for (int i = 0; i < 25; i++) {
                        replace(file, Integer.toString(writer).repeat(10_000));
                    }
                }))
                .toList();
        writers.forEach(CompletableFuture::join);
        assertEquals(10_000, Files.size(file));
    }

    /** What members of a group may read those of another one may not. */
    @Test
    void preservesGroupOwnership() throws IOException {
        Path file = Files.writeString(directory.resolve("redis.conf"), "old");
        PosixFileAttributeView view = Files.getFileAttributeView(file, PosixFileAttributeView.class);
        GroupPrincipal group =
                file.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByGroupName("daemon");
        try {
            view.setGroup(group);
        } catch (FileSystemException e) {
            assumeTrue(false, "only root and members may give a file to a group");
        }
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
        replace(file, "new");
        PosixFileAttributes now = view.readAttributes();
        assertEquals("new", Files.readString(file));
        assertEquals(group, now.group());
        assertEquals("rw-r-----", PosixFilePermissions.toString(now.permissions()));
    }

    @Test
    void failedReplacementKeepsTheFileAndLeavesNoTemporaryFile() throws IOException {
        Path file =
                Files.createDirectories(directory.resolve("redis.conf/inner")).getParent();
        assertThrows(FileSystemException.class, () -> PrivateFile.replace(file, new byte[1]));
        try (Stream<Path> left = Files.list(directory)) {
            assertEquals(List.of(file), left.toList());
        }
    }
}
