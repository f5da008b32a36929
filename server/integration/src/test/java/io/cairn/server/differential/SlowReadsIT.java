package io.cairn.server.differential;

import static io.cairn.testing.peer.Await.awaitInSync;
import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.server.SlowReads;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;

/** Compares a server and its replica with Redis while their reads miss and are delayed at random. */
@Tag("production")
final class SlowReadsIT {
    private static final int ROUNDS = Tier.choose(2, 8);
    private static final int COMMANDS = 120;
    private static final int TRANSACTIONS = 15;
    private static final int WRITERS = 3;

    @Seeded(runs = 1, longRuns = 20)
    void answersAsRedisDoes(long seed) throws IOException {
        try (SlowReads slow = new SlowReads(seed);
                RunningServer server = slow.start();
                RemoteSubject client = new RemoteSubject(server.port());
                Peer peer = Peer.start()) {
            Differential differential = new Differential(client, peer, seed);
            for (int round = 0; round < ROUNDS; round++) {
                differential.run(COMMANDS, Families.generators());
                flush(server);
                differential.runTransactions(TRANSACTIONS, Families.generators());
                flush(server);
            }
            differential.compareState();
        }
    }

    /** Concurrent pipelines change the keys that dry runs are reading, on the primary and on the replica. */
    @Seeded(runs = 1, longRuns = 20)
    @Tag("full")
    void replicaEqualsItsPrimary(long seed) throws Exception {
        String[] inRows = {
            "--hash-max-listpack-entries", "2", "--zset-max-listpack-entries", "2", "--set-max-intset-entries", "2"
        };
        try (SlowReads slow = new SlowReads(seed);
                RunningServer primary = slow.start(inRows);
                RunningServer replica = slow.start("--rocksdb-row-cache-bytes", "64kb");
                RemoteSubject one = new RemoteSubject(primary.port());
                RemoteSubject other = new RemoteSubject(replica.port())) {
            other.call("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));
            awaitText("state=online", () -> one.info("replication"));
            Random random = new Random(seed);
            for (int round = 0; round < ROUNDS; round++) {
                List<FutureTask<?>> writers = new ArrayList<>();
                for (int i = 0; i < WRITERS; i++) {
                    Random own = new Random(random.nextLong());
                    writers.add(new FutureTask<>(() -> pipeline(primary, own)));
                    new Thread(writers.get(i), "client").start();
                }
                for (FutureTask<?> writer : writers) {
                    assertEquals(List.of(), writer.get());
                }
                flush(primary);
                flush(replica);
            }
            awaitInSync(() -> one.info("replication"), () -> other.info("replication"));
            CommandRun.of("check-replicas", "--timeout", 180, "-p", primary.port())
                    .exited(0);
        }
    }

    /** Sends random commands at once, and returns the replies that report a failure of the server. */
    private static List<String> pipeline(RunningServer server, Random random) throws IOException {
        List<CommandGenerator> generators = Families.generators();
        List<String> failures = new ArrayList<>();
        try (var client = new RespClient(server.port())) {
            for (int i = 0; i < COMMANDS; i++) {
                client.send((Object[])
                        generators.get(random.nextInt(generators.size())).next(random));
            }
            client.flush();
            for (int i = 0; i < COMMANDS; i++) {
                String reply = String.valueOf(client.receive());
                if (reply.contains("internal error") || reply.contains(" of version ")) {
                    failures.add(reply);
                }
            }
        }
        return failures;
    }

    private static void flush(RunningServer server) {
        server.context().keyspace().store().flush();
    }
}
