package io.cairn.server.backup.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which databases of a server {@code cairn backup export} writes to. */
class ExportDatabaseIT {
    private static final int DATABASES = 4;

    @TempDir
    private static Path data;

    private RunningServer target;
    private RespClient client;

    @BeforeAll
    static void writeSource() throws IOException {
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RespClient source = new RespClient(server.port())) {
            source.succeed("SET", "first", "exported");
            source.succeed("SELECT", 1);
            source.succeed("SET", "second", "exported");
            source.succeed("SELECT", DATABASES);
            source.succeed("SET", "beyond", "exported");
        }
    }

    @BeforeEach
    void startTarget() throws IOException {
        target = RunningServer.inMemory("--databases", Integer.toString(DATABASES));
        client = new RespClient(target.port());
        for (int db = 0; db < DATABASES; db++) {
            client.succeed("SELECT", db);
            client.succeed("MSET", "first", "live", "second", "live", "beyond", "live");
        }
    }

    @AfterEach
    void stopTarget() throws IOException {
        client.close();
        target.close();
    }

    private String uri(String path) {
        return "redis://127.0.0.1:" + target.port() + path;
    }

    private CommandRun export(String pattern, String path) {
        return CommandRun.of("backup", "export", data, "--keys", pattern, "--to-server", "-u", uri(path));
    }

    private void assertReplaced(String... expected) throws IOException {
        List<String> replaced = new ArrayList<>();
        for (int db = 0; db < DATABASES; db++) {
            client.succeed("SELECT", db);
            for (String key : List.of("first", "second", "beyond")) {
                if (!client.text("GET", key).equals("live")) {
                    replaced.add(db + ":" + key);
                }
            }
        }
        assertEquals(List.of(expected), replaced);
    }

    @Test
    void writesToTheDatabaseOfTheUri() throws IOException {
        export("first", "/2").exited(0);
        export("second", "/0").exited(0);
        assertReplaced("0:second", "2:first");
    }

    @Test
    void keepsTheDatabaseOfEachKeyIfTheUriHasNone() throws IOException {
        export("[fs]*", "/").exited(0);
        assertReplaced("0:first", "1:second");
    }

    @Test
    void refusesToMergeDatabases() throws IOException {
        export("[fs]*", "/0").exited(1).assertOneLine("[0, 1]");
        export("[fs]*", "/2").exited(1).assertOneLine("[0, 1]");
        assertReplaced();
    }

    @Test
    void writesNothingAfterARefusedSelect() throws IOException {
        export("first", "/" + DATABASES).exited(1).assertOneLine("out of range");
        export("beyond", "").exited(1).assertOneLine("out of range");
        client.succeed("ACL", "SETUSER", "default", "-select");
        export("second", "").exited(1).assertOneLine("NOPERM");
        client.succeed("ACL", "SETUSER", "default", "+select");
        assertReplaced();
    }

    @Test
    void refusesADatabaseForAFile(@TempDir Path directory) {
        CommandRun.of("backup", "export", data, "--commands", directory.resolve("keys.resp"), "-u", uri("/2"))
                .exited(1)
                .assertOneLine("--to-server");
    }
}
