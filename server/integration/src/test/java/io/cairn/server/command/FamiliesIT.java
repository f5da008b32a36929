package io.cairn.server.command;

import io.cairn.server.differential.Differential;
import io.cairn.server.differential.Families;
import io.cairn.server.differential.Peer;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;

/** Tests all families of data commands over sockets, alone and in transactions, on both engines. */
final class FamiliesIT {
    private static final int ROUNDS = Tier.choose(1, 4);
    private static final int COMMANDS = 2000;
    private static final int TRANSACTIONS = 300;

    @Seeded(runs = 1, longRuns = 10)
    void answersAsARealServerDoesFromMemory(long seed) throws IOException {
        try (RunningServer ours = RunningServer.inMemory("--stream-node-max-entries", "1")) {
            compare(seed, ours);
        }
    }

    @Seeded(runs = 1, longRuns = 10)
    void answersAsARealServerDoesFromDisk(long seed) throws IOException {
        try (RunningServer ours = RunningServer.start("--stream-node-max-entries", "1")) {
            compare(seed, ours);
        }
    }

    private static void compare(long seed, RunningServer ours) throws IOException {
        try (Peer peer = Peer.start();
                RemoteSubject client = new RemoteSubject(ours.port())) {
            Differential differential = new Differential(client, peer, seed);
            for (int round = 0; round < ROUNDS; round++) {
                differential.run(COMMANDS, Families.generators());
                differential.runTransactions(TRANSACTIONS, Families.generators());
                differential.compareState();
            }
        }
    }
}
