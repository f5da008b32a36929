package io.cairn.server.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.platform.files.FsDirectory;
import io.cairn.server.Main;
import io.cairn.server.cli.Cairn;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.server.JavaCommand;
import io.cairn.testing.server.RawClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Behaviour on a file system without hard links, which a preloaded library simulates. */
final class NoHardLinksIT {
    private static final String LIBRARY = """
            #include <errno.h>
            int link(const char *from, const char *to) { errno = EOPNOTSUPP; return -1; }
            int linkat(int a, const char *from, int b, const char *to, int flags) { errno = EOPNOTSUPP; return -1; }
            """;

    @TempDir
    private Path directory;

    private Process process;

    @BeforeEach
    void compileLibrary() throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/cc")), "the preloaded library needs a C compiler");
        Files.writeString(directory.resolve("links.c"), LIBRARY);
        Files.createDirectory(directory.resolve("data"));
        process = new ProcessBuilder("/usr/bin/cc", "-shared", "-fPIC", "-o", "links.so", "links.c")
                .directory(directory.toFile())
                .start();
        assertEquals(0, process.waitFor());
    }

    @AfterEach
    void stop() throws InterruptedException {
        if (process != null) {
            process.destroyForcibly().waitFor();
        }
    }

    private void start(Class<?> main, String arguments) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(
                        JavaCommand.of(List.of(), main.getName(), List.of(arguments.split(" "))))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("output").toFile());
        builder.environment().put("LD_PRELOAD", directory.resolve("links.so").toString());
        process = builder.start();
    }

    private String awaitExit(int status) throws Exception {
        assertTrue(process.waitFor(Await.PATIENCE_MILLIS, TimeUnit.MILLISECONDS), "the process does not exit");
        String output = Files.readString(directory.resolve("output"));
        assertEquals(status, process.exitValue(), output);
        return output;
    }

    private void assertRefused() throws Exception {
        String output = awaitExit(1);
        assertTrue(output.contains("does not support hard links"), output);
        assertFalse(Files.exists(directory.resolve("data/CURRENT")));
    }

    @Test
    void theServerRefusesToStartWithRocksDb() throws Exception {
        start(Main.class, "--bind 127.0.0.1 --dir data --port " + FreePort.find());
        assertRefused();
    }

    @Test
    void theLoadToolRefusesTheDirectory() throws Exception {
        Files.writeString(directory.resolve("commands"), "SET trail north\n");
        start(Cairn.class, "load --dir data commands");
        assertRefused();
    }

    @Test
    @Tag("full")
    void theMemoryEngineSavesAndRestarts() throws Exception {
        int port = FreePort.find();
        for (int run = 1; run <= 2; run++) {
            start(Main.class, "--engine memory --bind 127.0.0.1 --dir data --port " + port);
            try (RawClient client = RawClient.connect(port, process, directory.resolve("output"))) {
                client.await("persistence", "loading:0");
                assertEquals(":" + run + "\r\n", client.call("INCR", "runs"));
                assertEquals("+OK\r\n", client.call("SAVE"));
            }
            process.destroy();
            awaitExit(0);
        }
    }

    /** The memory engine links its image and its WAL segments in this way. */
    @Test
    void aFileIsCopiedInstead() throws Exception {
        Files.writeString(directory.resolve("segment"), "contents");
        start(Link.class, "segment data");
        awaitExit(0);
        assertEquals("contents", Files.readString(directory.resolve("data/segment")));
        assertFalse(Files.isSameFile(directory.resolve("segment"), directory.resolve("data/segment")));
    }

    /** Links a file of the working directory into another directory. */
    public static final class Link {
        private Link() {}

        public static void main(String[] args) throws IOException {
            FsDirectory.open(Path.of(".")).link(args[0], FsDirectory.open(Path.of(args[1])));
        }
    }
}
