package io.cairn.server.replication;

import static io.cairn.testing.peer.Await.awaitInfo;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.engine.keyspace.state.Divergence;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests what a replica does after it has skipped a command of its primary. */
class SkippedCommandIT {
    private static final String REFUSAL = "LOADING This replica has skipped a command";

    private final TestClock clock = TestClock.running();

    @AutoClose
    private final RunningServer primary = RunningServer.start("--repl-diskless-sync-delay", "0");

    @AutoClose
    private final RunningServer replica = RunningServer.start(clock, "--replicaof", "127.0.0.1 " + primary.port());

    @AutoClose
    private final RespClient writes = new RespClient(primary.port());

    @AutoClose
    private final RespClient reads = new RespClient(replica.port());

    SkippedCommandIT() throws IOException {
        awaitInfo(reads, "master_link_status:up");
        writes.succeed("SET", "key", "1");
        assertEquals(1L, writes.call("WAIT", 1, 0));
    }

    private Divergence divergence() {
        return replica.context().keyspace().divergence();
    }

    private void skip() {
        divergence().skip(0, "SORT", "ERR One or more scores can't be converted into double");
    }

    private String field(String name) throws IOException {
        return Await.field(reads.text("INFO", "replication"), name);
    }

    private void awaitRepair() throws IOException {
        Await.await("a full resync", () -> field("diverged_command").isEmpty());
        awaitInfo(reads, "master_link_status:up");
        assertEquals("1", reads.text("GET", "key"));
        assertEquals("100", field("slave_priority"));
    }

    /** Uses up the automatic resync of this hour, and skips another command. */
    private void skipTwice() throws IOException {
        skip();
        awaitRepair();
        skip();
    }

    @Test
    void refusesReadsAndResynchronizesAtMostOnceAnHour() throws IOException {
        skipTwice();
        String resyncs = field("link_full_resyncs");
        for (List<?> read : List.of(
                List.of("GET", "key"),
                List.of("SCAN", 0),
                List.of("EXPORT", "COMMANDS"),
                List.of("EVAL", "return redis.call('GET', 'key')", 0))) {
            String reply = String.valueOf(reads.call(read.toArray()));
            assertTrue(reply.contains(REFUSAL), read + ": " + reply);
        }
        assertEquals("0", field("slave_priority"));
        try (RespClient next = new RespClient(replica.port())) {
            String reply = String.valueOf(next.call("PSYNC", "?", "-1"));
            assertTrue(reply.contains("NOMASTERLINK this replica has skipped"), reply);
        }

        clock.advance(3_000_000);
        writes.succeed("CLIENT", "KILL", "TYPE", "replica");
        writes.succeed("SET", "later", "1");
        assertEquals(1L, writes.call("WAIT", 1, 0));
        assertEquals(resyncs, field("link_full_resyncs"));
        assertEquals("SORT", field("diverged_command"));

        clock.advance(600_000);
        awaitRepair();
    }

    @Test
    void isNotChosenByFailover() throws IOException {
        skipTwice();
        awaitInfo(writes, "corrupt=1");
        String reply = String.valueOf(writes.call("FAILOVER"));
        assertTrue(reply.contains("only replicas with corrupt data"), reply);
    }

    @Test
    void servesReadsAsACacheOrAfterAPromotion() throws IOException {
        skipTwice();
        reads.succeed("CONFIG", "SET", "replica-protect-data", "no");
        assertEquals("1", reads.text("GET", "key"));
        assertEquals("100", field("slave_priority"));
        reads.succeed("CONFIG", "SET", "replica-protect-data", "yes");
        reads.succeed("REPLICAOF", "NO", "ONE");
        assertEquals("1", reads.text("GET", "key"));
    }

    @Test
    void aPossibleDifferenceIsOnlyAProblemAndDoesNotHideALaterSkip() throws IOException {
        divergence().differs(0, "JSON.CLEAR", "Valkey", "it also clears strings and booleans");
        assertFalse(divergence().hasSkipped());
        assertEquals("1", reads.text("GET", "key"));
        assertEquals("100", field("slave_priority"));
        assertTrue(reads.text("INFO", "health").contains("code=diverged"));
        skip();
        awaitRepair();
    }
}
