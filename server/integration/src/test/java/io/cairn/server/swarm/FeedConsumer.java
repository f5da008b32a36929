package io.cairn.server.swarm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.changes.FeedLine;
import io.cairn.server.changes.Position;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rebuilds the data in a second {@link Reference} from the output of {@code cairn changes}. It starts from a snapshot, and
 * takes another one only if the node has lost the WAL at its position. No failover of the swarm discards what it has read.
 */
final class FeedConsumer {
    private static final Logger LOG = LoggerFactory.getLogger(FeedConsumer.class);

    private final Reference copy;
    private final Path positionFile;

    FeedConsumer(Testbed testbed) throws IOException {
        copy = new Reference(testbed);
        positionFile = testbed.directory().resolve("position");
    }

    /** Reads the feed of a node to its end. */
    void catchUp(Member member) throws IOException {
        CommandRun run = CommandRun.of(
                "changes", "-p", member.node.port(), "--snapshot", "--no-follow", "--position-file", positionFile);
        for (FeedLine line : FeedLine.all(run.out())) {
            if (line.type().equals("snapshot-begin")) {
                copy.apply(List.of(new FeedLine.Logged(0, List.of(), List.of("FLUSHALL"))));
            }
            copy.apply(line.commands());
        }
        if (run.status() != 0) {
            LOG.info("the feed has a break: {}", run.messages());
            assertTrue(run.messages().contains("NOTRETAINED"), run.messages());
            Position position = Objects.requireNonNull(
                    Position.parse(Files.readString(positionFile).strip()));
            assertTrue(position.offset() < Long.parseLong(member.infoOr("wal_start", "0")), run.messages());
            Files.delete(positionFile);
            catchUp(member);
        }
    }

    /** Requires the data of a reference. Expired keys must have been deleted by the feed, but expired fields may still follow. */
    void verify(Reference expected, long nowMillis) throws IOException {
        assertEquals(expected.counts(), copy.counts(), "the keys of the consumer");
        copy.expire(nowMillis);
        expected.verify(copy.contents(), "consumer");
    }
}
