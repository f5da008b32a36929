package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how a primary greets and admits the replicas of other releases, given the capabilities that those announce. */
final class ProtocolNumberIT {
    private static final String RELEASE_15 =
            "large-writes nacked-entries read-probes types:9 json-dialects= former-ids";

    private static String introduce(RawClient replica, String capabilities) throws IOException {
        List<String> words = new ArrayList<>(List.of("REPLCONF", "listening-port", "7"));
        for (String capability : capabilities.split(" ", -1)) {
            words.addAll(List.of("capa", capability));
        }
        return replica.call(words.toArray(String[]::new)).strip();
    }

    @ParameterizedTest
    @CsvSource({"protocol=2, ' protocol=3( data-set=\\w+)?'", "protocol=4, ' protocol=3( data-set=\\w+)?'"})
    void admitsThePreviousAndLaterReleases(String capabilities, String fields) throws IOException {
        try (RunningServer primary = RunningServer.start();
                RawClient replica = primary.connect()) {
            String greeting = introduce(replica, capabilities);
            assertTrue(greeting.matches("\\+OK \\w{40} json-dialects=" + fields), greeting);
            assertEquals(
                    "+CONTINUE",
                    replica.call("PSYNC", greeting.substring(4, 44), "1").strip());
        }
    }

    @Test
    void refusesAnOlderReplicaByNameWithTheRemedy() throws IOException {
        try (RunningServer primary = RunningServer.start();
                RespClient client = new RespClient(primary.port());
                RawClient replica = primary.connect()) {
            String greeting = introduce(replica, RELEASE_15);
            assertTrue(greeting.matches("\\+OK \\w{40}"), greeting);
            String reply = replica.call("PSYNC", "?", "-1");
            assertTrue(
                    reply.startsWith("-NOMASTERLINK replica 127.0.0.1:7 runs a release of Cairn that is too old"),
                    reply);
            assertTrue(reply.contains("upgrade it to release 2.0 first"), reply);
            assertEquals("0", Await.field(client.text("INFO"), "connected_slaves"));
            assertEquals("0", Await.field(client.text("INFO"), "sync_full"));
        }
    }

    @Test
    void sendsASnapshotToTheToolsOfAnyRelease() throws IOException {
        try (RunningServer primary = RunningServer.start();
                RespClient client = new RespClient(primary.port());
                RawClient tool = primary.connect()) {
            introduce(tool, RELEASE_15);
            tool.call("REPLCONF", "rdb-only", "1");
            tool.send(RawClient.request("SYNC"));
            Await.awaitInfo(client, "sync_full:1");
        }
    }
}
