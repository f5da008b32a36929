package io.cairn.server.command;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests command arguments that were added after Redis 7.0. */
final class NewerArgumentsIT {
    private static final String LINES = """
            xadd stream 1-1 a b
            xadd stream 2-1 c d
            xread streams stream +
            xread count 5 streams stream none + 0
            xread streams none +
            xdel stream 2-1
            xread streams stream +
            xgroup create stream group 0
            xreadgroup group group consumer streams stream +
            xreadgroup group group consumer streams stream $
            xdel stream 1-1
            xread block 5 streams stream +
            xadd stream 3-1 e f
            xread block 5 streams stream +
            xadd smallest 0-1 a b
            xread streams smallest +
            hset hash a 1 b 2 c 3
            hexpire hash 1000 fields 1 a nx
            hexpire hash 1000 fields 2 a b nx
            hexpire hash 1000 nx nx fields 1 c
            hpexpire hash 5000000 gt fields 1 a gt
            hexpireat hash 4102444800 fields 2 a none lt
            hpexpireat hash 4102444800000 fields 1 a xx
            hexpiretime hash fields 1 a
            hexpire hash 1000 nx xx fields 1 a
            hexpire hash 1000 nx fields 1 a lt
            hexpire hash 1000 fields 1 a fields 1 b
            hexpire hash 1000 fields 1 a b
            hexpire hash 1000 fields 3 a nx
            hexpire hash 1000 fields 0 a
            hexpire hash 1000 nx nx fields
            hexpire hash 1000 nx nx nx
            hexpire hash 1000 foo fields 1 a
            """;

    @TempDir
    Path directory;

    @Test
    void areAnsweredByteForByteAsRedisDoes() throws Exception {
        try (RedisProcess redis = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory);
                RunningServer ours = RunningServer.inMemory();
                RawClient mine = ours.connect();
                RawClient theirs = new RawClient(redis.port())) {
            List<String> expected = new ArrayList<>();
            List<String> found = new ArrayList<>();
            for (String line : LINES.lines().toList()) {
                expected.add(line + " -> " + theirs.call(line.split(" ")));
                found.add(line + " -> " + mine.call(line.split(" ")));
            }
            assertEquals(String.join("\n", expected), String.join("\n", found));
        }
    }
}
