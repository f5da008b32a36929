package io.cairn.server.memory;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitInSync;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.RowSizes;
import io.cairn.engine.rows.Family;
import io.cairn.server.differential.CommandGenerator;
import io.cairn.server.differential.Families;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.DiskCache;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that the size that commits maintain equals a count of all rows. Any drift would evict the wrong amount. */
final class LiveSizeIT {
    private static final String[] DIRECTIVES = {
        "--maxdisk", "100gb", "--hash-max-listpack-entries", "2", "--zset-max-listpack-entries", "2",
        "--set-max-intset-entries", "2", "--set-max-listpack-entries", "2", "--list-max-listpack-size", "2"
    };

    private static final String LARGE = """
            for i = 1, 12000 do
                redis.call('ZADD', 'z', i % 977, 'member' .. i)
                redis.call('SADD', 's', 'member' .. i)
                redis.call('HSET', 'h', 'field' .. i, i)
                redis.call('RPUSH', 'l', 'item' .. i)
                redis.call('XADD', 'x', i .. '-1', 'field', i)
            end
            return 0""";

    @Seeded(runs = 2, longRuns = 30)
    void followsRandomCommandsOnPrimaryAndReplica(long seed) throws IOException {
        Random random = new Random(seed);
        List<CommandGenerator> generators = Families.generators();
        try (RunningServer primary = RunningServer.start(DIRECTIVES);
                RunningServer replica = RunningServer.start(DIRECTIVES);
                DiskCache one = new DiskCache(primary.port());
                DiskCache other = new DiskCache(replica.port())) {
            RespClient client = one.client();
            client.succeed("DEBUG", "SET-ACTIVE-EXPIRE", 0); // the size must not change between two readings
            other.client().succeed("REPLICAOF", "127.0.0.1", primary.port());
            for (int round = 0; round < Tier.choose(3, 12); round++) {
                if (round % 3 == 2) { // the count then runs during the writes
                    one.set("maxdisk", 0);
                    one.set("maxdisk", "100gb");
                }
                for (int pipeline = 0; pipeline < 40; pipeline++) {
                    CommandGenerator family = generators.get(random.nextInt(generators.size()));
                    for (int i = 0; i < 30; i++) {
                        client.send((Object[]) family.next(random));
                    }
                    client.flush();
                    for (int i = 0; i < 30; i++) {
                        client.receive();
                    }
                }
                awaitInSync(client, other.client());
                assertEquals(one.awaitSize(), one.recount(), "primary, round " + round);
                assertEquals(other.awaitSize(), other.recount(), "replica, round " + round);
            }
        }
    }

    @Test
    @Tag("full")
    void followsLargeValuesAndFlushes() throws IOException {
        try (RunningServer server = RunningServer.start(DIRECTIVES);
                DiskCache cache = new DiskCache(server.port())) {
            RespClient client = cache.client();
            cache.awaitSize();
            client.succeed("EVAL", LARGE, 0);
            for (String line : """
                    COPY z z2 DB 1
                    COPY x x2 DB 1
                    ZUNIONSTORE z3 2 z s
                    SUNIONSTORE s2 s s
                    SORT l ALPHA STORE l2
                    RENAME z3 s2
                    ZREMRANGEBYRANK z 100 11000
                    LTRIM l 5000 6000
                    XGROUP CREATE x g 0
                    XREADGROUP GROUP g c COUNT 3000 STREAMS x >
                    XTRIM x MAXLEN 100
                    XGROUP DESTROY x g
                    SPOP s 11000
                    SETRANGE big 3000000 end
                    SETRANGE big 10 start
                    APPEND big more
                    SET big small
                    SWAPDB 0 1
                    FLUSHDB
                    SWAPDB 0 1""".split("\n", -1)) {
                client.succeed((Object[]) line.split(" ", -1));
                assertEquals(cache.awaitSize(), cache.recount(), line);
            }
            client.succeed("RESTORE", "h", 0, client.succeed("DUMP", "h"), "REPLACE");
            client.succeed("HSET", "h", "blob", "b".repeat(400_000));
            server.context().keyspace().store().flush();
            client.succeed("HSET", "h", "blob", "b".repeat(300_000));
            assertEquals(cache.awaitSize(), cache.recount());
            client.succeed("FLUSHALL");
            assertEquals(0, cache.awaitSize());
            assertEquals(0, cache.recount());
        }
    }

    @Test
    void countsAgainIfTheSizeExceedsAllRows() throws IOException {
        try (RunningServer server = RunningServer.start(DIRECTIVES);
                DiskCache cache = new DiskCache(server.port())) {
            cache.fill("k", 100);
            long size = cache.awaitSize();
            assertTrue(size > 100_000);
            RowSizes error = server.context().keyspace().liveSize().newSizes();
            error.addRow(Family.ROWS, new byte[8], 1 << 30, byte[]::new);
            server.context().keyspace().liveSize().counted(error);
            await("the size is correct again", () -> cache.awaitSize() == size);
        }
    }
}
