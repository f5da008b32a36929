package io.cairn.server.changes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** With {@code min-replicas-to-ack}, no reader that cannot roll back gets a write that a failover can discard. */
class CommittedChangesIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node primary;
    private Node member;

    private Node add(Program program, String... directives) throws IOException {
        return testbed.add(program, Presets.patient(1, directives)).with("--shutdown-timeout", "0");
    }

    private void startGroup(Program ofMember) throws IOException {
        primary = add(Program.IN_PROCESS).start();
        member = add(ofMember).startAsReplicaOf(primary);
        primary.awaitCounting(1);
    }

    private Node redis(Node source) throws IOException {
        return testbed.add(Program.peer(PeerServer.REDIS_8_6)).startAsReplicaOf(source);
    }

    @Test
    void anUnconfirmedWriteReachesNoConsumerAndNoRedis() throws IOException {
        startGroup(Program.CAIRN);
        Node observer = add(Program.IN_PROCESS, "--replica-priority", "0").startAsReplicaOf(primary);
        Node chained = add(Program.IN_PROCESS).startAsReplicaOf(observer);
        List<Node> redises = List.of(redis(primary), redis(observer));
        chained.awaitInfo("master_link_status:up"); // After a later full resync it would lack the position.
        primary.text("SET", "confirmed", 1);
        for (Node redis : redises) {
            redis.awaitReply("1", "EXISTS", "confirmed");
        }
        String position = Page.read(primary, "-").next();
        try (RespClient client = primary.connect()) {
            client.succeed("SET", "confirmed", 2);
            assertEquals(3L, client.succeed("WAIT", 3, 0));
        }
        List<String> confirmed = List.of("0 [confirmed] [SET, confirmed, 2]");
        for (Node node : List.of(primary, member, observer, chained)) {
            assertEquals(confirmed, Page.read(node, position, "BLOCK", 0).texts());
        }

        member.suspend();
        RespClient writer = testbed.closeLater(primary.connect());
        writer.send("SET", "unconfirmed", 1);
        writer.flush();
        chained.awaitReply("1", "EXISTS", "unconfirmed");
        Node late = redis(primary);
        primary.awaitInfo("state=wait_bgsave");
        for (Node node : List.of(primary, observer, chained)) {
            assertEquals(confirmed, Page.read(node, position).texts());
            assertEquals(
                    List.of(),
                    Page.read(node, position, "MATCH", "unconfirmed", "BLOCK", 120)
                            .texts());
        }
        for (Node redis : List.of(redises.get(0), redises.get(1), late)) {
            assertEquals("0", redis.text("EXISTS", "unconfirmed"));
        }
        assertLinesMatch(
                List.of(".*\"1\"", ".*\"2\"", ".*\"unconfirmed\" \"1\" .not known to be committed."),
                CommandRun.of("log", primary.directory())
                        .exited(0)
                        .out()
                        .lines()
                        .toList());

        member.resume();
        assertEquals("OK", Endpoint.format(writer.receive()));
        for (Node node : List.of(primary, observer, chained)) {
            assertEquals(
                    1,
                    Page.read(node, position, "MATCH", "unconfirmed", "BLOCK", 0)
                            .texts()
                            .size());
        }
        for (Node redis : List.of(redises.get(0), redises.get(1), late)) {
            redis.awaitReply("1", "EXISTS", "unconfirmed");
        }

        member.kill();
        primary.text("CONFIG", "SET", "min-replicas-to-ack", 0);
        primary.text("SET", "alone", 1);
        for (Node node : List.of(primary, observer, chained)) {
            assertEquals(
                    1,
                    Page.read(node, position, "MATCH", "alone", "BLOCK", 0)
                            .texts()
                            .size());
        }
        redises.get(1).awaitReply("1", "EXISTS", "alone");
    }

    @Test
    @Tag("full")
    void aConsumerAndRedisSurviveAFailoverThatDiscardsAWrite() throws IOException {
        primary = add(Program.CAIRN).start();
        NodeGroup members = NodeGroup.of(add(Program.CAIRN), add(Program.CAIRN));
        for (Node node : members) {
            node.with("--replicaof", "127.0.0.1", "" + primary.port());
        }
        members.start();
        primary.awaitCounting(2);
        Node redis = redis(primary);
        String start = Page.present(primary);
        primary.text("SET", "confirmed", 1);
        redis.awaitReply("1", "EXISTS", "confirmed");
        for (Node node : members) {
            node.suspend();
        }
        RespClient writer = testbed.closeLater(primary.connect());
        writer.send("SET", "discarded", 1);
        writer.flush();
        Await.awaitText(
                "discarded", () -> CommandRun.of("log", primary.directory()).out());
        Page seen = Page.read(primary, start);
        assertEquals(List.of("0 [confirmed] [SET, confirmed, 1]"), seen.texts());
        for (Node node : members.plus(List.of(primary))) {
            node.kill();
        }

        Node successor = members.start().get(0);
        successor.promote();
        assertEquals(List.of(), Page.read(successor, seen.next()).texts());
        Page.refused(successor, "$", "TRYAGAIN");
        redis.follow(successor);
        members.get(1).follow(successor);
        successor.awaitCounting(1);
        successor.text("SET", "next", 1);
        for (Node node : members) {
            assertEquals(
                    List.of("0 [next] [SET, next, 1]"),
                    Page.read(node, seen.next(), "BLOCK", 0).texts());
        }
        redis.awaitReply("1", "EXISTS", "next");
        assertEquals("0", redis.text("EXISTS", "discarded"));
        assertEquals("0", Await.field(successor.text("INFO", "stats"), "sync_full"));
    }

    @Test
    void aPrimaryWithoutItsMembersStillHandsOverToRedis() throws IOException {
        startGroup(Program.IN_PROCESS);
        Node redis = redis(primary);
        primary.text("SET", "key", 1);
        redis.awaitReply("1", "EXISTS", "key");
        loseTheMember();
        primary.text("FAILOVER", "TO", "127.0.0.1", redis.port());
        redis.awaitInfo("role:master");
    }

    private void loseTheMember() throws IOException {
        member.kill();
        long end = Long.parseLong(primary.field("master_repl_offset"));
        primary.text("CONFIG", "SET", "repl-ping-replica-period", 1);
        Await.await("an unconfirmed heartbeat", () -> Long.parseLong(primary.field("master_repl_offset")) > end);
    }

    @Test
    void aShutdownDoesNotWaitForBytesThatRedisIsNotSent() throws IOException, InterruptedException {
        startGroup(Program.IN_PROCESS);
        Node redis = redis(primary);
        primary.text("SET", "key", 1);
        redis.awaitReply("1", "EXISTS", "key");
        loseTheMember();
        primary.text("CONFIG", "SET", "shutdown-timeout", 3600);
        RespClient operator = testbed.closeLater(primary.connect());
        operator.send("SHUTDOWN");
        operator.flush();
        primary.server().awaitShutdown();
    }

    @Test
    void aShardWithoutItsMembersStillHandsOverToRedis() throws IOException {
        NodeGroup nodes = testbed.startClusterNodes(2, "--min-replicas-to-ack", "1", "--shutdown-timeout", "0");
        primary = nodes.get(0);
        member = nodes.get(1);
        Node redis = testbed.add(Program.peer(PeerServer.REDIS_8_6), Presets.cluster(Presets.NEVER_MILLIS))
                .start();
        Cluster.join(nodes.plus(List.of(redis)), primary).addMembers(primary, member);
        redis.awaitReply("OK", "CLUSTER", "REPLICATE", primary.id());
        primary.awaitReply(redis.id(), "CLUSTER", "REPLICAS", primary.id());
        primary.awaitReply("OK", "SET", "key", 1);
        redis.awaitReply("1", "DBSIZE");
        loseTheMember();
        redis.text("CLUSTER", "FAILOVER");
        redis.awaitInfo("role:master");
    }
}
