package io.cairn.snapshot.rdb;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.dataset.Dump;
import io.cairn.testing.dataset.Peers;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a real server reads the expected contents from the fixtures. */
class OldEncodingsIT {
    @TempDir
    Path directory;

    @TestFactory
    Stream<DynamicTest> redisReadsTheSame() {
        return OldEncodings.all().entrySet().stream()
                .map(entry -> DynamicTest.dynamicTest(entry.getKey(), () -> redisReads(entry.getValue())));
    }

    private void redisReads(OldEncodings.Fixture fixture) throws IOException {
        Files.write(directory.resolve("dump.rdb"), fixture.rdb());
        try (RedisProcess redis = RedisProcess.start(directory);
                RespClient client = redis.client()) {
            Dump loaded = new Dump();
            Peers.read(client, 10, true, loaded);
            assertEquals(fixture.expected(), loaded);
        }
    }
}
