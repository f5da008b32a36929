package io.cairn.server.backup.storage;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.time.Clock;
import io.cairn.testing.peer.S3Server;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Transfers, listings and pruning without a lock, against an S3 server. */
final class S3StorageIT {
    private static final int PART_BYTES = 5 << 20; // the minimum of S3

    @TempDir
    private Path directory;

    private S3Server s3;
    private Storage storage;

    @BeforeEach
    void start() throws IOException {
        s3 = new S3Server(directory.resolve("s3"));
        storage = new S3Storage(S3Location.parse(s3.url("a")), TransferTimeout.NONE, new ReadRetries(0), PART_BYTES);
    }

    @AfterEach
    void stop() {
        if (s3 != null) {
            s3.close();
        }
    }

    /** The largest file takes two parts to write and two requests to read. */
    @Test
    void readsWhatItHasStored() throws IOException {
        for (int size : List.of(0, 1, 4096, PART_BYTES + 1)) {
            byte[] bytes = new byte[size];
            new Random(size).nextBytes(bytes);
            String name = "rows/" + size;
            storage.put(Files.write(directory.resolve("file"), bytes), name, () -> false);
            assertEquals(size, storage.size(name));
            try (InputStream in = storage.read(name)) {
                assertArrayEquals(bytes, in.readAllBytes());
            }
            storage.delete(name);
            assertThrows(NoSuchFileException.class, () -> storage.size(name));
            assertThrows(NoSuchFileException.class, () -> new ArchiveFile(storage, name).text());
        }
    }

    @Test
    void listsMoreThanOnePage() throws IOException {
        Path rows = Files.createDirectories(s3.file("a/rows")); // the server has not read the bucket yet
        for (int i = 0; i < 1001; i++) {
            Files.createFile(rows.resolve("file" + i));
        }
        assertEquals(1001, storage.list("rows").stream().distinct().count());
        assertEquals(List.of(new Storage.Entry("rows", -1)), storage.list(""));
        assertEquals(List.of(), storage.list("bases"));
    }

    @Test
    void anUploadToAnUnresponsiveServiceTimesOutAndCanBeCancelled() throws IOException {
        Path file = Files.writeString(directory.resolve("file"), "text");
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            Storage stuck = Locations.storage(
                    "http://127.0.0.1:" + silent.getLocalPort() + "/backups",
                    TransferTimeout.of(Clock.SYSTEM, () -> 1));
            assertThrows(InterruptedIOException.class, () -> stuck.put(file, "name", () -> true));
            IOException late = assertThrows(IOException.class, () -> stuck.put(file, "name", () -> false));
            assertTrue(late.getMessage().contains("timed out"), late.getMessage());
        }
    }
}
