package io.cairn.server.corruption;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Writes keys of all types with realistic names, and keeps a model of their values. Later rounds overwrite and delete
 * keys of earlier ones, so that files hold outdated values.
 */
final class ShopData {
    /** A key and its database. */
    record Key(int db, String name) {}

    private record Value(String type, List<String> elements) {}

    /** The result of comparing a server with the model. */
    record Comparison(Set<Key> unreadable, Set<Key> missing, Set<Key> different) {}

    private static final int PIPELINE = 200;

    private final Random random = new Random(1);
    private final Map<Key, Value> values = new LinkedHashMap<>(); // a deleted key has no elements
    private final List<Object[]> pending = new ArrayList<>();
    private int db;

    /** Returns the model as it is now. */
    ShopData snapshot() {
        ShopData copy = new ShopData();
        values.forEach((key, value) -> copy.values.put(key, new Value(value.type, List.copyOf(value.elements))));
        return copy;
    }

    /** The number of existing keys. */
    long keys() {
        return values.values().stream()
                .filter(value -> !value.elements.isEmpty())
                .count();
    }

    /** Writes all keys. */
    void writeAll(RespClient client) throws IOException {
        for (int i = 0; i < 2000; i++) {
            set("application:session:" + (100_000 + i), 20 + random.nextInt(40));
        }
        for (int i = 0; i < 300; i++) {
            set("catalog:product:" + i + ":json", 500 + random.nextInt(1000));
            add("hash", "user:{" + i + "}:profile", 4, 12);
            pending.add(new Object[] {"EXPIRE", "application:session:" + (100_000 + 5 * i), 1_000_000 + i});
        }
        for (int i = 0; i < 30; i++) {
            for (String type : List.of("hash", "set", "zset", "list", "stream")) {
                // A hash, set or sorted set of five elements is in rows only if they are long.
                add(type, "shop:" + type + ":" + i, i % 5 == 0 ? 150 : 5, i % 5 == 1 ? 420 : 70);
            }
        }
        set("report:annual", 100_000);
        add("hash", "media:original", 1, 300_000); // in a blob file
        add("hash", "media:preview", 1, 300_000);
        select(3);
        for (int i = 0; i < 200; i++) {
            set("rate:198.51.100." + i, 8);
        }
        select(0);
        send(client);
    }

    /** Changes keys throughout the keyspace. */
    void writeSome(RespClient client, int round) throws IOException {
        for (int i = 0; i < 100; i++) {
            set("application:session:" + (100_000 + random.nextInt(2200)), 30);
        }
        for (int i = 0; i < 10; i++) {
            set("catalog:product:" + random.nextInt(300) + ":json", 600);
            String deleted = "application:session:" + (100_000 + random.nextInt(2000));
            values.put(new Key(db, deleted), new Value("string", List.of()));
            pending.add(new Object[] {"DEL", deleted});
        }
        for (String type : List.of("hash", "set", "zset", "list", "stream")) {
            add(type, "shop:" + type + ":" + 5 * random.nextInt(6), 3, 70);
            add(type, "shop:" + type + ":new:" + round, 100, 70);
        }
        send(client);
    }

    private void select(int next) {
        db = next;
        pending.add(new Object[] {"SELECT", next});
    }

    private void set(String name, int bytes) {
        String value = text(bytes);
        values.put(new Key(db, name), new Value("string", List.of(value)));
        pending.add(new Object[] {"SET", name, value});
    }

    private void add(String type, String name, int count, int bytes) {
        List<String> elements =
                values.computeIfAbsent(new Key(db, name), key -> new Value(type, new ArrayList<>())).elements;
        for (int i = 0; i < count; i++) {
            String element = text(bytes);
            String number = Integer.toString(elements.size() + 1);
            pending.add(
                    switch (type) {
                        case "hash" -> new Object[] {"HSET", name, "field" + number, element};
                        case "set" -> new Object[] {"SADD", name, element};
                        case "zset" -> new Object[] {"ZADD", name, number, element};
                        case "list" -> new Object[] {"RPUSH", name, element};
                        default -> new Object[] {"XADD", name, number + "-0", "event", element};
                    });
            elements.addAll(
                    switch (type) {
                        case "hash" -> List.of("field" + number, element);
                        case "zset" -> List.of(element, number);
                        case "stream" -> List.of(number + "-0", "event", element);
                        default -> List.of(element);
                    });
        }
    }

    private String text(int length) {
        StringBuilder text = new StringBuilder();
        random.ints(length, '0', 'z').forEach(c -> text.append((char) c));
        return text.toString();
    }

    private void send(RespClient client) throws IOException {
        for (Object reply : pipeline(client, pending)) {
            assertFalse(reply instanceof RespClient.Failure, () -> String.valueOf(reply));
        }
        pending.clear();
    }

    private static List<@Nullable Object> pipeline(RespClient client, List<Object[]> commands) throws IOException {
        List<@Nullable Object> replies = new ArrayList<>();
        for (int from = 0; from < commands.size(); from += PIPELINE) {
            List<Object[]> part = commands.subList(from, Math.min(commands.size(), from + PIPELINE));
            for (Object[] command : part) {
                client.send(command);
            }
            client.flush();
            for (int i = 0; i < part.size(); i++) {
                replies.add(client.receive());
            }
        }
        return replies;
    }

    /** Reads every key of the model. An error must say that the data is corrupt. */
    Comparison compare(RespClient client) throws IOException {
        Comparison found = new Comparison(new HashSet<>(), new HashSet<>(), new HashSet<>());
        for (int each : List.of(3, 0)) {
            client.succeed("SELECT", each);
            List<Key> keys =
                    values.keySet().stream().filter(key -> key.db == each).toList();
            List<@Nullable Object> replies =
                    pipeline(client, keys.stream().map(this::read).toList());
            for (int i = 0; i < keys.size(); i++) {
                compare(keys.get(i), replies.get(i), found);
            }
        }
        return found;
    }

    private Object[] read(Key key) {
        return switch (Objects.requireNonNull(values.get(key)).type) {
            case "string" -> new Object[] {"GET", key.name};
            case "hash" -> new Object[] {"HGETALL", key.name};
            case "set" -> new Object[] {"SMEMBERS", key.name};
            case "zset" -> new Object[] {"ZRANGE", key.name, 0, -1, "WITHSCORES"};
            case "list" -> new Object[] {"LRANGE", key.name, 0, -1};
            default -> new Object[] {"XRANGE", key.name, "-", "+"};
        };
    }

    private void compare(Key key, @Nullable Object reply, Comparison found) {
        if (reply instanceof RespClient.Failure failure) {
            assertTrue(failure.message().contains("the data is corrupt"), failure::message);
            found.unreadable.add(key);
            return;
        }
        Value value = Objects.requireNonNull(values.get(key));
        List<String> expected = new ArrayList<>(value.elements);
        List<String> actual = new ArrayList<>();
        flatten(reply, actual);
        if (value.type.equals("hash") || value.type.equals("set")) {
            expected.sort(null);
            actual.sort(null);
        }
        if (!actual.equals(expected)) {
            (actual.isEmpty() ? found.missing : found.different).add(key);
        }
    }

    private static void flatten(@Nullable Object reply, List<String> into) {
        if (reply instanceof List<?> elements) {
            elements.forEach(element -> flatten(element, into));
        } else if (reply instanceof byte[] bytes) {
            into.add(new String(bytes, StandardCharsets.ISO_8859_1));
        }
    }

    /** The keys whose values differ in another model. */
    Set<Key> changedSince(ShopData earlier) {
        Set<Key> changed = new HashSet<>(values.keySet());
        changed.removeIf(key -> Objects.equals(values.get(key), earlier.values.get(key)));
        return changed;
    }
}
