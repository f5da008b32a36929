package io.cairn.server.persistence;

import static io.cairn.testing.server.RawClient.request;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.snapshot.rdb.RdbWriter;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that no save destroys a dump file which the server has neither loaded nor saved. */
final class ForeignDumpIT {
    private static final String FOREIGN = "REDIS0009\u00fe\0\0\1k\1v\u00ff" + "\0".repeat(8);

    private final TestClock clock = TestClock.running();

    @TempDir
    private Path data;

    private RunningServer start(String... directives) throws IOException {
        List<String> all = new ArrayList<>(List.of("--dir", data.toString()));
        all.addAll(List.of(directives));
        return RunningServer.start(clock, all.toArray(String[]::new));
    }

    private void writeAndSave(String... directives) throws IOException {
        try (RunningServer server = start(directives);
                RespClient client = new RespClient(server.port())) {
            for (int i = 0; i < 2; i++) {
                client.succeed("INCR", "own");
                client.succeed("SAVE");
            }
        }
    }

    private Path write(String name, String content) throws IOException {
        return Files.writeString(data.resolve(name), content, ISO_8859_1);
    }

    private void assertKept(String... expected) throws IOException {
        List<String> contents = new ArrayList<>();
        try (Stream<Path> files = Files.list(data)) {
            for (Path file : files.sorted().toList()) {
                if (file.getFileName().toString().contains(".rdb.not-loaded-")) {
                    contents.add(Files.readString(file, ISO_8859_1));
                }
            }
        }
        assertEquals(List.of(expected), contents);
    }

    @ParameterizedTest
    @ValueSource(strings = {"SAVE", "BGSAVE", "save point", "SHUTDOWN"})
    void keepsTheDumpThatLostToTheAofEvenAfterARestart(String cause) throws IOException {
        Path dump = write("dump.rdb", FOREIGN);
        write("appendonly.aof", request("SET", "first", "1"));
        start("--appendonly", "yes").close();
        try (RunningServer server = start("--save", "3600 1");
                RawClient wire = server.connect()) {
            wire.call("SET", "own", "v");
            if (cause.equals("save point")) {
                clock.advance(3_602_000);
            } else {
                wire.send(request(cause));
            }
            Await.await("the save", () -> Files.exists(data.resolve("dump.rdb.not-loaded-1")) && Files.exists(dump));
        }
        assertTrue(RdbWriter.hasWritten(dump));
        assertKept(FOREIGN);
    }

    @Test
    void keepsADumpThatLoadRdbOrAServerWithoutAWalHasPassedOver() throws IOException {
        write("dump.rdb", FOREIGN);
        String other = write("other.aof", request("SET", "first", "1")).toString();
        writeAndSave("--engine", "memory", "--wal", "no", "--load-rdb", other);
        writeAndSave("--engine", "memory", "--wal", "no");
        assertKept(FOREIGN);
    }

    @Test
    void keepsEachDumpThatIsCopiedInLaterEvenIfCairnWroteIt(@TempDir Path backup) throws IOException {
        writeAndSave();
        Path earlier = Files.copy(data.resolve("dump.rdb"), backup.resolve("dump.rdb"));
        writeAndSave();
        assertKept();
        Files.copy(earlier, data.resolve("dump.rdb"), StandardCopyOption.REPLACE_EXISTING);
        writeAndSave();
        write("dump.rdb", FOREIGN);
        writeAndSave();
        assertKept(Files.readString(earlier, ISO_8859_1), FOREIGN);
    }

    @Test
    void keepsTheDumpThatANewDbfilenameNames() throws IOException {
        try (RunningServer server = start();
                RespClient client = new RespClient(server.port())) {
            client.succeed("SAVE");
            write("other.rdb", FOREIGN);
            for (String name : List.of("other.rdb", "dump.rdb", "other.rdb")) {
                client.succeed("CONFIG", "SET", "dbfilename", name);
                client.succeed("SAVE");
            }
        }
        assertKept(FOREIGN);
    }

    /** That release recorded the files that it had ignored in the same way as those that it had saved. */
    @Test
    void keepsADumpThatRelease15HasIgnored() throws IOException {
        writeAndSave();
        Path dump = write("dump.rdb", FOREIGN);
        long modified = Files.getLastModifiedTime(dump).toMillis();
        write("KNOWN-FILES", "cairn 1\n" + FOREIGN.length() + " " + modified + " dump.rdb\n");
        writeAndSave();
        assertKept(FOREIGN);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void replacesTheDumpThatWasLoaded(boolean isNamed) throws IOException {
        Path dump = write("dump.rdb", FOREIGN);
        start("--load-rdb", isNamed ? dump.toString() : "").close();
        writeAndSave();
        assertKept();
    }
}
