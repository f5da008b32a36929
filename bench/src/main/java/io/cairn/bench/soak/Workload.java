package io.cairn.bench.soak;

import static io.cairn.bench.soak.Request.queued;
import static io.cairn.bench.soak.Request.write;

import io.cairn.bench.load.KeyLoader;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.util.JedisClusterCRC16;

/**
 * Generates an incompressible data set, and operations that keep its size constant.
 *
 * <p>Every overwrite of a string returns the previous value, so the {@link Ledger} checks each of them before the next
 * one can hide its loss. Collections always have {@value #ELEMENTS} elements. All other keys expire.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
final class Workload {
    private static final int ELEMENTS = 100;
    private static final int MEMBER_BYTES = 100;
    private static final int HOT_KEYS = 4;

    /** What search adds to the data, and its share of the operations. */
    private static final int DOCUMENTS_PERCENT = 5;

    private static final int SESSIONS = 100_000;
    private static final long YEAR_SECONDS = 365 * 86_400;
    private static final String REPLACE_MEMBER = """
            redis.call('spop', KEYS[1])
            redis.call('sadd', KEYS[1], ARGV[1])
            return redis.call('scard', KEYS[1])
            """;

    private enum Type {
        STRING("SET", 75, Ledger.VALUE_BYTES),
        HASH("HSET", 8, ELEMENTS * Ledger.VALUE_BYTES),
        LIST("RPUSH", 5, ELEMENTS * Ledger.VALUE_BYTES),
        STREAM("XADD", 5, ELEMENTS * Ledger.VALUE_BYTES),
        JSON("JSON.SET", 5, ELEMENTS * Ledger.VALUE_BYTES),
        SET("SADD", 1, ELEMENTS * MEMBER_BYTES),
        ZSET("ZADD", 1, ELEMENTS * MEMBER_BYTES);

        final String command;
        final int percentOfData;
        final int keyBytes;

        Type(String command, int percentOfData, int keyBytes) {
            this.command = command;
            this.percentOfData = percentOfData;
            this.keyBytes = keyBytes;
        }
    }

    private final String[] slotTags = slotTags();
    private final long dataBytes;
    private final long ttlSeconds;
    private final SplittableRandom random;
    private final Ledger ledger;
    private final @Nullable Documents documents;

    Workload(long dataBytes, long ttlSeconds, long seed, boolean hasSearch) {
        this.documents = hasSearch ? new Documents(dataBytes * DOCUMENTS_PERCENT / 100, seed) : null;
        this.dataBytes = dataBytes;
        this.ttlSeconds = ttlSeconds;
        this.random = new SplittableRandom(seed);
        this.ledger = new Ledger(count(Type.STRING), seed);
    }

    Ledger ledger() {
        return ledger;
    }

    /** Returns the number of keys once the short TTLs have passed. */
    long keys() {
        return Stream.of(Type.values()).mapToLong(this::count).sum() + documents();
    }

    /** Returns the number of keys in the search index. */
    int documents() {
        return documents == null ? 0 : documents.count();
    }

    /** Returns the requests that create each key. Each list can be repeated after an error. */
    Stream<List<Request>> load() {
        Stream<List<Request>> keys = Stream.of(Type.values())
                .flatMap(type -> IntStream.range(0, count(type)).mapToObj(number -> create(type, number)));
        return documents == null ? keys : Stream.concat(keys, documents.load());
    }

    /** Returns a read of each string that has been overwritten. */
    Stream<List<Request>> readBack() {
        return IntStream.range(0, count(Type.STRING))
                .filter(ledger::wasOverwritten)
                .mapToObj(number -> List.of(get(number)));
    }

    /** Returns the requests of a random operation. */
    List<Request> next() {
        if (documents != null && random.nextInt(100) < DOCUMENTS_PERCENT) {
            return documents.next();
        }
        return switch (random.nextInt(22)) {
            case 0, 1, 2, 3, 4 -> List.of(overwrite(random.nextInt(count(Type.STRING))));
            case 5, 6, 7, 8, 9 -> List.of(get(random.nextInt(count(Type.STRING))));
            case 10 -> List.of(write("HSET", any(Type.HASH), random.nextInt(ELEMENTS), value()));
            case 11 -> List.of(new Request(false, r -> r != null, "HGET", any(Type.HASH), random.nextInt(ELEMENTS)));
            case 12 -> {
                String queue = any(Type.LIST);
                yield transaction(queued("RPUSH", queue, value()), queued("LPOP", queue), queued("LLEN", queue));
            }
            case 13 -> List.of(write("XADD", any(Type.STREAM), "MAXLEN", ELEMENTS, "*", "data", value()));
            case 14 -> List.of(new Request(false, Workload::isFull, "XLEN", any(Type.STREAM)));
            case 15 -> List.of(new Request(true, Workload::isFull, "EVAL", REPLACE_MEMBER, 1, any(Type.SET), member()));
            case 16 -> {
                String key = any(Type.ZSET);
                yield transaction(
                        queued("ZPOPMIN", key), queued("ZADD", key, random.nextInt(), member()), queued("ZCARD", key));
            }
            case 17 -> {
                int session = random.nextInt(SESSIONS);
                yield List.of(write(
                        "HSETEX", "fields:" + session / ELEMENTS, "EX", ttlSeconds, "FIELDS", 1, session, member()));
            }
            case 18 -> List.of(write("JSON.SET", any(Type.JSON), "$.items[" + random.nextInt(ELEMENTS) + "]", item()));
            case 19 -> {
                String key = any(Type.JSON);
                yield transaction(
                        queued("JSON.ARRAPPEND", key, "$.items", item()),
                        queued("JSON.DEL", key, "$.items[0]"),
                        queued("JSON.ARRLEN", key, ".items"));
            }
            default -> List.of(write("SET", "session:" + random.nextInt(SESSIONS), member(), "EX", ttlSeconds));
        };
    }

    private List<Request> create(Type type, int number) {
        String key = key(type, number);
        if (type == Type.STRING) {
            // Some TTLs outlast the run, so that the final comparisons include TTLs.
            byte[] value = ledger.value(number, 0);
            return List.of(number % 100 == 0 ? write("SET", key, value, "EX", YEAR_SECONDS) : write("SET", key, value));
        }
        if (type == Type.JSON) {
            String items = Stream.generate(this::item).limit(ELEMENTS).collect(Collectors.joining(","));
            return List.of(write(type.command, key, "$", "{\"items\":[" + items + "]}"));
        }
        List<Request> requests = new ArrayList<>(List.of(write("DEL", key)));
        List<Object> arguments = new ArrayList<>(List.of(key));
        for (int i = 0; i < ELEMENTS; i++) {
            switch (type) {
                case HASH -> Collections.addAll(arguments, i, value());
                case LIST -> arguments.add(value());
                case SET -> arguments.add(member());
                case ZSET -> Collections.addAll(arguments, random.nextInt(), member());
                default -> requests.add(write(type.command, key, "*", "data", value()));
            }
        }
        if (type != Type.STREAM) {
            requests.add(write(type.command, arguments.toArray()));
        }
        return requests;
    }

    private Request get(int number) {
        return new Request(false, reply -> ledger.isCurrent(number, reply), "GET", key(Type.STRING, number));
    }

    private Request overwrite(int number) {
        int version = ledger.send(number);
        return new Request(
                true,
                previous -> {
                    boolean wasCurrent = ledger.isCurrent(number, previous);
                    ledger.acknowledge(number, version);
                    return wasCurrent;
                },
                "SET",
                key(Type.STRING, number),
                ledger.value(number, version),
                "GET",
                "KEEPTTL");
    }

    private static List<Request> transaction(Request first, Request second, Request size) {
        Request exec = new Request(true, reply -> reply instanceof List<?> replies && isFull(replies.get(2)), "EXEC");
        return List.of(queued("MULTI"), first, second, size, exec);
    }

    private static boolean isFull(@Nullable Object size) {
        return size instanceof Long elements && elements == ELEMENTS;
    }

    private int count(Type type) {
        return Math.toIntExact(dataBytes * type.percentOfData / 100 / type.keyBytes + 1);
    }

    /** Picks a collection. Half of the picks go to a few keys, in which deleted elements accumulate. */
    private String any(Type type) {
        return key(type, random.nextInt(random.nextBoolean() ? Math.min(HOT_KEYS, count(type)) : count(type)));
    }

    /** Keys ascend by slot, which is their order on disk, so that loading them needs little compaction. */
    private String key(Type type, int number) {
        String tag = slotTags[(int) ((long) number * slotTags.length / count(type))];
        return KeyLoader.name("{" + tag + "}" + type + ":", number);
    }

    private static String[] slotTags() {
        String[] tags = new String[Protocol.CLUSTER_HASHSLOTS];
        for (int candidate = 0, found = 0; found < tags.length; candidate++) {
            String tag = Integer.toString(candidate);
            int slot = JedisClusterCRC16.getSlot(tag);
            if (tags[slot] == null) {
                tags[slot] = tag;
                found++;
            }
        }
        return tags;
    }

    private byte[] value() {
        return randomBytes(Ledger.VALUE_BYTES);
    }

    /** Returns a JSON object of about the size of a value. */
    private String item() {
        String text = Base64.getEncoder().encodeToString(randomBytes(Ledger.VALUE_BYTES * 3 / 4));
        return "{\"id\":" + random.nextInt() + ",\"text\":\"" + text + "\"}";
    }

    private byte[] member() {
        return randomBytes(MEMBER_BYTES);
    }

    private byte[] randomBytes(int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return bytes;
    }
}
