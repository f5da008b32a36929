package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Sends random updates of strings and packed collections to a primary, and the same to a server in memory, which
 * has no hints. Most updates keep the length of their value, so a head does not reveal an outdated row.
 */
final class UpdateModel {
    private static final int KEYS = 150;
    private static final int ELEMENTS = 9;

    /**
     * The commands for one type. K and OTHER are keys, N is the number of an element, M is a member, and V a new value.
     */
    private record Kind(String create, String append, String read, String updates) {}

    private static final List<Kind> KINDS = List.of(
            new Kind("DEL K", "APPEND K V", "GET K", "SETRANGE K N V|SETBIT K N 1|SETRANGE K 300 V;SETRANGE OTHER N V"),
            new Kind(
                    "DEL K",
                    "HSET K N V",
                    "HGETALL K",
                    "HSET K N V|HSET K N V;HSET K N V|HPEXPIREAT K TIME FIELDS 1 N|HSETEX K PXAT TIME FIELDS 1 N V"),
            new Kind(
                    "DEL K",
                    "RPUSH K V",
                    "LRANGE K 0 -1",
                    "LSET K N V|LMOVE K K LEFT RIGHT|RPOPLPUSH K OTHER;RPOPLPUSH OTHER K"),
            new Kind("DEL K", "SADD K M", "SMEMBERS K", "SREM K M;SADD K M|SADD K M|SMOVE K OTHER M;SADD K M"),
            new Kind("DEL K", "ZADD K N M", "ZRANGE K 0 -1 WITHSCORES", "ZINCRBY K 1 M|ZADD K GT N M"),
            new Kind(
                    "JSON.SET K $ []",
                    "JSON.ARRAPPEND K $ QUOTED",
                    "JSON.GET K",
                    "JSON.SET K $[3] QUOTED|JSON.SET K $[5] QUOTED"),
            new Kind(
                    "DEL K",
                    "INCRBY K N",
                    "GET K",
                    "INCR K|DECRBY K N|SETRANGE K 0 7|GETSET K N|SET K N KEEPTTL|GETDEL K;INCR K|SETRANGE K 500 V;SET K N"));

    private static final List<String> FOR_ANY_KEY = List.of(
            "PEXPIREAT K TIME",
            "PERSIST K",
            "COPY K OTHER REPLACE",
            "RENAME OTHER K;COPY K OTHER",
            "PUBLISH K V",
            "TYPE K");

    private final Node reference;
    private final Random random;
    private final List<String[]> pipeline = new ArrayList<>();

    UpdateModel(Node reference, long seed) {
        this.reference = reference;
        this.random = new Random(seed);
    }

    void create(Node primary) throws IOException {
        for (int db = 0; db < 2; db++) {
            add("SELECT " + db, 0, 0);
            for (int key = 0; key < KEYS * KINDS.size(); key++) {
                create(key);
            }
            send(primary);
        }
    }

    private void create(int key) {
        add(kind(key).create(), key, 0);
        for (int element = 0; element < ELEMENTS; element++) {
            add(kind(key).append(), key, element);
        }
    }

    private static Kind kind(int key) {
        return KINDS.get(key % KINDS.size());
    }

    void update(Node primary, int pipelines) throws IOException {
        for (int i = 0; i < pipelines; i++) {
            boolean isTransaction = random.nextInt(4) == 0;
            add(isTransaction ? "MULTI" : "PING", 0, 0);
            int key = 0;
            for (int j = 0; j < 50; j++) {
                key = random.nextInt(4) == 0 ? key : random.nextInt(KEYS * KINDS.size());
                update(key);
            }
            add(isTransaction ? "EXEC" : "PING", 0, 0);
            send(primary);
        }
    }

    private void update(int key) {
        String[] updates = kind(key).updates().split("\\|", -1);
        String update = updates[random.nextInt(updates.length)];
        switch (random.nextInt(30)) {
            case 0, 1 -> add(random.nextInt(30) == 0 ? "SWAPDB 0 1" : "SELECT " + random.nextInt(2), key, -1);
            case 2, 3, 4, 5 -> add(FOR_ANY_KEY.get(random.nextInt(FOR_ANY_KEY.size())), key, -1);
            case 6 -> {
                add("PEXPIREAT K 1", key, -1);
                create(key);
            }
            // The script declares no keys, so it can be rolled back and retried.
            case 7, 8 -> add("EVAL return(redis.call(unpack(ARGV))) 0 " + update, key, -1);
            default -> add(update, key, -1);
        }
    }

    private void add(String commands, int key, int element) {
        int other = (key + KINDS.size() * random.nextInt(1, 4)) % (KEYS * KINDS.size());
        for (String command : commands.split(";", -1)) {
            int number = element < 0 ? random.nextInt(ELEMENTS) : element;
            String value = ("v" + random.nextInt(10_000, 100_000)).repeat(10);
            pipeline.add(Stream.of(command.split(" "))
                    .map(word -> switch (word) {
                        case "K" -> "k" + key;
                        case "OTHER" -> "k" + other;
                        case "N" -> Integer.toString(number);
                        case "M" -> ("m" + number).repeat(30);
                        case "V" -> value;
                        case "QUOTED" -> '"' + value + '"';
                        case "TIME" -> "900000000000" + number;
                        default -> word;
                    })
                    .toArray(String[]::new));
        }
    }

    private void send(Node primary) throws IOException {
        assertEquals(replies(reference), replies(primary));
        pipeline.clear();
    }

    private List<String> replies(Node node) throws IOException {
        try (RespClient client = node.connect()) {
            for (String[] command : pipeline) {
                client.send((Object[]) command);
            }
            client.flush();
            List<String> replies = new ArrayList<>();
            for (String[] command : pipeline) {
                Object reply = client.receive();
                String text = Node.format(reply);
                assertFalse(text.contains("Failure"), command[0] + ": " + text);
                replies.add(
                        command[0].matches("HGETALL|SMEMBERS") && reply instanceof List<?> unordered
                                ? unordered.stream()
                                        .map(Node::format)
                                        .sorted()
                                        .toList()
                                        .toString()
                                : text);
            }
            return replies;
        }
    }

    void verify(Node node) throws IOException {
        for (int db = 0; db < 2; db++) {
            add("SELECT " + db + ";DBSIZE", 0, 0);
            for (int key = 0; key < KEYS * KINDS.size(); key++) {
                add(kind(key).read() + ";PEXPIRETIME K", key, 0);
            }
        }
        assertIterableEquals(replies(reference), replies(node));
        pipeline.clear();
    }
}
