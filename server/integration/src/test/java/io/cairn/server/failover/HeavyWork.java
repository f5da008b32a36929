package io.cairn.server.failover;

import io.cairn.testing.nodes.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;

/** Legitimate commands that keep a primary busy for seconds, and must not cost it its role. */
enum HeavyWork {
    /** One commit of millions of rows, and their deletion in the background. */
    LARGE_SET,
    /** One short command that deletes most of a large sorted set. */
    RANGE_REMOVAL,
    /** A large append to the WAL, and long rows that RocksDB flushes itself while the next write waits. */
    LARGE_VALUES,
    /** A command that computes on its event loop. */
    COMPUTATION;

    private static final int MEMBERS = Integer.getInteger("cairn.faults.members", 2_000_000);
    private static final int VALUES = 32;

    private static final String SADD = """
            for i = 1, ARGV[1] / 1000 do
                local members = {}
                for j = 1, 1000 do members[j] = math.random(1000000000) end
                redis.call('SADD', KEYS[1], unpack(members))
            end
            return 1""";

    private static final String ZADD = """
            for i = 1, ARGV[1] / 1000 do
                local scored = {}
                for j = 1, 1000 do scored[2 * j - 1], scored[2 * j] = i, math.random(1000000000) end
                redis.call('ZADD', KEYS[1], unpack(scored))
            end
            return 1""";

    /**
     * Gives a program the heap that this work needs, divided as the launcher does it. By default, the heap would grow by
     * full collections, and one young collection would copy a whole write batch, which can outlast the node timeout.
     */
    static Program withHeap(Program program) {
        return program.withOptions("-Xms3g", "-Xmx3g", "-Xmn32m", "-XX:MetaspaceSize=64m");
    }

    /** Returns the commands. The last one deletes the keys, whose names begin with the given one. */
    List<List<Object>> commands(String key, Random random) {
        List<Object> delete = List.of("DEL", key);
        return switch (this) {
            case LARGE_SET -> List.of(List.of("EVAL", SADD, 1, key, MEMBERS), delete);
            case RANGE_REMOVAL ->
                List.of(
                        List.of("EVAL", ZADD, 1, key, MEMBERS / 2),
                        List.of("ZREMRANGEBYSCORE", key, 2, "+inf"),
                        delete);
            case LARGE_VALUES -> largeValues(key, random);
            case COMPUTATION ->
                List.of(List.of("SET", key, bytes(30_000, random)), List.of("LCS", key, key, "LEN"), delete);
        };
    }

    private static List<List<Object>> largeValues(String key, Random random) {
        List<Object> set = new ArrayList<>(List.of("MSET"));
        List<Object> delete = new ArrayList<>(List.of("DEL"));
        byte[] value = bytes(MEMBERS, random);
        for (int i = 0; i < VALUES; i++) {
            set.addAll(List.of(key + i, value));
            delete.add(key + i);
        }
        return List.of(set, set, delete);
    }

    private static byte[] bytes(int length, Random random) {
        byte[] incompressible = new byte[length];
        random.nextBytes(incompressible);
        return incompressible;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
