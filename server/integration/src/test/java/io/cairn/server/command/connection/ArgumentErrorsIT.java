package io.cairn.server.command.connection;

import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.ReplyComparison;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Unusual arguments of CLIENT, CONFIG and the connection commands get the replies of Redis 8.6. */
final class ArgumentErrorsIT {
    private static final String LINES = """
            client kill id 10 wrong
            client kill id 0
            client kill type wrong
            client kill user wrong
            client kill maxage -1
            client list id x
            client list type x
            client pause abc
            client pause -1
            client pause 1 x
            client pause 9223372036854775807 write
            client pause 1 write x
            client unblock 1 x y
            client setinfo x y
            select 99999999999
            hello 4
            hello 2 setname
            auth a b c
            config get TIMEOUT
            config get timeout TIMEOUT
            config get TIMEOU*
            config set maxmemory 1 maxmemory 2
            config set maxmemory-clients 200%
            config set maxmemory-policy x
            config set daemonize yes
            """;

    @Test
    void repliesAsRedisDoes(@TempDir Path directory) throws IOException {
        try (RedisProcess redis = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory);
                RunningServer server = RunningServer.inMemory();
                RawClient theirs = new RawClient(redis.port());
                RawClient ours = server.connect()) {
            ReplyComparison.answer(theirs, ours, LINES);
        }
    }
}
