package io.cairn.server.differential;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.io.TempDir;

/** Compares Cairn with a real server for commands that access part of a large collection without scanning the rest. */
final class PartialAccessIT {
    private static final int MEMBERS = 3000;
    private static final int CALLS = 1500;
    private static final int MEMBERS_PER_CALL = 500;

    @TempDir
    Path directory;

    @Seeded(runs = 1, longRuns = 20)
    void returnsTheSameRangesAsARealServer(long seed) throws IOException {
        Random random = new Random(seed);
        try (Peer peer = Peer.start();
                Node node = node(random)) {
            both(node, peer, seed, fill("ZADD", "scores", i -> new String[] {random.nextInt(MEMBERS) + "", "m" + i}));
            both(node, peer, seed, fill("ZADD", "names", i -> new String[] {"1", "m" + i}));
            both(node, peer, seed, fill("RPUSH", "list", i -> new String[] {"m" + i}));
            for (int i = 0; i < CALLS; i++) {
                both(node, peer, seed, List.<String[]>of(random.nextInt(8) == 0 ? change(random) : part(random)));
            }
        }
    }

    /** What is drawn is chance: each member once where different ones are asked for, as many as there, and all of them members. */
    @Seeded(runs = 1, longRuns = 20)
    void samplesAsManyDistinctMembersAsARealServer(long seed) throws IOException {
        Random random = new Random(seed);
        try (Peer peer = Peer.start();
                Node node = node(random)) {
            both(node, peer, seed, fill("SADD", "set", i -> new String[] {"m" + i}));
            Set<Object> members = members(peer);
            while (members.size() > MEMBERS / 100) {
                String count = Integer.toString(1 + random.nextInt(members.size() / (1 + random.nextInt(30))));
                String what = "seed " + seed + ", " + count + " of " + members.size();
                List<?> shown = (List<?>) node.call("SRANDMEMBER", "set", count);
                assertDrawn(shown, (List<?>) peer.call("SRANDMEMBER", "set", count), members, what);
                List<?> repeated = (List<?>) node.call("SRANDMEMBER", "set", "-" + count);
                assertEquals(Integer.parseInt(count), repeated.size(), what);
                assertTrue(members.containsAll(repeated), what);
                List<?> taken = (List<?>) node.call("SPOP", "set", count);
                assertEquals(Integer.parseInt(count), taken.size(), what);
                for (Object member : taken) {
                    assertEquals(1L, peer.call("SREM", "set", member.toString().substring(1)), what);
                }
                members = members(peer);
                assertEquals(members, members(node), what);
            }
        }
    }

    private static void assertDrawn(List<?> ours, List<?> theirs, Set<Object> members, String what) {
        assertEquals(theirs.size(), ours.size(), what);
        assertEquals(ours.size(), new HashSet<>(ours).size(), what);
        assertTrue(members.containsAll(ours), what);
    }

    private static Set<Object> members(Subject subject) {
        return new TreeSet<>((Collection<?>) subject.call("SMEMBERS", "set"));
    }

    private Node node(Random random) throws IOException {
        RowStore store = random.nextBoolean()
                ? new MemoryRowStore()
                : RocksRowStore.open(directory.resolve("rows"), RocksOptions.small());
        return new Node(store, Files.createDirectory(directory.resolve("log")), System::currentTimeMillis, random);
    }

    private static void both(Node node, Peer peer, long seed, List<String[]> calls) {
        for (String[] call : calls) {
            assertEquals(peer.call(call), node.call(call), () -> "seed " + seed + ": " + String.join(" ", call));
        }
    }

    /** Gives the arguments for one member. */
    @FunctionalInterface
    private interface Member {
        String[] args(int index);
    }

    private static List<String[]> fill(String command, String key, Member member) {
        List<String[]> calls = new ArrayList<>();
        for (int from = 0; from < MEMBERS; from += MEMBERS_PER_CALL) {
            List<String> call = new ArrayList<>(List.of(command, key));
            for (int i = from; i < from + MEMBERS_PER_CALL; i++) {
                call.addAll(List.of(member.args(i)));
            }
            calls.add(call.toArray(String[]::new));
        }
        return calls;
    }

    private static String[] change(Random random) {
        String member = "m" + random.nextInt(2 * MEMBERS);
        return switch (random.nextInt(4)) {
            case 0 -> new String[] {"ZADD", "scores", random.nextInt(MEMBERS) + ".5", member};
            case 1 -> new String[] {"ZREM", "scores", member};
            case 2 -> new String[] {"ZADD", "names", "1", member};
            default -> new String[] {"ZREM", "names", member};
        };
    }

    private static String[] part(Random random) {
        String offset = Integer.toString(random.nextInt(MEMBERS + MEMBERS / 10));
        String count = Integer.toString(random.nextInt(10) == 0 ? -1 : random.nextInt(20));
        int low = random.nextInt(MEMBERS / (1 + random.nextInt(8)));
        String min = (random.nextBoolean() ? "" : "(") + low;
        String max = random.nextBoolean() ? "+inf" : Integer.toString(low + random.nextInt(MEMBERS));
        String first = random.nextBoolean() ? "-" : "[m" + random.nextInt(MEMBERS);
        String last = random.nextBoolean() ? "+" : "(m" + random.nextInt(MEMBERS);
        String order = random.nextBoolean() ? "ASC" : "DESC";
        return switch (random.nextInt(8)) {
            case 0 -> new String[] {"SORT", "scores", "BY", "nosort", "LIMIT", offset, count, order};
            case 1 -> new String[] {"SORT", "list", "BY", "nosort", "LIMIT", offset, count, order};
            case 2 -> new String[] {"ZRANGEBYSCORE", "scores", min, max, "WITHSCORES", "LIMIT", offset, count};
            case 3 -> new String[] {"ZREVRANGEBYSCORE", "scores", max, min, "LIMIT", offset, count};
            case 4 -> new String[] {"ZRANGE", "scores", max, min, "BYSCORE", "REV", "LIMIT", offset, count};
            case 5 -> new String[] {"ZRANGEBYLEX", "names", first, last, "LIMIT", offset, count};
            case 6 -> new String[] {"ZREVRANGEBYLEX", "names", last, first, "LIMIT", offset, count};
            default -> new String[] {"ZRANGE", "names", offset, Integer.toString(MEMBERS - low), "WITHSCORES"};
        };
    }
}
