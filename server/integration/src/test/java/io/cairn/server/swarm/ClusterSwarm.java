package io.cairn.server.swarm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.server.crash.DirectoryHealth;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The run of one seed in a cluster of one shard, which has a search index of all hashes. In each round the primary gets
 * writes, a slot may be flushed, time may pass, and a node may be killed or promoted. Both nodes must have the data of the
 * {@link Reference}, and their indexes must find the same hashes. The clock is that of a {@link Swarm}.
 */
final class ClusterSwarm {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterSwarm.class);
    private static final int MIN_COUNT = 100;

    private final Random random;
    private final Reference reference;
    private final Writes writes;
    private final Cluster cluster;
    private Member primary;
    private Member replica;
    private long hourMillis = Swarm.START_MILLIS;

    ClusterSwarm(Testbed testbed, long seed, Path trace, PointAnswers answers) throws IOException {
        random = new Random(seed);
        reference = new Reference(testbed, 1);
        writes = new Writes(random, () -> Swarm.expiryTime(random, hourMillis), true);
        primary = new Member(testbed, trace, random, false, LOG::info, answers);
        replica = new Member(testbed, trace, random, false, LOG::info, answers);
        String[] directives = Presets.cluster(Presets.NEVER_MILLIS);
        cluster = new Cluster(new NodeGroup(List.of(primary.node.with(directives), replica.node.with(directives))));
    }

    void run(int rounds) throws IOException {
        passAnHour();
        primary.start(null);
        replica.start(null);
        Cluster.create(cluster.nodes(), 1);
        primary.node.text("FT.CREATE", "hashes", "ON", "HASH", "SCHEMA", "count", "NUMERIC", "f1", "TAG");
        write(writes.creation());
        for (int round = 1; round <= rounds; round++) {
            LOG.info("round {}", round);
            round();
        }
        for (Member member : List.of(replica, primary)) {
            member.node.stop();
            DirectoryHealth.require(member.node.directory());
        }
    }

    private void round() throws IOException {
        for (Member member : List.of(primary, replica)) {
            if (happens(85, "flushing " + member.node)) {
                member.flush();
            }
        }
        boolean lags = happens(40, "killing the replica");
        if (lags) {
            replica.crash();
        }
        write(writes.round());
        if (happens(30, "flushing a slot")) {
            String tag = Writes.TAGS.get(random.nextInt(Writes.TAGS.size()));
            primary.node.text("CLUSTER", "FLUSHSLOT", primary.node.text("CLUSTER", "KEYSLOT", tag));
            reference.delete("*" + tag);
            write(writes.round());
        }
        if (happens(60, "an hour passes")) {
            passAnHour();
        }
        if (happens(30, "killing the primary")) {
            primary.crash();
            primary.start(null);
        }
        if (lags) {
            replica.start(null);
        }
        verify();
        if (happens(50, "failing over")) {
            cluster.failOver(replica.node);
            Member former = primary;
            primary = replica;
            replica = former;
            verify();
        }
    }

    private boolean happens(int percent, String event) {
        boolean happens = random.nextInt(100) < percent;
        if (happens) {
            LOG.info(event);
        }
        return happens;
    }

    private void passAnHour() throws IOException {
        hourMillis += Swarm.HOUR_MILLIS;
        long offsetMillis = hourMillis - System.currentTimeMillis();
        primary.controls.offsetMillis(offsetMillis);
        replica.controls.offsetMillis(offsetMillis);
        reference.expire(hourMillis);
    }

    private void write(List<Unit> units) throws IOException {
        reference.write(units, primary.node, random);
    }

    private void verify() throws IOException {
        cluster.awaitOk();
        reference.awaitCounts(primary.node);
        reference.awaitFieldExpiry(primary.node);
        Await.awaitInSync(primary.node::info, replica.node::info);
        reference.awaitCounts(replica.node);
        String expected = reference.hashesWithCount(MIN_COUNT).toString();
        for (Member member : List.of(primary, replica)) {
            reference.verify(member.node, member == primary ? "primary" : "replica");
            Await.awaitText(expected, () -> search(member));
            member.checkPointReader();
            assertEquals("", member.infoOr("diverged_reason", ""), "the divergence of " + member.node);
            assertFalse(member.node.log().contains("ignoring replay hints"), member.node + " has contradicted a hint");
        }
    }

    /** Returns the sorted keys that the index finds, or the error of an index that is not ready. */
    private static String search(Member member) throws IOException {
        try (RespClient client = member.node.connect()) {
            client.succeed("READONLY");
            Object reply = client.call(
                    "FT.SEARCH", "hashes", "@count:[" + MIN_COUNT + " +inf]", "NOCONTENT", "LIMIT", 0, 5000);
            return reply instanceof List<?> found
                    ? found.stream()
                            .skip(1)
                            .map(Endpoint::format)
                            .sorted()
                            .toList()
                            .toString()
                    : Endpoint.format(reply);
        }
    }
}
