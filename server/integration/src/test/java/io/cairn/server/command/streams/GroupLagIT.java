package io.cairn.server.command.streams;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.Seeded;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that consumer group lag is reported as in Redis 8.6 after entries are deleted or trimmed, or IDs are set.
 * Redis 7.0 reports it incorrectly.
 */
final class GroupLagIT {
    private static final int STREAMS = 150;
    private static final int STEPS = 25;

    private static final Pattern COUNTS = Pattern.compile(
            "(last-delivered-id\r\n\\S+\r\n\\S+)\r\n\\S+\r\nentries-read\r\n(\\S+)\r\n\\S+\r\nlag\r\n(\\S+)");

    @TempDir
    Path directory;

    @Seeded(runs = 1, longRuns = 20)
    void isThatOfRedis(long seed) throws IOException {
        Random random = new Random(seed);
        try (RedisProcess redis = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory);
                RunningServer ours = RunningServer.inMemory();
                RawClient theirs = new RawClient(redis.port());
                RawClient mine = ours.connect()) {
            for (int stream = 0; stream < STREAMS; stream++) {
                List<String> done = new ArrayList<>();
                int[] last = {0};
                for (int step = 0; step < STEPS; step++) {
                    String command = next(random, last).replace("KEY", "s" + stream);
                    done.add(command);
                    String[] words = command.split(" ");
                    assertEquals(theirs.call(words).charAt(0), mine.call(words).charAt(0), () -> done.toString());
                    String[] look = {"XINFO", "GROUPS", "s" + stream};
                    assertEquals(counts(theirs.call(look)), counts(mine.call(look)), () -> done.toString());
                }
            }
        }
    }

    private static String next(Random random, int[] last) {
        String id = "0-" + random.nextInt(last[0] + 3);
        String group = random.nextBoolean() ? "g" : "h";
        String from = random.nextInt(3) == 0 ? "$" : id;
        String read = random.nextBoolean() ? " ENTRIESREAD " + (random.nextInt(10) - 1) : "";
        return switch (random.nextInt(20)) {
            case 0, 1, 2 -> "XDEL KEY " + id + " 0-" + random.nextInt(last[0] + 3);
            case 3 -> "XTRIM KEY MAXLEN " + random.nextInt(5);
            case 4 -> "XTRIM KEY MINID " + id;
            case 5, 6 -> "XGROUP CREATE KEY " + group + " " + from + " MKSTREAM" + read;
            case 7 -> "XGROUP SETID KEY " + group + " " + from + read;
            case 8, 9, 10, 11, 12 ->
                "XREADGROUP GROUP " + group + " c COUNT " + (1 + random.nextInt(3)) + " STREAMS KEY >";
            default -> "XADD KEY 0-" + (last[0] += 1 + random.nextInt(2)) + " field value";
        };
    }

    /** Last id, count of entries read and lag of each group; a client that sets counts can bring Redis below zero. */
    private static List<String> counts(String info) {
        List<String> counts = new ArrayList<>();
        Matcher group = COUNTS.matcher(info);
        while (group.find()) {
            counts.add(
                    group.group(1) + " " + group.group(2) + " " + group.group(3).replaceFirst("-.*", "0"));
        }
        return counts;
    }
}
