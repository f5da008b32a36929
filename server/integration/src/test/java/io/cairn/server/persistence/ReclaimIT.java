package io.cairn.server.persistence;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.testing.Tier;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDB;

/** Shrinks each data type in each way, beside small or large rows, on an idle or a busy primary and its replica. */
final class ReclaimIT {
    private static final String TASK = "compaction";
    private static final int DATA_BYTES = 8_100_000;
    private static final int OTHER_BYTES = 600_000;
    private static final int MAX_SECONDS = 300;
    private static final String[] OPTIONS = {"--repl-timeout", "3600", "--save", ""};

    private final TestClock clock = TestClock.running();

    static List<Arguments> cross() {
        List<Arguments> all = new ArrayList<>();
        for (Shrinkage shrinkage : Shrinkage.ALL) {
            for (int otherBytes : new int[] {8, 60_000}) {
                all.add(Arguments.of(shrinkage, otherBytes, false));
                all.add(Arguments.of(shrinkage, otherBytes, true));
            }
        }
        Collections.shuffle(all, new Random(0)); // so that a sample has several types
        return Tier.rotate(4, all);
    }

    @ParameterizedTest
    @MethodSource("cross")
    void nineTenthsOfTheGarbageAreGoneWithinFiveMinutes(Shrinkage shrinkage, int otherBytes, boolean isBusy)
            throws IOException {
        try (RunningServer primary = RunningServer.start(clock, OPTIONS);
                RunningServer replica = RunningServer.start(clock, OPTIONS);
                RespClient client = new RespClient(primary.port());
                RespClient others = new RespClient(primary.port());
                RespClient copy = new RespClient(replica.port())) {
            List<RunningServer> nodes = List.of(primary, replica);
            nodes.forEach(node -> node.scheduler().hold(TASK));
            copy.succeed("REPLICAOF", "127.0.0.1", primary.port());
            Await.awaitInSync(client, copy);
            nodes.forEach(RunningServer::holdFlushes); // so that real time does not decide where the files end
            others.succeed("SELECT", 1);
            for (String command : List.of("SET other# $", "ZADD others # $")) {
                run(others, command, IntStream.range(0, Math.min(5000, OTHER_BYTES / otherBytes)), otherBytes);
            }
            long otherFileBytes = flushedBytes(primary);
            int count = DATA_BYTES / shrinkage.elementBytes() / 10 * 10;
            run(client, shrinkage.fill(), IntStream.range(0, count), shrinkage.elementBytes());
            Await.awaitInSync(client, copy);
            long fullBytes = Math.max(flushedBytes(primary), flushedBytes(replica));
            double maxBytes = fullBytes - 0.9 * 0.9 * (fullBytes - otherFileBytes);

            // The files are first sampled without the garbage. With no spare space, they stay as they were measured.
            for (int i = 0; i < 3; i++) {
                clock.advance(5000);
                nodes.forEach(node -> store(node).compactions().runBackground(clock.monotonicMillis(), () -> 0));
            }

            String shrink = shrinkage.shrink().replace("KEPT", "" + count / 10).replace("REMOVED", "" + count / 10 * 9);
            IntStream removed = IntStream.range(0, count).filter(i -> i % 10 > 0);
            run(client, shrink, shrinkage.namesElements() ? removed : IntStream.of(0), shrinkage.elementBytes());
            for (int second = 0; ; second++) {
                List<Long> sizes =
                        nodes.stream().map(node -> store(node).fileBytes()).toList();
                if (Collections.max(sizes) <= maxBytes) {
                    System.out.println("reclaimed after " + second + " seconds: " + shrinkage + " busy=" + isBusy);
                    break;
                }
                assertTrue(
                        second < MAX_SECONDS,
                        () -> sizes + " of " + fullBytes + " bytes are left, instead of " + maxBytes + ": "
                                + nodes.stream().map(ReclaimIT::files).toList());
                for (int i = 0; isBusy && i < 10; i++) {
                    // Few keys, so that their files add little. A replica would merge the writes of one key if it
                    // lagged.
                    run(others, "SET visitor# $", IntStream.range(0, 100), 100);
                    Await.awaitInSync(client, copy);
                }
                clock.advance(1000);
                primary.scheduler().awaitIdle("janitor");
                Await.awaitInSync(client, copy);
                reclaim(primary);
                reclaim(replica);
            }
        }
    }

    private static void reclaim(RunningServer node) throws IOException {
        node.scheduler().awaitIdle("garbage");
        node.scheduler().runRound(TASK);
        RocksDB db = ((RocksRowStore) store(node)).db();
        Await.await(
                "the end of RocksDB's own compactions",
                () -> db.getLiveFilesMetaData().stream().noneMatch(LiveFileMetaData::beingCompacted));
    }

    private static DiskStore store(RunningServer node) {
        return node.context().keyspace().diskStore();
    }

    private static List<String> files(RunningServer node) {
        return ((RocksRowStore) store(node))
                .db().getLiveFilesMetaData().stream()
                        .map(file -> new String(file.columnFamilyName(), StandardCharsets.US_ASCII) + " level="
                                + file.level() + " bytes=" + file.size() + " tombstones=" + file.numDeletions())
                        .toList();
    }

    private static long flushedBytes(RunningServer node) {
        store(node).flush();
        return store(node).fileBytes();
    }

    /** Runs a command in the notation of {@link Shrinkage} for some elements. */
    static void run(RespClient client, String command, IntStream elements, int valueBytes) throws IOException {
        int[] numbers = elements.toArray();
        for (int number : numbers) {
            byte[] noise = new byte[valueBytes * 3 / 4];
            new Random(number).nextBytes(noise);
            String value = Base64.getUrlEncoder().encodeToString(noise);
            client.send(Stream.of(command.split(" "))
                    .map(word -> word.replace("#", "" + number).replace("$", value))
                    .toArray());
        }
        client.flush();
        for (int i = 0; i < numbers.length; i++) {
            Object reply = client.receive();
            assertFalse(reply instanceof RespClient.Failure, () -> command + ": " + reply);
        }
    }
}
