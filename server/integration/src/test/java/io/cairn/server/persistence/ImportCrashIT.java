package io.cairn.server.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.server.crash.DirectoryHealth;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.CrashingServer;
import io.cairn.testing.nodes.CrashingServer.Way;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that if the first start crashes while importing another server's files, the next start imports them
 * completely.
 */
final class ImportCrashIT {
    private static final int KEYS = Tier.choose(2000, 20_000);

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @TempDir
    private Path path;

    @AfterEach
    void directoriesAreHealthy() throws IOException {
        DirectoryHealth.requireAll(path);
    }

    static List<Step> steps() {
        return Tier.rotate(2, List.of(Step.BEFORE_CURRENT, Step.AFTER_CURRENT, Step.STAGED, Step.BEFORE_DELETE));
    }

    @ParameterizedTest
    @MethodSource("steps")
    void nextStartHasAllData(Step step) throws Exception {
        Path data = Files.createDirectory(path.resolve("data"));
        try (BufferedWriter commands =
                Files.newBufferedWriter(data.resolve("appendonly.aof"), StandardCharsets.US_ASCII)) {
            for (int i = 0; i < KEYS; i++) {
                commands.write("*2\r\n$4\r\nINCR\r\n$6\r\nk" + (10_000 + i % (KEYS / 2)) + "\r\n");
            }
        }
        try (Node killed = testbed.addOn(data, CrashingServer.at(step, 1, Way.HALT), List.of())
                .startOrExit()) {
            assertEquals(CrashingServer.HALTED, killed.awaitExit());
        }
        try (Node next = testbed.startOn(data, List.of())) {
            requireAllData(next.port());
        }
        try (RunningServer afterAKill = RunningServer.start("--dir", data.toString())) {
            requireAllData(afterAKill.port());
        }
    }

    private static void requireAllData(int port) throws IOException {
        try (RespClient client = new RespClient(port)) {
            assertEquals((long) KEYS / 2, client.call("DBSIZE"));
            assertEquals("2", client.text("GET", "k10000"));
            assertEquals("2", client.text("GET", "k" + (10_000 + KEYS / 2 - 1)));
        }
    }
}
