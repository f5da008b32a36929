package io.cairn.bench.scale;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.process.Poll;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.recovery.Replay;
import io.cairn.bench.recovery.ReplicationPair;
import io.cairn.bench.report.FigureFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Measures the full resync of an empty replica, and its partial resyncs after {@code kill -9}.
 *
 * <p><i>Confined to the main thread.</i>
 *
 * @param limitSeconds the time after which a resync is abandoned, and its rate is estimated from its progress
 * @param copiesFiles whether this checkout first gives another replica a full resync of files
 */
record Resyncs(
        Testbed testbed,
        SlowDisk disk,
        Node.Clients clients,
        ClientDataset data,
        int limitSeconds,
        boolean copiesFiles,
        Sizes sizes) {
    private static final String FULL = "full resync";
    private static final String FILES = "full resync of files";
    private static final String PARTIAL = "partial resync";
    private static final String BACKLOG = "long backlog";
    private static final String LAGGING = "lagging restart";
    private static final Poll CHECKPOINT_EXPIRY = new Poll(300, 500);

    /**
     * The sizes of the measurements that follow the full resync. A size of 0 omits its measurement.
     *
     * @param missedWrites the updates of the partial resync
     * @param backlogWrites the updates of the {@link LongBacklog}
     * @param lagBytes the lag of the {@link LaggingRestart}
     */
    record Sizes(long missedWrites, long backlogWrites, long lagBytes) {}

    /**
     * One resync, and what it cost the two servers.
     *
     * @param done the keys or writes that were transferred
     */
    private record Result(String what, Replay replay, double done) implements Rate {
        @Override
        public boolean isEstimate() {
            return !replay.isDone();
        }

        @Override
        public double perSecond() {
            return done / replay.seconds();
        }

        @Override
        public Map<String, Double> figures() {
            return Map.of(isEstimate() ? FigureFile.ABANDONED : FigureFile.SECONDS, replay.seconds());
        }

        @Override
        public String toString() {
            String unit = what.startsWith(FULL) ? "key" : "write";
            return text(
                    "%,.0f %ss/s, %s %,.0f in %.1f s; per %s on the primary: %s; on the replica: %s",
                    perSecond(),
                    unit,
                    isEstimate() ? "ESTIMATED at the time limit from about" : "all",
                    done,
                    replay.seconds(),
                    unit,
                    Measurement.costs(replay.primary(), Math.round(done)),
                    Measurement.costs(replay.last().usage(), Math.round(done)));
        }
    }

    /** Gives each primary a new replica in each round. */
    void measure(Rotation primaries, int rounds) throws IOException, InterruptedException {
        Map<Node, MissedUpdates> updates = new HashMap<>();
        List<List<Map<String, Rate>>> results = primaries.run(rounds, primary -> {
            Map<String, Rate> round =
                    round(primary, updates.computeIfAbsent(primary, node -> new MissedUpdates(node, clients, data)));
            round.forEach((what, result) -> testbed.print(primary.product(), "round of " + what, "%s", result));
            return round;
        });
        for (String what : List.of(FULL, FILES, PARTIAL, BACKLOG, LAGGING)) {
            primaries.print(
                    what, results.stream().map(ofNode -> only(what, ofNode)).toList());
        }
    }

    private static List<Rate> only(String what, List<Map<String, Rate>> rounds) {
        return rounds.stream()
                .flatMap(round -> Stream.ofNullable(round.get(what)))
                .toList();
    }

    private Map<String, Rate> round(Node primary, MissedUpdates updates) throws IOException, InterruptedException {
        Map<String, Rate> results = new LinkedHashMap<>();
        // Kvrocks keeps the checkpoint of a full resync for 30 to 40 seconds, and may refuse new replicas until then.
        Path checkpoint = primary.server().directory().resolve("checkpoint");
        CHECKPOINT_EXPIRY.await("Kvrocks to delete " + checkpoint, () -> Files.notExists(checkpoint));
        if (copiesFiles && primary.product().name().equals("cairn")) {
            results.put(FILES, files(primary));
        }
        try (Node replica = testbed.startEmpty(primary.product(), testbed.megabytes(), disk)) {
            results.put(FULL, full(FULL, primary, replica));
            long fullResyncs = statistic(primary, "sync_full");
            if (sizes.missedWrites() > 0 && canMeasure(PARTIAL, primary, results)) {
                results.put(PARTIAL, partial(primary, replica, updates));
            }
            if (sizes.backlogWrites() > 0 && canMeasure(BACKLOG, primary, results)) {
                results.put(BACKLOG, backlog(primary, replica, updates));
            }
            if (sizes.lagBytes() > 0 && primary.product().isCairn() && canMeasure(LAGGING, primary, results)) {
                results.put(LAGGING, LaggingRestart.measure(primary, replica, updates, sizes.lagBytes(), limitSeconds));
            }
            if (statistic(primary, "sync_full") != fullResyncs) {
                throw new IOException("the restarted replica got a full resync");
            }
            return results;
        }
    }

    /** Returns whether the earlier resyncs of a round have finished, and reports the omission otherwise. */
    private boolean canMeasure(String what, Node primary, Map<String, Rate> earlier) {
        boolean isInSync = earlier.values().stream().noneMatch(Rate::isEstimate);
        if (!isInSync) {
            testbed.print(primary.product(), what, "omitted, because the previous resync has not finished");
        }
        return isInSync;
    }

    private Result files(Node primary) throws IOException, InterruptedException {
        Product product = primary.product().with("--repl-full-sync-format", "files");
        try (Node replica = testbed.startEmpty(product, testbed.megabytes(), disk)) {
            Result result = full(FILES, primary, replica);
            if (Files.readString(replica.server().log()).contains("instead of files")) {
                throw new IOException("the new replica got RDB data instead of files");
            }
            return result;
        }
    }

    private Result full(String what, Node primary, Node replica) throws IOException, InterruptedException {
        long fullResyncs = statistic(primary, "sync_full");
        ReplicationPair pair = new ReplicationPair(primary.server(), replica.server());
        Replay replay = Replay.time(pair, limitSeconds, pair::attach);
        Result result =
                new Result(what, replay, data.keys().count() * (replay.isDone() ? 1 : progress(primary, replica)));
        if (statistic(primary, "sync_full") == fullResyncs) {
            throw new IOException("the new replica did not get a full resync");
        }
        if (Files.readString(primary.server().log(), StandardCharsets.ISO_8859_1)
                .contains("Can't use current checkpoint")) {
            throw new IOException("the time of the full resync includes the wait for an earlier checkpoint to expire");
        }
        if (replay.isDone()) {
            data.verifyCopy(primary, replica, 0, data.keys().count());
        }
        return result;
    }

    /** Returns the share of a full resync that is done. Kvrocks does not report it, but copies the files. */
    private double progress(Node primary, Node replica) throws IOException {
        if (!primary.product().isCairn()) {
            double copied = Scratch.bytes(replica.server().directory(), "");
            return Math.min(1, copied / Datasets.tableBytes(primary.server().directory()));
        }
        String percent = replica.server().info("replication", "master_sync_perc");
        String received = replica.server().info("replication", "master_sync_read_bytes");
        boolean hasKnownSize = data.kind() != DataKind.JSON && data.kind() != DataKind.COUNTERS;
        if (received != null && hasKnownSize) { // release 1.2 overstates the percentage
            return Math.min(
                    1,
                    Long.parseLong(received)
                            / (1000.0 * data.kind().kilobytes() * data.keys().count()));
        }
        if (percent != null) {
            return Double.parseDouble(percent) / 100;
        }
        if (replica.server().number("replication", "link_full_resyncs") == 0) {
            throw new IOException("no full resync is in progress at the time limit");
        }
        return 1;
    }

    /** The time includes the restart, because a replica may apply writes before it answers clients. */
    private Result partial(Node primary, Node replica, MissedUpdates updates) throws IOException, InterruptedException {
        replica.server().kill();
        long partialResyncs = statistic(primary, "sync_partial_ok");
        long from = primary.server().offset();
        long first = updates.position();
        updates.write(sizes.missedWrites());
        Replay replay = replica.catchUp(primary, limitSeconds);
        long startMillis = (long) (replay.startSeconds() * 1e3);
        Result result = new Result(PARTIAL, replay, sizes.missedWrites() * replay.share(from));
        if (statistic(primary, "sync_partial_ok") == partialResyncs) {
            throw new IOException("the restarted replica did not get a partial resync");
        }
        testbed.print(primary.product(), "restart of the replica", "%,d ms of the partial resync", startMillis);
        if (replay.isDone()) {
            data.verifyCopy(primary, replica, first, sizes.missedWrites());
        }
        return result;
    }

    private Rate backlog(Node primary, Node replica, MissedUpdates updates) throws IOException, InterruptedException {
        long first = updates.position();
        Rate result = LongBacklog.measure(primary, replica, updates, sizes.backlogWrites(), limitSeconds);
        if (!result.isEstimate()) {
            data.verifyCopy(primary, replica, first, sizes.backlogWrites());
        }
        return result;
    }

    private static long statistic(Node primary, String field) {
        return primary.server().number("stats", field);
    }
}
