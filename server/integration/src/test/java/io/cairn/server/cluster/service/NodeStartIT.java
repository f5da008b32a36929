package io.cairn.server.cluster.service;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.server.config.ConfigException;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests how a node starts from its data directory and configuration. */
class NodeStartIT {
    @TempDir
    private Path directory;

    private RunningServer start(String... replicaof) throws IOException {
        String[] directives = new String[2 + replicaof.length];
        directives[0] = "--dir";
        directives[1] = directory.toString();
        System.arraycopy(replicaof, 0, directives, 2, replicaof.length);
        return RunningServer.clusterNode(directives);
    }

    /** CONFIG REWRITE of former versions left one in the file. */
    @Test
    void replicaofIsIgnoredOnANodeWithAClusterRole() throws IOException {
        String[] primary = {"--replicaof", "127.0.0.1 1"};
        assertThrows(ConfigException.class, () -> start(primary).close());
        String id;
        try (RunningServer node = start()) {
            id = node.cluster().topology().myself().id();
        }
        try (RunningServer node = start(primary)) {
            assertEquals(id, node.cluster().topology().myself().id());
            assertTrue(node.cluster().topology().myself().is(NodeFlag.PRIMARY));
        }
    }

    /** The folder of another server makes the same node of Cairn: its id and slots, and its keys. */
    @ParameterizedTest
    @MethodSource("io.cairn.testing.peer.PeerServer#ofTier")
    void startsFromTheDirectoryOfARealNode(PeerServer program) throws IOException, InterruptedException {
        String id;
        String[] node = {"--cluster-enabled", "yes", "--cluster-port", Integer.toString(FreePort.find())};
        try (RedisProcess real = RedisProcess.start(program.program(), directory, node);
                RespClient client = real.client()) {
            id = new String((byte[]) client.succeed("CLUSTER", "MYID"), StandardCharsets.US_ASCII);
            client.succeed("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await("the real node serves", () -> "OK".equals(client.call("SET", "trail", "north")));
            client.succeed("SAVE");
        }
        try (RunningServer ours = start()) {
            Topology topology = ours.cluster().topology();
            assertEquals(id, topology.myself().id());
            assertTrue(topology.isMyself(topology.owner(0)) && topology.isMyself(topology.owner(16383)));
            assertEquals(1, ours.context().keyspace().state().keys(0));
        }
    }
}
