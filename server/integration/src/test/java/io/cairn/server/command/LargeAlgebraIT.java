package io.cairn.server.command;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.Seeded;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Compares unions, intersections and differences of sets and sorted sets with a reference model. The inputs have
 * thousands of members, some of them long.
 */
final class LargeAlgebraIT {
    private static final int NAMES = 6000;
    private static final int SETS = 3;
    private static final int ADDED_AT_ONCE = 500;

    private static String name(int number) {
        return number % 50 == 0 ? "x".repeat(1030) + number : "m" + number;
    }

    /** Sizes differ by up to a hundred times, so members are looked up in all ways. */
    private static Map<String, Integer> drawn(Random random) {
        int oneIn = 1 + random.nextInt(random.nextBoolean() ? 3 : 100);
        Map<String, Integer> members = new TreeMap<>();
        for (int i = 0; i < NAMES; i++) {
            if (random.nextInt(oneIn) == 0) {
                members.put(name(i), random.nextInt(100));
            }
        }
        members.put("common", 1);
        return members;
    }

    private static void fill(RemoteSubject client, int number, Map<String, Integer> members) throws IOException {
        List<String> names = new ArrayList<>(members.keySet());
        for (int from = 0; from < names.size(); from += ADDED_AT_ONCE) {
            List<String> set = new ArrayList<>(List.of("SADD", "s" + number));
            List<String> sorted = new ArrayList<>(List.of("ZADD", "z" + number));
            for (String name : names.subList(from, Math.min(names.size(), from + ADDED_AT_ONCE))) {
                set.add(name);
                sorted.add(members.get(name).toString());
                sorted.add(name);
            }
            client.call(set.toArray(String[]::new));
            client.call(sorted.toArray(String[]::new));
        }
    }

    private static String sorted(Object reply) {
        return ((List<?>) reply).stream().map(Object::toString).sorted().collect(Collectors.joining(" "));
    }

    private static String sorted(Map<String, Integer> members) {
        return members.keySet().stream().map(name -> "$" + name).sorted().collect(Collectors.joining(" "));
    }

    /** Members with scores, in the order of a sorted set. */
    private static String scored(Map<String, Integer> members) {
        return members.entrySet().stream()
                .sorted(Map.Entry.<String, Integer>comparingByValue().thenComparing(Map.Entry.comparingByKey()))
                .map(member -> "$" + member.getKey() + " $" + member.getValue())
                .collect(Collectors.joining(" "));
    }

    private static String inOrder(Object reply) {
        return ((List<?>) reply).stream().map(Object::toString).collect(Collectors.joining(" "));
    }

    private static void compare(RemoteSubject client, String command, Map<String, Integer> expected)
            throws IOException {
        assertEquals(sorted(expected), sorted(client.call("S" + command, "s0", "s1", "s2")), command);
        client.call("S" + command + "STORE", "stored", "s0", "s1", "s2");
        assertEquals(sorted(expected), sorted(client.call("SMEMBERS", "stored")), command);
        assertEquals(
                scored(expected), inOrder(client.call("Z" + command, "3", "z0", "z1", "z2", "WITHSCORES")), command);
        client.call("Z" + command + "STORE", "zstored", "3", "z0", "z1", "z2");
        assertEquals(scored(expected), inOrder(client.call("ZRANGE", "zstored", "0", "-1", "WITHSCORES")), command);
        assertEquals((long) expected.size(), client.call("ZCOUNT", "zstored", "-inf", "inf"), command);
    }

    @Seeded(runs = 3, longRuns = 50)
    void setOperationsMatchTheModel(long seed) throws Exception {
        Random random = new Random(seed);
        try (RunningServer server = RunningServer.start();
                RemoteSubject client = new RemoteSubject(server.port())) {
            List<Map<String, Integer>> sets = new ArrayList<>();
            for (int i = 0; i < SETS; i++) {
                sets.add(drawn(random));
                fill(client, i, sets.get(i));
            }
            Map<String, Integer> union = new TreeMap<>();
            sets.forEach(set -> set.forEach((name, score) -> union.merge(name, score, Integer::sum)));
            compare(client, "UNION", union);
            Map<String, Integer> intersection = new TreeMap<>(union);
            sets.forEach(set -> intersection.keySet().retainAll(new TreeSet<>(set.keySet())));
            compare(client, "INTER", intersection);
            Map<String, Integer> difference = new TreeMap<>(sets.get(0));
            sets.subList(1, SETS).forEach(set -> difference.keySet().removeAll(new TreeSet<>(set.keySet())));
            compare(client, "DIFF", difference);
            assertEquals((long) intersection.size(), client.call("ZINTERCARD", "3", "z0", "s1", "z2"));
            assertEquals((long) intersection.size(), client.call("SINTERCARD", "3", "s0", "s1", "s2"));
        }
    }
}
