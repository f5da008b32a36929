package io.cairn.server.cluster.moves;

import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Client;
import io.cairn.testing.nodes.Counters;
import io.cairn.testing.nodes.SlotClient;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.nodes.TrackingWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Two cluster clients that write {@link Counters} while slots migrate. */
final class CountingLoad {
    private static final int PATIENCE_MILLIS = 60_000;
    private static final int WRITES = Tier.choose(200, 500);

    private final List<Counters> counters = List.of(new Counters("trail:0:"), new Counters("trail:1:"));
    private final List<TrackingWriter> writers = new ArrayList<>();
    private final List<Integer> ports;

    CountingLoad(Testbed testbed) {
        ports = testbed.nodes().ports();
        for (Counters workload : counters) {
            Client client = new SlotClient(ports, PATIENCE_MILLIS);
            writers.add(testbed.closeLater(new TrackingWriter(client, workload, 0)));
        }
    }

    void awaitWrites() throws IOException {
        TrackingWriter.awaitWrites(writers, WRITES);
    }

    /** Stops the clients, and returns what they have experienced. */
    List<TrackingWriter.Observation> stop() throws IOException {
        for (TrackingWriter writer : writers) {
            writer.close();
        }
        return writers.stream().map(TrackingWriter::observe).toList();
    }

    /** Requires that each acknowledged command has taken effect once, and returns the number of keys. */
    long verify() throws IOException {
        try (Client reader = new SlotClient(ports, PATIENCE_MILLIS)) {
            for (TrackingWriter writer : writers) {
                writer.assertNoneLost(reader);
            }
        }
        return counters.stream().mapToLong(Counters::keys).sum();
    }
}
