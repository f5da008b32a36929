package io.cairn.server.command;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.differential.Differential;
import io.cairn.server.differential.Peer;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Arguments that Redis 7.0 accepts and 8.6 refuses: clients get the error, and a replication stream or WAL still applies. */
final class ArgumentChecksIT {
    private static final List<String> REFUSED_SINCE_7_0 = List.of(
            "XSETID x 1-2", "LREM l -9223372036854775808 a", "ZREMRANGEBYSCORE z 0x1 0x1", "ZREMRANGEBYSCORE z \t2 2");

    private static final List<String> DATA = List.of(
            "RPUSH l a b a",
            "ZADD z 1 a 2 b 3 c",
            "XADD x 1-1 f v",
            "XADD x 1-3 f v",
            "XDEL x 1-3",
            "XADD full 1-18446744073709551615 f v");

    private static final String OTHERS = """
            XADD x 1-* f v
            XADD full 1-* f v
            XSETID x 1-2 MAXDELETEDID 1-2
            XREAD COUNT 1 STREAMS x
            XREADGROUP GROUP g c STREAMS x x >
            XGROUP CREATE x g $ ENTRIESREAD 100
            XINFO GROUPS x
            XSETID full 2-0 ENTRIESADDED 9223372036854775807
            XADD full 3-0 f v
            XGROUP CREATE full g 0
            XGROUP CREATE full h 0 ENTRIESREAD 5
            XINFO GROUPS full
            BITCOUNT none a b
            BITCOUNT none 0 1 word
            BITCOUNT none -1 -2 word
            BITCOUNT l a b
            BITPOS none 0 a
            BITPOS none 0 1 2 word
            BITPOS none 0 1 2 BIT more
            LPOS l a RANK -9223372036854775808
            ZRANK z a word
            ZRANK z a WITHSCORE more
            ZCOUNT z -0x1 5
            SCAN -1
            SCAN 0 NOVALUES
            ZSCAN z 0 NOVALUES
            BLPOP l 36028797018963968
            BLPOP l 9223372036854775
            BZMPOP inf 1 z MIN
            XREAD BLOCK 9223372036854775807 STREAMS x 0
            XREAD BLOCK -9223372036854775808 STREAMS x 0
            WAIT 0 9223372036854775807
            WAITAOF 0 0 9223372036854775807
            """;

    @Test
    void clientsGetTheErrorsOfRedis() throws IOException {
        try (Peer peer = Peer.start();
                RunningServer server = RunningServer.inMemory("--stream-node-max-entries", "1");
                RemoteSubject client = new RemoteSubject(server.port())) {
            Differential differential = new Differential(client, peer, 0);
            for (List<String> lines :
                    List.of(DATA, REFUSED_SINCE_7_0, OTHERS.lines().toList())) {
                lines.forEach(line -> differential.step(line.split(" ")));
            }
            differential.compareState();
        }
    }

    @Test
    void appliesCommandsThatAnOlderPrimaryAccepted() throws IOException {
        try (Peer primary = Peer.startInstalled();
                RunningServer server = RunningServer.start("--replicaof", "127.0.0.1 " + primary.port());
                RemoteSubject replica = new RemoteSubject(server.port())) {
            await("the link is up", () -> replica.info("replication").contains("master_link_status:up"));
            DATA.forEach(line -> primary.call(line.split(" ")));
            REFUSED_SINCE_7_0.forEach(line -> primary.call(line.split(" ")));
            primary.call("SET", "end", "1");
            await("the stream is applied", () -> replica.call("GET", "end").equals("$1"));
            assertEquals(List.of("$b"), replica.call("LRANGE", "l", "0", "-1"));
            assertEquals(List.of("$c"), replica.call("ZRANGE", "z", "0", "-1"));
            String stream = replica.call("XINFO", "STREAM", "x").toString();
            assertTrue(stream.contains("$last-generated-id, $1-2,"), stream);
        }
    }
}
