package io.cairn.server.cluster.service;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.Topology;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.Tier;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that real replicas of a Cairn node match its data, including slots that it lost and regained. */
class RealReplicasIT {
    private static final int SLOT = 0;
    private static final String TAG = "{06S}";
    private static final int LISTS = Tier.choose(300, 3000);

    @TempDir
    private Path directory;

    private static void own(RunningServer node, int epoch, int firstSlot, int behind) {
        BitSet slots = new BitSet();
        slots.set(firstSlot, behind);
        node.cluster().setConfigEpoch(epoch);
        node.cluster().addSlots(slots);
    }

    /** Takes the slot with all that is in it, as a node does that wins against its owner. */
    private static void take(RunningServer to, RunningServer from) throws InterruptedException, IOException {
        ClusterControl cluster = to.cluster();
        String next = cluster.topology().myself().id();
        String owner = from.cluster().topology().myself().id();
        await("the slot may come", () -> {
            try {
                cluster.importFrom(SLOT, owner);
                return true;
            } catch (RuntimeException e) {
                return false; // it still holds keys from before
            }
        });
        cluster.assign(SLOT, next);
        await("its owner has heard", () -> {
            ClusterNode known = from.cluster().topology().owner(SLOT);
            return known != null && known.id().equals(next);
        });
    }

    private static void fill(RunningServer node, String element) throws IOException {
        try (RespClient client = new RespClient(node.port())) {
            for (int i = 0; i < LISTS; i++) {
                client.succeed("RPUSH", TAG + i, element);
            }
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = PeerServer.class,
            names = {"INSTALLED", "REDIS_8_6", "VALKEY_9_1"})
    @RotatedArguments(oneIn = 3)
    void slotThatMigratesBackHasNoOldKeys(PeerServer program) throws IOException, InterruptedException {
        String busPort = Integer.toString(FreePort.find());
        String[] settings = {"--cluster-enabled", "yes", "--cluster-port", busPort, "--cluster-node-timeout", "600000"};
        try (RunningServer first = RunningServer.clusterNode();
                RunningServer second = RunningServer.clusterNode();
                RedisProcess real = RedisProcess.start(program.program(), directory, settings);
                RespClient replica = real.client()) {
            own(first, 1, 0, 8192);
            own(second, 2, 8192, Topology.SLOTS);
            for (RunningServer node : List.of(first, second)) {
                node.cluster().meet("127.0.0.1", real.port(), Integer.parseInt(busPort));
            }
            for (RunningServer node : List.of(first, second)) {
                await(
                        "all know each other",
                        () -> node.cluster().topology().state() == Topology.State.OK
                                && node.cluster().topology().nodes().size() == 3);
            }
            String id = first.cluster().topology().myself().id();
            await("it is a replica", () -> "OK".equals(replica.call("CLUSTER", "REPLICATE", id)));
            fill(first, "before");
            replica.succeed("READONLY");
            await("it has the keys", () -> keys(replica) == LISTS);

            take(second, first);
            await("clients see none", () -> first.context().keyspace().state().seenKeys(0) == 0);
            await("no key is left", () -> first.context().keyspace().state().keysOf(SLOT) == 0);
            await("nor at the replica", () -> keys(replica) == 0);

            take(first, second);
            fill(first, "after");
            await("it has the keys again", () -> keys(replica) == LISTS);
            List<String> seen = new ArrayList<>();
            for (int i = 0; i < LISTS; i++) {
                seen.add(String.valueOf(replica.call("LLEN", TAG + i)));
            }
            assertEquals(List.of("1"), seen.stream().distinct().toList());
        }
    }

    private static long keys(RespClient replica) throws IOException {
        return (Long) replica.succeed("CLUSTER", "COUNTKEYSINSLOT", Integer.toString(SLOT));
    }
}
