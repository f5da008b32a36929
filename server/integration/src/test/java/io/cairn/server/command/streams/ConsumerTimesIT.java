package io.cairn.server.command.streams;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the times of a stream consumer's last interaction and last delivery. */
final class ConsumerTimesIT {
    private static final int MOMENT_MILLIS = 40;

    /** Each command comes a moment after the one before. */
    private static final String[] COMMANDS = {
        "XGROUP CREATECONSUMER s g c",
        "XREADGROUP GROUP g c STREAMS s 0",
        "XREADGROUP GROUP g c COUNT 1 STREAMS s >",
        "XREADGROUP GROUP g c STREAMS s 0",
        "XREADGROUP GROUP g c COUNT 1 NOACK STREAMS s >",
        "XACK s g 1-1",
        "XREADGROUP GROUP g c COUNT 1 STREAMS s >",
        "XCLAIM s g d 0 1-3",
        "XAUTOCLAIM s g c 0 0",
        "XAUTOCLAIM s g d 0 0 JUSTID",
        "XREADGROUP GROUP g e COUNT 1 CLAIM 0 STREAMS s >",
        "XREADGROUP GROUP g e STREAMS s >",
        "XREADGROUP GROUP g f STREAMS s >",
        "XAUTOCLAIM s g d 1000000 0",
        "XCLAIM s g g 0 9-9",
    };

    @TempDir
    Path directory;

    @Test
    void timesAreThoseOfARealServer() throws Exception {
        try (RedisProcess redis = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory);
                RunningServer ours = RunningServer.inMemory();
                RawClient theirs = new RawClient(redis.port());
                RawClient mine = ours.connect()) {
            for (RawClient client : new RawClient[] {theirs, mine}) {
                for (int i = 1; i <= 3; i++) {
                    client.call("XADD", "s", "1-" + i, "field", "value");
                }
                client.call("XGROUP", "CREATE", "s", "g", "0");
            }
            for (String command : COMMANDS) {
                for (RawClient client : new RawClient[] {theirs, mine}) {
                    client.call(command.split(" "));
                }
                assertEquals(given(theirs), given(mine), command);
                TimeUnit.MILLISECONDS.sleep(MOMENT_MILLIS);
            }
            assertTrue(mine.call("XINFO", "CONSUMERS", "s", "g").contains("inactive"));
        }
    }

    /** Of each consumer whether it was ever given an entry, and whether that was when it came last. */
    private static String given(RawClient client) throws IOException {
        String stream = client.call("XINFO", "STREAM", "s", "FULL");
        Matcher consumer = Pattern.compile(
                        "(.)\r\n\\$9\r\nseen-time\r\n:(\\d+)\r\n\\$11\r\nactive-time\r\n:(-?\\d+)\r\n")
                .matcher(stream);
        StringBuilder all = new StringBuilder();
        while (consumer.find()) {
            long seen = Long.parseLong(consumer.group(2));
            long active = Long.parseLong(consumer.group(3));
            all.append(consumer.group(1)).append(active < 0 ? " never " : seen == active ? " now " : " before ");
        }
        return all.toString();
    }
}
