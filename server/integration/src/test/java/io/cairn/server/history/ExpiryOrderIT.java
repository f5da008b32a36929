package io.cairn.server.history;

import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A key that a client has seen expired never returns, also if its deadline passes in the middle of a script. */
final class ExpiryOrderIT {
    /** Waits until the test subscribes to a channel, which involves no key. */
    private static final String PAUSE = " while redis.call('pubsub', 'numsub', 'go')[2] == 0 do end ";

    private static final String NIL = "$-1\r\n";

    private final TestClock clock = TestClock.running();
    private RunningServer server;
    private RawClient script;
    private RawClient reader;

    @BeforeEach
    void start() throws IOException {
        server = RunningServer.start(clock, "--engine", "memory", "--busy-reply-threshold", "1");
        script = server.connect();
        reader = server.connect();
        reader.call("DEBUG", "SET-ACTIVE-EXPIRE", "0");
    }

    @AfterEach
    void stop() throws IOException {
        script.close();
        reader.close();
        server.close();
    }

    @Test
    void aReadWaitsForTheRenewalOfAKey() throws IOException {
        reader.call("SET", "lease", "mine", "EX", "1000");
        runPastTheDeadline("lease", "redis.call('expire', 'lease', 100000)" + PAUSE);
        assertTrue(reader.call("DEBUG", "OBJECT", "lease").startsWith("-BUSY"), "DEBUG has its own way to a retry");
        assertRenewed("GET", "lease");
    }

    @Test
    void aReadWaitsForTheRenewalOfAField() throws IOException {
        reader.call("HSETEX", "leases", "EX", "1000", "FIELDS", "1", "lease", "mine");
        runPastTheDeadline("leases", "redis.call('hexpire', 'leases', 100000, 'FIELDS', 1, 'lease')" + PAUSE);
        assertRenewed("HGET", "leases", "lease");
    }

    @Test
    void aScriptCannotRenewAnUndeclaredKeyThatWasSeenExpired() throws IOException {
        reader.call("SET", "lease", "mine", "EX", "1000");
        runPastTheDeadline("other", PAUSE + "return redis.call('expire', 'lease', 100000)");
        assertEquals(NIL, reader.call("GET", "lease"));
        assertEquals(":0\r\n", resume());
        assertEquals(NIL, reader.call("GET", "lease"));
    }

    /** Starts a script that declares a key, and lets the deadline pass once it has read the clock for the last time. */
    private void runPastTheDeadline(String key, String body) throws IOException {
        script.send(RawClient.request("EVAL", body, "1", key));
        awaitText("-BUSY", () -> reader.call("MGET", key));
        clock.stepWall(2_000_000);
    }

    private void assertRenewed(String... read) throws IOException {
        assertTrue(reader.call(read).startsWith("-BUSY"));
        assertEquals(NIL, resume());
        assertEquals("$4\r\nmine\r\n", reader.call(read));
    }

    private String resume() throws IOException {
        try (RawClient subscriber = server.connect()) {
            subscriber.call("SUBSCRIBE", "go");
            return script.reply();
        }
    }
}
