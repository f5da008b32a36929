package io.cairn.server.changes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** A real Redis that is filled from the output of {@code cairn changes}. */
final class Mirror {
    private static final String CONTENTS = """
            local all = {}
            for db = 0, 2 do
                redis.call('SELECT', db)
                local keys = redis.call('KEYS', '*')
                table.sort(keys)
                for _, key in ipairs(keys) do
                    local isList = redis.call('TYPE', key).ok == 'list'
                    local value = isList and redis.call('LRANGE', key, 0, -1) or redis.call('GET', key)
                    all[#all + 1] = {db, key, value, redis.call('PEXPIRETIME', key)}
                end
            end
            return all""";

    final Path positionFile;
    private final Node redis;

    Mirror(Testbed testbed) throws IOException {
        redis = testbed.add(Program.peer(PeerServer.REDIS_8_6), "--appendonly", "no")
                .start();
        positionFile = testbed.directory().resolve("position");
    }

    /** Runs the tool from the recorded position, or else from a snapshot, to the end of a node's feed. */
    CommandRun run(Node node, Object... options) throws IOException {
        Stream<Object> arguments =
                Stream.of("changes", "-p", node.port(), "--snapshot", "--no-follow", "--position-file", positionFile);
        CommandRun run =
                CommandRun.of(Stream.concat(arguments, Stream.of(options)).toArray());
        apply(FeedLine.all(run.out()));
        return run;
    }

    CommandRun catchUp(Node node, Object... options) throws IOException {
        return run(node, options).exited(0);
    }

    void apply(List<FeedLine> lines) throws IOException {
        try (RespClient client = redis.connect()) {
            for (FeedLine line : lines) {
                if (line.type().equals("snapshot-begin")) {
                    client.succeed("FLUSHALL");
                }
                for (FeedLine.Logged command : line.commands()) {
                    client.succeed("SELECT", command.db());
                    client.succeed(command.args().toArray());
                }
            }
        }
    }

    /** Requires that a node has the same strings and lists. */
    void verify(Node node) throws IOException {
        assertEquals(node.text("EVAL", CONTENTS, 0), redis.text("EVAL", CONTENTS, 0));
    }
}
