package io.cairn.server.swarm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.crash.DirectoryHealth;
import io.cairn.testing.Latin1;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The run of one seed, with a primary and a replica. In each round the replica may lag, the primary gets writes, time may
 * pass, and faults intervene. A node that has replayed writes must have the data of the {@link Reference}, and so must
 * the {@link FeedConsumer}, which reads from the two nodes in turn.
 *
 * <p>The clock of the nodes begins in the past, so that their TTLs have also passed for a restore. It advances in steps of
 * an hour, and every TTL ends shortly before such a step.
 */
final class Swarm {
    static final long HOUR_MILLIS = 3_600_000;
    static final long START_MILLIS = Instant.parse("2020-01-01T00:00:00Z").toEpochMilli();

    private static final Logger LOG = LoggerFactory.getLogger(Swarm.class);
    private static final List<Integer> TTL_HOURS = List.of(1, 1, 2, 4, 10_000);
    private static final List<String> DELETED = List.of("s:1*", "n:?", "d:*7", "h:1*", "?:1", "?:1?", "[hlezj]:*3");

    private final Path directory;
    private final Random random;
    private final Random purges; // of its own, so that the seeds of past failures still draw the same faults
    private final Reference reference;
    private final @Nullable FeedConsumer consumer;
    private final Writes writes;
    private Member primary;
    private Member replica;
    private long hourMillis = START_MILLIS;
    private int roundsBegun;

    /** @param trace the file to which all replays append their mechanisms */
    Swarm(Testbed testbed, long seed, Path trace, PointAnswers answers) throws IOException {
        directory = testbed.directory();
        random = new Random(seed);
        purges = new Random(~seed);
        reference = new Reference(testbed);
        consumer = System.getProperty("cairn.swarm.jar") == null ? new FeedConsumer(testbed) : null;
        writes = new Writes(random, () -> expiryTime(random, hourMillis), false);
        boolean bothHaveMaxDisk = random.nextInt(8) == 0; // as the manual advises; separate draws would rarely agree
        primary = new Member(testbed, trace, random, bothHaveMaxDisk, LOG::info, answers);
        replica = new Member(testbed, trace, random, bothHaveMaxDisk, LOG::info, answers);
    }

    /** Draws an expiry time shortly before a later step of the clock. */
    static long expiryTime(Random random, long hourMillis) {
        return hourMillis + TTL_HOURS.get(random.nextInt(TTL_HOURS.size())) * HOUR_MILLIS - 60_000;
    }

    void run(int rounds) throws IOException, InterruptedException {
        passAnHour();
        primary.start(null);
        write(writes.creation());
        replica.start(primary);
        awaitApplied();
        consume(primary);
        for (int round = 1; round <= rounds; round++) {
            LOG.info("round {}", round);
            round();
            consume(round % 2 == 0 ? primary : replica);
        }
        reference.verify(primary.node, "primary");
        for (Member member : List.of(replica, primary)) {
            member.checkPointReader();
            member.node.stop();
            DirectoryHealth.require(member.node.directory());
        }
    }

    private void round() throws IOException, InterruptedException {
        for (Member member : List.of(primary, replica)) {
            if (happens(85, "flushing " + member.node)) {
                member.flush();
            }
        }
        if (happens(40, "killing the replica")) {
            replica.crash();
        } else if (happens(25, "stopping the replica")) {
            replica.node.stop();
        }
        boolean isHeld = happens(70, "holding the applier");
        replica.controls.gate(isHeld ? Controls.Gate.HELD : Controls.Gate.OPEN);
        List<Member> purging = startPurges();

        write(writes.round());
        if (consumer != null && ++roundsBegun % 3 == 2) {
            LOG.info("loading a dataset");
            DatasetLoad.run(primary.node, reference, directory);
        }
        if (happens(70, "an hour passes")) {
            passAnHour();
        }
        if (consumer != null && happens(50, "deleting by a pattern")) { // Earlier releases lack both.
            deleteByPattern();
        }
        if (happens(15, "more writes follow")) {
            reference.awaitFieldExpiry(primary.node);
            write(writes.round());
        }

        if (happens(25, "killing the primary")) {
            primary.crash();
            if (happens(50, "an hour passes")) {
                passAnHour();
            }
            primary.start(null);
            reference.verify(primary.node, "recovered primary");
        }
        if (!replica.node.isAlive()) {
            bringBackReplica();
        }
        if (isHeld) {
            releaseApplier();
        }
        if (happens(10, "killing the replica while it applies")) {
            Thread.sleep(random.nextInt(300));
            restartReplica();
        }
        if (happens(5, "failing over")) {
            awaitReceived();
            failOver();
        }
        for (Member member : purging) {
            member.awaitPurge();
        }
        verify();
    }

    /** A purge runs during the writes and the faults of a round. It would only force a full resync on an absent replica. */
    private List<Member> startPurges() throws IOException {
        List<Member> purging = new ArrayList<>();
        for (Member member : List.of(primary, replica)) {
            if (purges.nextInt(100) < 30 && consumer != null && replica.node.isAlive()) {
                LOG.info("purging {}", member.node);
                member.node.text("COMPACT", "PURGE");
                purging.add(member);
            }
        }
        return purging;
    }

    private void consume(Member member) throws IOException {
        if (consumer != null) {
            consumer.catchUp(member);
            consumer.verify(reference, hourMillis);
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
        hourMillis += HOUR_MILLIS;
        long offsetMillis = hourMillis - System.currentTimeMillis();
        primary.controls.offsetMillis(offsetMillis);
        replica.controls.offsetMillis(offsetMillis);
        reference.expire(hourMillis);
    }

    private void write(List<Unit> units) throws IOException {
        LOG.info("sending {} writes", units.size());
        reference.write(units, primary.node, random);
    }

    /** Runs RM in steps of a random size, alone or in scripts. It may meet keys that have just expired. */
    private void deleteByPattern() throws IOException {
        String pattern = DELETED.get(random.nextInt(DELETED.size()));
        int count = 1 + random.nextInt(random.nextBoolean() ? 30 : 3000);
        long deleted = 0;
        try (RespClient client = primary.node.connect()) {
            String cursor = "0";
            do {
                List<Object> reply = random.nextInt(4) == 0
                        ? client.list("EVAL", "return redis.call('RM', unpack(ARGV))", 0, cursor, "MATCH", pattern)
                        : client.list("RM", cursor, "MATCH", pattern, "COUNT", count);
                cursor = Latin1.text((byte[]) reply.get(0));
                deleted += (Long) reply.get(1);
            } while (!cursor.equals("0"));
        }
        assertEquals(reference.delete(pattern), deleted, "the keys that RM has deleted for " + pattern);
    }

    private void bringBackReplica() throws IOException {
        boolean isRestored = happens(20, "restoring the replica from the primary's archive");
        if (isRestored) {
            replica.restoreFrom(primary);
        } else if (happens(15, "emptying the replica")) {
            replica.wipe();
        }
        replica.start(primary);
        if (isRestored) {
            awaitReceived();
            assertEquals("0", replica.infoOr("link_full_resyncs", ""), "a full resync would hide a wrong restore");
        }
    }

    /** Lets the applier continue with the whole backlog, or leaves that to a promotion or to a restart. */
    private void releaseApplier() throws IOException, InterruptedException {
        awaitReceived();
        Thread.sleep(random.nextInt(400)); // Old rows follow the commands, and may or may not be in time.
        if (happens(45, "the applier fails")) {
            replica.controls.gate(Controls.Gate.FAILS);
            if (happens(85, "failing over")) {
                failOver();
            } else {
                restartReplica();
            }
        }
        replica.controls.gate(Controls.Gate.OPEN);
    }

    private void restartReplica() throws IOException {
        replica.crash();
        replica.controls.gate(Controls.Gate.OPEN);
        replica.start(primary);
    }

    /** The replica has received every write of the test, so it must not lose any. */
    private void failOver() throws IOException {
        primary.crash();
        replica.node.promote();
        replica.controls.gate(Controls.Gate.OPEN);
        Member former = primary;
        primary = replica;
        replica = former;
        reference.verify(primary.node, "promoted replica");
        replica.start(primary);
        // It may have expired keys after its successor's last read, and discards such deletions only on request.
        String reply = String.valueOf(replica.node.call("REPLICAOF", "127.0.0.1", primary.node.port()));
        assertTrue(reply.startsWith("OK"), reply);
    }

    private void verify() throws IOException {
        reference.awaitCounts(primary.node);
        reference.awaitFieldExpiry(primary.node);
        awaitApplied();
        try (RespClient client = primary.node.connect()) {
            for (Unit unit : writes.trickle()) {
                reference.write(List.of(unit), client);
            }
        }
        awaitApplied();
        reference.verify(replica.node, "replica");
        reference.awaitCounts(replica.node);
        for (Member member : List.of(primary, replica)) {
            member.checkPointReader();
            assertEquals("", member.infoOr("diverged_reason", ""), "the divergence of " + member.node);
            assertTrue(!member.node.log().contains("ignoring replay hints"), member.node + " has contradicted a hint");
        }
    }

    private void awaitReceived() throws IOException {
        awaitOffset("slave_read_repl_offset");
    }

    private void awaitApplied() throws IOException {
        awaitOffset("slave_repl_offset");
    }

    private void awaitOffset(String field) throws IOException {
        String ofPrimary = primary.node.info();
        long end = Long.parseLong(Await.field(ofPrimary, "master_repl_offset"));
        String[] info = {""};
        Await.await(() -> field + " " + end + " in\n" + info[0], () -> {
            assertTrue(replica.node.isRunning());
            info[0] = replica.node.info();
            assertEquals("", Await.field(info[0], "apply_stopped_reason"), "the replay has stopped");
            return Await.field(info[0], "master_link_status").equals("up")
                    && Await.field(info[0], "master_replid").equals(Await.field(ofPrimary, "master_replid"))
                    && Long.parseLong(Await.field(info[0], field)) >= end;
        });
    }
}
