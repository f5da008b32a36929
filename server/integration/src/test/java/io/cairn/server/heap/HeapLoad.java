package io.cairn.server.heap;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** The kinds of requests that take much of a heap of 38 MB. Each fits if it is alone. */
enum HeapLoad {
    LARGE_WRITE(false),
    LARGE_READ(true),
    LARGE_TRANSACTION(false),
    MANY_CHANGES(false),
    MANY_ELEMENTS(true),
    RUNNING_SCRIPT(true),
    STORED_OBJECTS(true),
    DOCUMENTS(false),
    QUERY(true),
    SMALL_WRITE(false),
    SMALL_READ(true);

    static final int INDEXES = 4;
    static final int DIMENSIONS = 16;

    private static final String ALLOCATE =
            "local t = {} for i = 1, tonumber(ARGV[1]) do t[i] = string.rep('x', 20000) .. i end for i = 1, 200000 do end return #t";

    final boolean runsOnReplica;

    HeapLoad(boolean runsOnReplica) {
        this.runsOnReplica = runsOnReplica;
    }

    boolean isSmall() {
        return this == SMALL_READ || this == SMALL_WRITE;
    }

    /** Draws the next commands. */
    List<List<Object>> draw(Random random) {
        return switch (this) {
            case LARGE_WRITE -> one("SET", "large:" + random.nextInt(4), bytes(random, random.nextInt(4_000_000)));
            case LARGE_READ -> one("GET", "large:" + random.nextInt(4));
            case LARGE_TRANSACTION -> transaction(random);
            case MANY_CHANGES -> changes(random);
            case MANY_ELEMENTS -> one("ZRANGE", "ranking", 0, 40_000);
            case RUNNING_SCRIPT -> one("EVAL_RO", ALLOCATE, 0, random.nextInt(380));
            case STORED_OBJECTS -> stored(random);
            case DOCUMENTS -> documents(random);
            case QUERY -> query(random);
            case SMALL_WRITE -> one("INCR", "small:" + random.nextInt(1000));
            case SMALL_READ -> one("GET", "small:" + random.nextInt(1000));
        };
    }

    private static List<List<Object>> one(Object... command) {
        return List.of(List.of(command));
    }

    private static List<List<Object>> transaction(Random random) {
        List<List<Object>> commands = new ArrayList<>(one("MULTI"));
        for (int i = random.nextInt(40); i >= 0; i--) {
            commands.add(List.of("SET", "medium:" + random.nextInt(500), bytes(random, 30_000)));
        }
        commands.add(List.of("EXEC"));
        return commands;
    }

    private static List<List<Object>> changes(Random random) {
        if (random.nextInt(4) == 0) {
            return one("ZREMRANGEBYRANK", "ranking", 1, random.nextInt(20_000));
        }
        List<Object> command = new ArrayList<>(List.of("ZADD", "ranking"));
        for (int i = random.nextInt(10_000); i >= 0; i--) {
            command.addAll(List.of(random.nextInt(), "m" + random.nextInt(60_000)));
        }
        return List.of(command);
    }

    private static List<List<Object>> stored(Random random) {
        String script = "return '" + words(random, 10_000) + "'";
        String user = "user" + random.nextInt(100);
        return switch (random.nextInt(4)) {
            case 0 -> one("SCRIPT", "LOAD", script);
            case 1 -> one("EVAL_RO", script, 0);
            case 2 -> one("ACL", "SETUSER", user, "reset", "~" + "k".repeat(random.nextInt(40_000)));
            default -> random.nextInt(100) == 0 ? one("SCRIPT", "FLUSH") : one("ACL", "DELUSER", user);
        };
    }

    private static List<List<Object>> documents(Random random) {
        List<List<Object>> commands = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            ByteBuffer vector = ByteBuffer.allocate(DIMENSIONS * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
            while (vector.hasRemaining()) {
                vector.putFloat(random.nextFloat());
            }
            String key = "doc" + random.nextInt(INDEXES) + ":" + random.nextInt(5000);
            commands.add(List.of(
                    "HSET", key, "t", words(random, random.nextInt(40) == 0 ? 15_000 : 50), "v", vector.array()));
        }
        return commands;
    }

    private static List<List<Object>> query(Random random) {
        String index = "index" + random.nextInt(INDEXES);
        return switch (random.nextInt(3)) {
            case 0 -> one("FT.SEARCH", index, "*", "LIMIT", 0, random.nextInt(1000));
            case 1 -> one("FT.SEARCH", index, words(random, 1));
            default ->
                one(
                        "FT.AGGREGATE",
                        index,
                        "*",
                        "LOAD",
                        1,
                        "@t",
                        "SORTBY",
                        1,
                        "@t",
                        "MAX",
                        200,
                        "WITHCURSOR",
                        "COUNT",
                        1,
                        "MAXIDLE",
                        5000);
        };
    }

    private static byte[] bytes(Random random, int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private static String words(Random random, int count) {
        StringBuilder text = new StringBuilder();
        random.ints(count, 0, 50_000).forEach(word -> text.append(" w").append(word));
        return text.toString();
    }
}
