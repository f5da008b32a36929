package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/** Sends random SETs over values of all layouts in two databases, and knows what each key must hold. */
final class OverwriteModel {
    private static final int KEYS = 600;
    private static final long FUTURE_MILLIS = 9_000_000_000_000L;
    private static final int[] LENGTHS = {0, 384, 385, 500, 500, 500, 8192, 8193};

    /** A value whose text is null unless it is compared. */
    private record Value(@Nullable String text, long expireAtMillis) {}

    private final List<Map<String, Value>> databases = new ArrayList<>(List.of(new HashMap<>(), new HashMap<>()));
    private final List<Object[]> pipeline = new ArrayList<>();
    private final Random random;

    OverwriteModel(long seed) {
        random = new Random(seed);
    }

    void write(Node primary, int pipelines) throws IOException {
        try (RespClient client = primary.connect()) {
            for (int i = 0; i < pipelines; i++) {
                fillPipeline();
                for (Object[] command : pipeline) {
                    client.send(command);
                }
                client.flush();
                for (Object[] command : pipeline) {
                    String reply = Node.format(client.receive());
                    assertFalse(reply.contains("Failure"), command[0] + ": " + reply);
                }
                pipeline.clear();
            }
        }
    }

    private void fillPipeline() {
        boolean isTransaction = random.nextInt(4) == 0;
        if (isTransaction) {
            add("MULTI");
        }
        for (int part = 0; part < 2; part++) {
            int db = random.nextInt(2);
            add("SELECT", db);
            for (int i = 0; i < 30; i++) {
                change(databases.get(db), "k" + random.nextInt(KEYS));
            }
            if (random.nextInt(30) == 0) {
                add("SWAPDB", 0, 1);
                Collections.swap(databases, 0, 1);
            }
        }
        if (isTransaction) {
            add("EXEC");
        }
    }

    private void change(Map<String, Value> keys, String key) {
        String text = random.nextInt(4) > 0
                ? "v" + random.nextInt()
                : ("" + random.nextInt(10)).repeat(LENGTHS[random.nextInt(LENGTHS.length)]);
        long due = FUTURE_MILLIS + random.nextInt(5);
        Value old = keys.get(key);
        int kind = random.nextInt(50);
        if (kind < 5) {
            add("DEL", key);
            keys.put(key, new Value(null, -1));
        }
        switch (kind) {
            case 0 -> keys.remove(key);
            case 1 -> add("HSET", key, "field", text);
            case 2 -> add("PFADD", key, text);
            case 3 -> add("SETRANGE", key, 8190 + random.nextInt(4), "x");
            case 4 -> add("XADD", key, "1-1", "field", text);
            case 5 -> {
                add("PEXPIREAT", key, due);
                keys.computeIfPresent(key, (same, value) -> new Value(value.text(), due));
            }
            case 6 -> {
                add("SET", key, text, "KEEPTTL");
                keys.put(key, new Value(text, old == null ? -1 : old.expireAtMillis()));
            }
            case 7 -> {
                add("SET", key, text, "NX");
                keys.putIfAbsent(key, new Value(text, -1));
            }
            case 8 -> {
                add("SET", key, "expired", "PXAT", 1);
                add("SET", key, text);
                keys.put(key, new Value(text, -1));
            }
            case 9 -> {
                String other = "k" + random.nextInt(KEYS);
                add(
                        "EVAL",
                        "redis.call('SET', KEYS[1], ARGV[1]) redis.call('RENAME', KEYS[1], KEYS[2])",
                        2,
                        key,
                        other,
                        text);
                keys.remove(key);
                keys.put(other, new Value(text, -1));
            }
            default -> {
                boolean expires = random.nextBoolean();
                pipeline.add(expires ? new Object[] {"SET", key, text, "PXAT", due} : new Object[] {"set", key, text});
                keys.put(key, new Value(text, expires ? due : -1));
            }
        }
    }

    private void add(Object... command) {
        pipeline.add(command);
    }

    void verify(Node node) throws IOException {
        try (RespClient client = node.connect()) {
            for (int db = 0; db < databases.size(); db++) {
                Map<String, Value> keys = databases.get(db);
                client.succeed("SELECT", db);
                assertEquals((long) keys.size(), client.call("DBSIZE"));
                for (String key : keys.keySet()) {
                    client.send("PEXPIRETIME", key);
                    client.send("GET", key);
                }
                client.flush();
                for (Map.Entry<String, Value> entry : keys.entrySet()) {
                    assertEquals(entry.getValue().expireAtMillis(), client.receive(), entry.getKey());
                    String text = Node.format(client.receive());
                    if (entry.getValue().text() != null) {
                        assertEquals(entry.getValue().text(), text, entry.getKey());
                    }
                }
            }
        }
    }
}
