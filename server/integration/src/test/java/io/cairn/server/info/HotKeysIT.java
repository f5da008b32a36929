package io.cairn.server.info;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.field;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.cluster.Topology;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.ReplyComparison;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that HOTKEYS finds the most expensive keys. */
final class HotKeysIT {
    private static final String LINES = """
            hotkeys get
            hotkeys stop
            hotkeys reset
            hotkeys start
            hotkeys start count 9 metrics 1 cpu
            hotkeys start metrics 0
            hotkeys start metrics 3 cpu net cpu
            hotkeys start metrics 2 cpu
            hotkeys start metrics 2 cpu cpu
            hotkeys start metrics 1 foo
            hotkeys start metrics x cpu
            hotkeys start metrics 1 cpu count 0
            hotkeys start metrics 1 cpu count 65
            hotkeys start metrics 1 cpu count
            hotkeys start metrics 1 cpu duration 0
            hotkeys start metrics 1 cpu duration 1000001
            hotkeys start metrics 1 cpu sample 0
            hotkeys start metrics 1 cpu slots 1 5
            hotkeys start metrics 1 cpu foo 1
            hotkeys start metrics 1 cpu metrics 1 net
            hotkeys start metrics 2 cpu net duration 1000 sample 1
            hotkeys start metrics 1 cpu
            set hot 11111111111111111111111111111111
            get hot
            get hot
            set cold 1
            mget hot cold
            ping
            hotkeys get
            hotkeys reset
            hotkeys stop
            hotkeys stop
            hotkeys get
            hotkeys reset
            hotkeys get
            hotkeys start metrics 1 net count 1
            set hot 1
            set cold 11111111111
            hotkeys get
            hotkeys stop
            """;

    @TempDir
    Path directory;

    @Test
    void answersAsRedisDoes() throws IOException {
        for (String protocol : new String[] {"2", "3"}) {
            try (RedisProcess redis = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory);
                    RunningServer ours = RunningServer.inMemory();
                    RawClient mine = ours.connect();
                    RawClient theirs = new RawClient(redis.port())) {
                mine.call("HELLO", protocol);
                theirs.call("HELLO", protocol);
                ReplyComparison.answer(
                        theirs,
                        mine,
                        LINES,
                        reply -> reply.replaceAll("(-us|-ms|\\d)\r\n:\\d+", "$1 TIME")
                                .replaceAll("by-cpu-time-us\r\n[^b]*", "KEYS "));
            }
        }
    }

    @Test
    @Tag("full")
    void keyWithTheMostCpuTimeRanksFirst() throws IOException {
        try (RunningServer ours = RunningServer.inMemory();
                RawClient client = ours.connect()) {
            client.call(Stream.concat(
                            Stream.of("RPUSH", "long"),
                            IntStream.range(0, 10_000).mapToObj(i -> "x" + i))
                    .toArray(String[]::new));
            assertEquals("+OK\r\n", client.call("HOTKEYS", "START", "METRICS", "1", "CPU", "COUNT", "2"));
            for (int first = 0; first < 20_000; first += 100) { // more keys than are kept
                for (int i = first; i < first + 100; i++) {
                    client.send("SET key" + i + " 1\r\n");
                }
                for (int i = 0; i < 100; i++) {
                    client.reply();
                }
                client.call("LRANGE", "long", "0", "-1");
            }
            // The server measures elapsed time, so a stall can make one SET take longer than all reads of the list.
            while (totalMicros(client, "lrange") <= totalMicros(client, "set")) {
                client.call("LRANGE", "long", "0", "-1");
            }
            String keys = client.call("HOTKEYS", "GET");
            assertTrue(keys.contains("by-cpu-time-us\r\n*4\r\n$4\r\nlong\r\n"), keys);
        }
    }

    private static long totalMicros(RawClient client, String command) throws IOException {
        String statistics = field(client.call("INFO", "commandstats"), "cmdstat_" + command);
        return Long.parseLong(statistics.replaceFirst(".*,usec=(\\d+),.*", "$1"));
    }

    @Test
    void countsOnlyTheRequestedSlots() throws Exception {
        try (RunningServer ours = RunningServer.clusterNode();
                RawClient client = ours.connect()) {
            client.call("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await("the node serves", () -> ours.cluster().topology().state() == Topology.State.OK);
            assertEquals("+OK\r\n", client.call("HOTKEYS START METRICS 1 NET SLOTS 3 3300 3301 5".split(" ")));
            client.call("SET", "a", "1");
            client.call("MULTI");
            client.call("SET", "b", "1"); // slot 3300
            client.call("EXEC");
            String keys = client.call("HOTKEYS", "GET");
            assertTrue(keys.contains("selected-slots\r\n*2\r\n*1\r\n:5\r\n*2\r\n:3300\r\n:3301\r\n"), keys);
            assertTrue(keys.endsWith("by-net-bytes\r\n*2\r\n$1\r\nb\r\n:32\r\n"), keys);
            client.call("HOTKEYS", "STOP");
            for (String slots : new String[] {"0", "1 16384", "2 5", "2 5 5", "x 5"}) {
                String reply = client.call(("HOTKEYS START METRICS 1 NET SLOTS " + slots).split(" "));
                assertTrue(reply.startsWith("-ERR "), reply);
            }
        }
    }
}
