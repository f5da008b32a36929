package io.cairn.server.keytransfer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

/** Tests the timeouts and caching of MIGRATE's connections. */
final class MigrateConnectionsIT {
    private static final String HOST = "127.0.0.1";

    /** A target that has just started may be slower than the time limit: to break off then would leave the key on both sides. */
    @Test
    void waitsForTheReplyBeyondAShortTimeout() throws IOException {
        try (RunningServer server = RunningServer.start();
                RawClient wire = server.connect();
                FakeTarget target = new FakeTarget(command -> {
                    LockSupport.parkNanos(200_000_000);
                    return "+OK\r\n";
                })) {
            wire.call("SET", "a", "1");
            assertEquals("+OK\r\n", wire.call("MIGRATE", HOST, target.port(), "a", "0", "1"));
            assertEquals(":0\r\n", wire.call("EXISTS", "a"));
        }
    }

    @Test
    void reusesTheConnectionAndItsSelectedDatabase() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect();
                FakeTarget target =
                        new FakeTarget(command -> command.startsWith("RESTORE bad") ? "-ERR no\r\n" : "+OK\r\n")) {
            for (String key : new String[] {"a", "b", "bad", "c"}) {
                wire.call("SET", key, "1");
                String reply = wire.call("MIGRATE", HOST, target.port(), key, "2", "60000");
                assertEquals(
                        key.equals("bad") ? "-ERR Target instance replied with error: ERR no\r\n" : "+OK\r\n", reply);
            }
            assertEquals(1, target.connections());
            assertEquals(2, target.heard().stream().filter("SELECT 2"::equals).count(), "again only behind the error");
        }
    }

    @Test
    void reconnectsIfTheCachedConnectionWasClosed() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect()) {
            try (FakeTarget target = new FakeTarget(command -> {
                if (command.startsWith("RESTORE b ") && !command.endsWith("REPLACE")) {
                    throw new IOException("hangs up");
                }
                return "+OK\r\n";
            })) {
                wire.call("MSET", "a", "1", "b", "2");
                assertEquals("+OK\r\n", wire.call("MIGRATE", HOST, target.port(), "a", "0", "60000"));
                assertEquals(
                        "-IOERR error or timeout reading to target instance\r\n",
                        wire.call("MIGRATE", HOST, target.port(), "b", "0", "60000"));
                assertEquals(2, target.connections());
                assertEquals("+OK\r\n", wire.call("MIGRATE", HOST, target.port(), "b", "0", "60000", "REPLACE"));
                assertEquals(3, target.connections());
                assertFalse(wire.call("EXISTS", "a", "b").contains("1"));
            }
        }
    }
}
