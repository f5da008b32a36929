package io.cairn.server.replication;

import static io.cairn.testing.peer.Await.awaitInSync;

import io.cairn.server.crash.DirectoryHealth;
import io.cairn.server.differential.CommandGenerator;
import io.cairn.server.differential.Differential;
import io.cairn.server.differential.Families;
import io.cairn.server.differential.Peer;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.server.differential.Scripted;
import io.cairn.server.differential.Subject;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Testbed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the same commands of all families produce the same data in five places: Cairn, a real server, a Cairn
 * replica, a real replica of Cairn, and Cairn after a kill and recovery.
 */
final class EqualitiesIT {
    private static final int ROUNDS = Tier.choose(2, 3);
    private static final int COMMANDS = Tier.choose(400, 2000);
    private static final int TRANSACTIONS = Tier.choose(30, 100);
    private static final List<String> SMALL = List.of(
            "--hash-max-listpack-entries",
            "6",
            "--set-max-intset-entries",
            "8",
            "--zset-max-listpack-entries",
            "6",
            "--list-max-listpack-size",
            "5");

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @TempDir
    Path path;

    @AfterEach
    void directoriesAreHealthy() throws IOException {
        DirectoryHealth.requireAll(path);
    }

    @Seeded(runs = 1, longRuns = 10)
    @Tag("full")
    void dataIsTheSameEverywhere(long seed) throws Exception {
        equal(seed, List.of());
    }

    @Seeded(runs = 1, longRuns = 10)
    void dataIsTheSameEverywhereInRows(long seed) throws Exception {
        equal(seed, SMALL);
    }

    private void equal(long seed, List<String> thresholds) throws Exception {
        Random random = new Random(seed);
        List<String> directives = new ArrayList<>(thresholds);
        directives.addAll(List.of("--stream-node-max-entries", "1"));
        directives.addAll(List.of("--repl-ping-replica-period", "3600"));
        Node primary = start("primary", directives);
        try (Peer peer = Peer.start(thresholds.toArray(String[]::new));
                Peer real = Peer.startInstalled(thresholds.toArray(String[]::new));
                Node replica = start("replica", directives);
                RemoteSubject replicated = new RemoteSubject(replica.port())) {
            follow(primary, real, replicated);
            for (int round = 0; round < ROUNDS; round++) {
                try (RemoteSubject client = new RemoteSubject(primary.port())) {
                    Differential differential = new Differential(client, peer, random.nextLong());
                    sameAsARealServer(differential, round % 2 == 0 ? 2 : 3);
                    long scripts = random.nextLong();
                    new Differential(new Scripted(client, scripts), new Scripted(peer, scripts), scripts)
                            .run(COMMANDS, Families.generators());
                    differential.compareState();
                    differential.runExclusively(COMMANDS, Families.generators());
                    sameOnReplicas(differential, client, real, replicated);
                }
                primary.kill();
                primary = start("primary", directives);
                follow(primary, real, replicated);
                try (RemoteSubject client = new RemoteSubject(primary.port())) {
                    sameOnReplicas(new Differential(client, peer, seed), client, real, replicated);
                }
            }
        } finally {
            primary.close();
        }
    }

    private static void sameAsARealServer(Differential differential, int protocol) {
        List<CommandGenerator> generators = Families.generators();
        differential.step("FLUSHALL");
        differential.speak(protocol);
        differential.run(COMMANDS, generators);
        differential.runTransactions(TRANSACTIONS, generators);
        differential.speak(2);
        differential.compareState();
    }

    private static void sameOnReplicas(Differential differential, Subject primary, Subject... replicas)
            throws IOException {
        for (Subject replica : replicas) {
            awaitInSync(() -> primary.info("replication"), () -> replica.info("replication"));
            differential.compareReplica(replica);
        }
    }

    private static void follow(Node primary, Subject... replicas) {
        for (Subject replica : replicas) {
            replica.call("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));
        }
    }

    private Node start(String name, List<String> directives) throws IOException {
        return testbed.startOn(path.resolve(name), directives);
    }
}
