package io.cairn.server.info;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.server.differential.Peer;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that the slow log hides passwords by redacting the same arguments as a real server. */
final class SecretsIT {
    private static final List<String> CALLS = List.of(
            "CONFIG SET requirepass secret",
            "AUTH secret",
            "AUTH default secret",
            "HELLO 2 SETNAME me AUTH default secret",
            "HELLO 2",
            "CONFIG SET masterauth secret timeout 7 masteruser secret",
            "CONFIG GET requirepass",
            "MULTI",
            "CONFIG SET masterauth secret",
            "EXEC",
            // There is no such key, so no node is asked.
            "MIGRATE 127.0.0.1 1 missing 0 10 AUTH secret",
            "MIGRATE 127.0.0.1 1 missing 0 10 COPY AUTH2 secret secret REPLACE",
            "CONFIG SET requirepass \"\"");

    private static List<Object> slowLog(int port) throws IOException {
        try (RemoteSubject client = new RemoteSubject(port)) {
            client.call("CONFIG", "SET", "slowlog-log-slower-than", "0");
            client.call("SLOWLOG", "RESET");
            CALLS.forEach(call -> client.call(call.replace("\"\"", "").split(" ", -1)));
            List<?> entries = (List<?>) client.call("SLOWLOG", "GET", "-1");
            return List.copyOf(
                    entries.stream().map(entry -> ((List<?>) entry).get(3)).toList());
        }
    }

    @Test
    void areHiddenInTheSlowLog() throws IOException {
        try (Peer peer = Peer.start();
                RunningServer server = RunningServer.inMemory()) {
            List<Object> shown = slowLog(server.port());
            assertFalse(shown.toString().contains("secret"), shown::toString);
            assertEquals(slowLog(peer.port()), shown);
        }
    }

    /** A real server shows these: what it refuses it does not look into. */
    @Test
    void areHiddenInCallsThatAreRefused() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RemoteSubject client = new RemoteSubject(server.port())) {
            client.call("CONFIG", "SET", "slowlog-log-slower-than", "0");
            client.call("AUTH", "default", "secret", "secret");
            client.call("CONFIG", "SET", "requirepas", "secret");
            String shown = client.call("SLOWLOG", "GET", "-1").toString();
            assertFalse(shown.contains("secret"), shown);
        }
    }
}
