package io.cairn.bench.scale;

import static io.cairn.bench.scale.Traffic.command;
import static io.cairn.server.command.TextBytes.ascii;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.StringJoiner;

/**
 * The kinds of value that applications store, and the commands for them. Updates keep a value at about its size, so
 * that a faster server does not end up with more data to read.
 *
 * <p><i>Immutable.</i>
 */
enum DataKind {
    STRINGS,
    SESSIONS,
    HASHES,
    LARGE_HASHES,
    LISTS,
    SETS,
    SORTED_SETS,
    STREAMS,
    JSON,
    /** Integers, which INCR updates. */
    COUNTERS,
    /** Sessions, which EXPIRE updates. */
    RENEWED_SESSIONS,
    /** Streams at their MAXLEN, so that each XADD also trims. Their entries were written at different times. */
    CAPPED_STREAMS;

    static final int ELEMENT_BYTES = 100;

    /** The elements of a collection of 1 KB. */
    static final int ELEMENTS = 10;

    /** Sessions expire after one to two years, so that a kept dataset stays complete. */
    private static final int TTL_SECONDS = 365 * 86_400;

    /** A counter takes about 64 bytes with its key and its metadata. */
    private static final int COUNTERS_PER_KILOBYTE = 16;

    private static final int CAPPED_ENTRIES = 4;
    private static final int MAX_NUMBER = 1_000_000;
    private static final byte[] ZERO = ascii("0");
    private static final byte[] ONE = ascii("1");
    private static final byte[] LAST = ascii("-1");
    private static final byte[] COUNTER = ascii("count");
    private static final byte[] ROOT = ascii("$");
    private static final byte[] PATH = ascii("$.users[3].logins");

    /** Generates a command for a given key. */
    @FunctionalInterface
    interface KeyCommand {
        byte[][] on(byte[] key, SplittableRandom random);
    }

    /** A command that is measured alone. */
    record Operation(String name, KeyCommand command) {}

    /** Returns the approximate size of a value other than a counter. */
    int kilobytes() {
        return this == LARGE_HASHES ? 10 : creations();
    }

    /** Returns how often a dataset runs {@link #create} on each key. */
    int creations() {
        return this == CAPPED_STREAMS ? CAPPED_ENTRIES : 1;
    }

    /** Returns the number of keys in a dataset of about the given size. */
    long keysIn(long kilobytes) {
        return this == COUNTERS ? kilobytes * COUNTERS_PER_KILOBYTE : Math.max(1, kilobytes / kilobytes());
    }

    private int elements() {
        return kilobytes() * ELEMENTS;
    }

    /** Returns the command that creates a key with its whole value, or adds an entry to a stream. */
    byte[][] create(byte[] key, SplittableRandom random) {
        return switch (this) {
            case STRINGS -> command("SET", key, Value.LONG.next(random));
            case SESSIONS, RENEWED_SESSIONS -> command("SETEX", key, ttl(random), Value.LONG.next(random));
            case COUNTERS -> command("SET", key, Value.NUMBER.next(random));
            case HASHES, LARGE_HASHES -> hash(key, elements(), random);
            case LISTS -> members("RPUSH", key);
            case SETS -> members("SADD", key);
            case SORTED_SETS -> sortedSet(key, ELEMENTS, random);
            case STREAMS -> addEntry(key, 2, random);
            case CAPPED_STREAMS -> addEntry(key, CAPPED_ENTRIES, random);
            case JSON -> command("JSON.SET", key, ROOT, Documents.any(random));
        };
    }

    /** Returns the command that reads a whole value, or the last entry of a stream. */
    byte[][] read(byte[] key) {
        return switch (this) {
            case STRINGS, SESSIONS, COUNTERS, RENEWED_SESSIONS -> command("GET", key);
            case HASHES, LARGE_HASHES -> command("HGETALL", key);
            case LISTS -> command("LRANGE", key, ZERO, LAST);
            case SETS -> command("SMEMBERS", key);
            case SORTED_SETS -> command("ZRANGE", key, ZERO, LAST, ascii("WITHSCORES"));
            case STREAMS, CAPPED_STREAMS -> command("XREVRANGE", key, ascii("+"), ascii("-"), ascii("COUNT"), ONE);
            case JSON -> command("JSON.GET", key, ROOT);
        };
    }

    /** Returns a write to an existing key, which never deletes the key. */
    byte[][] update(byte[] key, SplittableRandom random) {
        return switch (this) {
            case STRINGS, SESSIONS, STREAMS, CAPPED_STREAMS -> create(key, random);
            case COUNTERS -> command("INCR", key);
            case RENEWED_SESSIONS -> command("EXPIRE", key, ttl(random));
            case HASHES, LARGE_HASHES -> command("HSET", key, field(random.nextInt(elements())), element(random));
            case LISTS ->
                random.nextBoolean()
                        ? command("LPUSH", key, element(random))
                        : command("LTRIM", key, ZERO, number(ELEMENTS - 1));
            case SETS ->
                command(
                        random.nextBoolean() ? "SADD" : "SREM",
                        key,
                        member(key, ELEMENTS / 2 + random.nextInt(ELEMENTS)));
            case SORTED_SETS -> incrementScore(key, ELEMENTS, random);
            case JSON -> command("JSON.SET", key, PATH, number(random.nextInt(MAX_NUMBER)));
        };
    }

    /** Returns the commands besides {@link #read} that are worth measuring alone. */
    List<Operation> operations() {
        return switch (this) {
            case HASHES, LARGE_HASHES ->
                List.of(
                        new Operation("HGET", (key, random) -> command("HGET", key, field(random.nextInt(elements())))),
                        new Operation("HINCRBY", (key, random) -> incrementField(key)));
            case JSON ->
                List.of(
                        new Operation("GET path", (key, random) -> command("JSON.GET", key, PATH)),
                        new Operation("SET path", this::update),
                        new Operation("SET root", this::create));
            case STREAMS, CAPPED_STREAMS ->
                List.of(
                        new Operation("update", this::update),
                        new Operation("XRANGE", (key, random) -> command("XRANGE", key, ascii("-"), ascii("+"))));
            default -> List.of(new Operation("update", this::update));
        };
    }

    /** Returns the command that creates a hash with a counter and the given number of long fields. */
    static byte[][] hash(byte[] key, int fields, SplittableRandom random) {
        List<byte[]> arguments = new ArrayList<>(List.of(key, COUNTER, ZERO));
        for (int i = 0; i < fields; i++) {
            Collections.addAll(arguments, field(i), element(random));
        }
        return command("HSET", arguments.toArray(byte[][]::new));
    }

    static byte[][] incrementField(byte[] key) {
        return command("HINCRBY", key, COUNTER, ONE);
    }

    static byte[][] sortedSet(byte[] key, int members, SplittableRandom random) {
        List<byte[]> arguments = new ArrayList<>(List.of(key));
        for (int i = 0; i < members; i++) {
            Collections.addAll(arguments, number(random.nextInt(MAX_NUMBER)), member(key, i));
        }
        return command("ZADD", arguments.toArray(byte[][]::new));
    }

    static byte[][] incrementScore(byte[] key, int members, SplittableRandom random) {
        return command("ZINCRBY", key, ONE, member(key, random.nextInt(members)));
    }

    private static byte[][] addEntry(byte[] key, int maxLength, SplittableRandom random) {
        return command("XADD", key, ascii("MAXLEN"), number(maxLength), ascii("*"), field(0), Value.LONG.next(random));
    }

    private static byte[][] members(String name, byte[] key) {
        byte[][] arguments = new byte[1 + ELEMENTS][];
        Arrays.setAll(arguments, i -> i == 0 ? key : member(key, i - 1));
        return command(name, arguments);
    }

    /** Members depend on their key, because equal members in adjacent keys would compress. */
    private static byte[] member(byte[] key, int index) {
        return element(new SplittableRandom(((long) Arrays.hashCode(key) << Integer.SIZE) + index));
    }

    private static byte[] element(SplittableRandom random) {
        byte[] element = new byte[ELEMENT_BYTES];
        random.nextBytes(element);
        return element;
    }

    static byte[] field(int index) {
        return ascii("f" + index);
    }

    private static byte[] ttl(SplittableRandom random) {
        return number(ttlSeconds(random));
    }

    static int ttlSeconds(SplittableRandom random) {
        return TTL_SECONDS + random.nextInt(TTL_SECONDS);
    }

    private static byte[] number(int number) {
        return ascii(Integer.toString(number));
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** JSON texts that are generated on first use, to save the client's CPU time. Equal ones are rarely adjacent. */
    private static final class Documents {
        private static final int RECORDS = 5;
        private static final int TOKEN_BYTES = 135;
        private static final byte[][] TEXTS = new byte[1 << 14][];

        static {
            SplittableRandom random = new SplittableRandom(1);
            for (int text = 0; text < TEXTS.length; text++) {
                StringJoiner records = new StringJoiner(",", "{\"users\":[", "]}");
                for (int i = 0; i < RECORDS; i++) {
                    records.add(user(random));
                }
                TEXTS[text] = ascii(records.toString());
            }
        }

        /** The token does not compress, so that the dataset is as large on disk as those of the other kinds. */
        private static String user(SplittableRandom random) {
            byte[] token = new byte[TOKEN_BYTES];
            random.nextBytes(token);
            return "{\"id\":" + random.nextInt(100_000_000) + ",\"logins\":" + random.nextInt(1000) + ",\"token\":\""
                    + Base64.getUrlEncoder().encodeToString(token) + "\"}";
        }

        static byte[] any(SplittableRandom random) {
            return TEXTS[random.nextInt(TEXTS.length)];
        }
    }
}
