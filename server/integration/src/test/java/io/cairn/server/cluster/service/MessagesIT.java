package io.cairn.server.cluster.service;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that a published message reaches subscribers on a primary and on its replica exactly once. */
class MessagesIT {
    private static final int MESSAGES = 20;

    private static RespClient subscriber(RunningServer node) throws IOException {
        RespClient client = new RespClient(node.port());
        client.succeed("SUBSCRIBE", "news");
        client.succeed("PSUBSCRIBE", "new*");
        client.succeed("SSUBSCRIBE", "trail");
        return client;
    }

    private static void publish(RunningServer node, String from) throws IOException {
        try (RespClient client = new RespClient(node.port())) {
            for (int i = 0; i < MESSAGES; i++) {
                assertEquals(2L, client.call("PUBLISH", "news", from + i), "receivers on this node");
                assertEquals(1L, client.call("SPUBLISH", "trail", from + i), "receivers on this node");
            }
        }
    }

    /** What {@link #publish} lets a subscriber see. */
    private static List<String> expected(String from) {
        List<String> all = new ArrayList<>();
        for (int i = 0; i < MESSAGES; i++) {
            all.add("message news " + from + i);
            all.add("pmessage new* news " + from + i);
            all.add("smessage trail " + from + i);
        }
        return all;
    }

    private static String next(RespClient subscriber) throws IOException {
        List<String> words = new ArrayList<>();
        for (Object word : (List<?>) subscriber.receive()) {
            words.add(new String((byte[]) word, StandardCharsets.ISO_8859_1));
        }
        return String.join(" ", words);
    }

    private static List<String> next(RespClient subscriber, int count) throws IOException {
        List<String> all = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            all.add(next(subscriber));
        }
        return all;
    }

    @Test
    void reachSubscribersOfBothNodesOnce() throws IOException, InterruptedException {
        try (RunningServer primary = RunningServer.clusterNode();
                RunningServer replica = RunningServer.clusterNode()) {
            ClusterControl first = primary.cluster();
            ClusterControl second = replica.cluster();
            BitSet all = new BitSet();
            all.set(0, Topology.SLOTS);
            first.addSlots(all);
            second.meet("127.0.0.1", primary.port(), first.topology().myself().busPort());
            await("the second knows the first", () -> second.topology().owner(0) != null);
            second.replicate(first.topology().myself().id());
            String replicaId = second.topology().myself().id();
            await("the first sees its replica", () -> {
                var seen = first.topology().node(replicaId);
                return seen != null && seen.is(NodeFlag.REPLICA);
            });
            await(
                    "both serve",
                    () -> first.topology().state() == Topology.State.OK
                            && second.topology().state() == Topology.State.OK);

            try (RespClient here = subscriber(primary);
                    RespClient there = subscriber(replica);
                    RespClient writer = new RespClient(primary.port())) {
                publish(primary, "primary");
                List<String> sent = expected("primary");
                assertEquals(sent, next(here, sent.size()));
                assertEquals(sent, next(there, sent.size()));
                publish(replica, "replica");
                sent = expected("replica");
                assertEquals(sent, next(here, sent.size()));
                assertEquals(sent, next(there, sent.size()));

                // A second copy would have come with the replication stream, so before this key.
                writer.succeed("SET", "trail", "north");
                await(
                        "the replica has the key",
                        () -> replica.context().keyspace().state().keys(0) == 1);
                for (RespClient subscriber : List.of(here, there)) {
                    assertEquals("pong ", next(ping(subscriber)));
                }
            }
        }
    }

    private static RespClient ping(RespClient subscriber) throws IOException {
        subscriber.send("PING");
        subscriber.flush();
        return subscriber;
    }
}
