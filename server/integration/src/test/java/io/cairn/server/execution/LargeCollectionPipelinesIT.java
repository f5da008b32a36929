package io.cairn.server.execution;

import static io.cairn.testing.peer.Await.field;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that pipelines on a large collection stay on their event loops. One that runs on a disk thread holds the
 * collection's lock there, which sends the other clients of that key to the disk threads too.
 */
final class LargeCollectionPipelinesIT {
    private static final int MEMBERS = 1_000_000;
    private static final int DEPTH = 16;
    private static final int FLUSHES = 8;
    private static final int PIPELINES_PER_FLUSH = 80;

    private final AtomicInteger commitsOnPool = new AtomicInteger();
    private RunningServer server;
    private RespClient client;

    @BeforeEach
    void start() throws IOException {
        server = RunningServer.start(step -> {
            if (step == Step.AFTER_PUBLISH && isOn("disk-")) {
                commitsOnPool.incrementAndGet();
            }
        });
        client = new RespClient(server.port());
    }

    @AfterEach
    void close() throws IOException {
        DiskReads.injectFaults(null);
        client.close();
        server.close();
    }

    private static boolean isOn(String threads) {
        return Thread.currentThread().getName().startsWith(threads);
    }

    private long statistic(String section, String name) throws IOException {
        return Long.parseLong(field(client.text("INFO", section), name));
    }

    private List<Object> pipeline(List<String> commands) throws IOException {
        for (String command : commands) {
            client.send((Object[]) command.split(" "));
        }
        client.flush();
        List<Object> replies = new ArrayList<>();
        while (replies.size() < commands.size()) {
            replies.add(client.receive());
        }
        return replies;
    }

    private void flush() {
        server.context().keyspace().store().flush();
    }

    /**
     * Adds random members to a new collection, between flushes, and checks the replies.
     *
     * @param command has {@code MEMBER} and possibly {@code SCORE} in place of arguments
     * @return the number of pipelines that left the event loop
     */
    private int grow(String command) throws IOException {
        Random random = new Random(1);
        boolean[] exists = new boolean[MEMBERS];
        int offloaded = 0;
        long offLoop = 0;
        for (int sent = 1; sent <= FLUSHES * PIPELINES_PER_FLUSH; sent++) {
            List<String> commands = new ArrayList<>();
            List<Object> expected = new ArrayList<>();
            for (int member : random.ints(DEPTH, 0, MEMBERS).toArray()) {
                commands.add(command.replace("MEMBER", "member:" + member)
                        .replace("SCORE", Integer.toString(random.nextInt(MEMBERS))));
                expected.add(exists[member] ? 0L : 1L);
                exists[member] = true;
            }
            assertEquals(expected, pipeline(commands));
            long before = offLoop;
            offLoop = statistic("stats", "commands_off_loop");
            offloaded += offLoop > before ? 1 : 0;
            if (sent % PIPELINES_PER_FLUSH == 0) {
                flush();
            }
        }
        // The row cache proves that a member is new, except in the batch that moves the collection to rows.
        long misses = statistic("everything", "rows_element_cache_misses");
        assertTrue(misses < DEPTH, misses + " lookups of members missed the row cache");
        return offloaded;
    }

    /** Splitting a segment of the rank index scans its members, whose newly flushed blocks are not cached. */
    @Test
    void aGrowingSortedSetIsWrittenOnTheEventLoop() throws IOException {
        int offloaded = grow("ZADD key SCORE MEMBER");
        assertTrue(offloaded >= FLUSHES, "only " + offloaded + " pipelines read from disk");
        // A split that only several commands together cause is not prefetched.
        assertTrue(4 * commitsOnPool.get() <= offloaded, commitsOnPool + " commits of " + offloaded + " pipelines");
    }

    @ParameterizedTest
    @ValueSource(strings = {"HSET key MEMBER value", "SADD key MEMBER"})
    void aGrowingHashOrSetReadsNothingFromDisk(String command) throws IOException {
        assertEquals(0, grow(command));
    }

    /** Otherwise each miss would prefetch the rest of the pipeline again. */
    @Test
    void aPipelineReturnsToItsEventLoopOnlyOnce() throws IOException {
        int commands = 64;
        int distance = 256;
        for (int i = 0; i < commands; i++) {
            String[] pairs = new String[distance];
            int first = i * distance;
            Arrays.setAll(pairs, at -> (first + at) + " m" + (first + at));
            pipeline(List.of("ZADD source " + String.join(" ", pairs)));
        }
        client.succeed("COPY", "source", "key"); // no range of the copy is cached
        flush();
        long offLoop = statistic("stats", "commands_off_loop");
        AtomicInteger reads = new AtomicInteger();
        AtomicInteger hitsLeft = new AtomicInteger();
        DiskReads.injectFaults(mode -> {
            if (mode.mayWait() && (isOn("disk-") || isOn("read-"))) {
                reads.incrementAndGet();
                hitsLeft.set(1); // the block cache keeps only enough for one command
            } else if (!mode.mayWait() && (!isOn("io-") || hitsLeft.getAndDecrement() <= 0)) {
                throw WouldBlockException.INSTANCE;
            }
        });
        List<Long> ranks = IntStream.range(0, commands)
                .mapToObj(i -> (long) i * distance + 1)
                .toList();
        assertEquals(
                ranks, pipeline(ranks.stream().map(rank -> "ZRANK key m" + rank).toList()));
        assertTrue(reads.get() >= commands / 2 && reads.get() <= 8 * commands, reads + " reads");
        assertEquals(commands, statistic("stats", "commands_off_loop") - offLoop);
    }
}
