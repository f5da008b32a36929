package io.cairn.server.heap.paths;

import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** What one command can write: for each type, one or two large elements, or many small ones. A new type needs each. */
enum SampleValue {
    STRING("SET $ <large>", "GET $"),
    LIST_ITEM("RPUSH $ <large>", "LRANGE $ 0 -1"),
    SET_MEMBER("SADD $ <large>", "SMEMBERS $"),
    HASH_VALUE("HSET $ f <large>", "HGETALL $"),
    HASH_FIELD("HSET $ <large> v", "HGETALL $"),
    SORTED_SET_MEMBER("ZADD $ 1 <large>", "ZRANGE $ 0 -1"),
    STREAM_ENTRY("XADD $ 1-1 f <large>", "XRANGE $ - +"),
    JSON_STRING("JSON.SET $ . <text>", "JSON.GET $"),
    BLOOM_FILTER("BF.RESERVE $ 0.02 <size>", "BF.SCANDUMP $ 1"),
    TWO_LIST_ITEMS("RPUSH $ <half> <other>", "LRANGE $ 0 -1"),
    TWO_SET_MEMBERS("SADD $ <half> <other>", "SMEMBERS $"),
    TWO_HASH_FIELDS("HSET $ <half> v <other> v", "HGETALL $"),
    TWO_SORTED_SET_MEMBERS("ZADD $ 1 <half> 2 <other>", "ZRANGE $ 0 -1"),
    LIST_ITEMS("RPUSH $ <each>", "LRANGE $ 0 -1"),
    SET_MEMBERS("SADD $ <each>", "SMEMBERS $"),
    HASH_FIELDS("HSET $ <pairs>", "HGETALL $"),
    SORTED_SET_MEMBERS("ZADD $ <pairs>", "ZRANGE $ 0 -1"),
    STREAM_FIELDS("XADD $ 1-1 <pairs>", "XRANGE $ - +"),
    JSON_ITEMS("JSON.SET $ . <array>", "JSON.GET $ $[*]"),
    BLOOM_ITEMS("BF.INSERT $ CAPACITY 10000000 ITEMS <each>", "BF.INFO $");

    /** The share of the size that one of many small elements stands for. */
    private static final int ELEMENT_BYTES = 128;

    private final List<String> write;
    private final List<String> read;

    SampleValue(String write, String read) {
        this.write = List.of(write.split(" "));
        this.read = List.of(read.split(" "));
    }

    boolean hasManyElements() {
        return compareTo(LIST_ITEMS) >= 0;
    }

    boolean isInRedis() {
        return !write.getFirst().contains(".");
    }

    /** Returns the command that writes the value. Its size is the length of the large element, or the heap of the small ones. */
    Object[] write(String key, int size) {
        int count = size / ELEMENT_BYTES;
        List<Object> command = new ArrayList<>();
        for (String word : write) {
            command.addAll(
                    switch (word) {
                        case "$" -> List.of(key);
                        case "<size>" -> List.of(size);
                        case "<large>" -> List.of(partlyCompressible(size));
                        case "<half>" -> List.of(partlyCompressible(size / 2));
                        case "<other>" -> List.of(partlyCompressible(size / 2 - 1));
                        case "<text>" ->
                            List.of('"' + Base64.getEncoder().encodeToString(partlyCompressible(size / 4 * 3)) + '"');
                        case "<each>" -> numbers(count, i -> "e" + i);
                        case "<pairs>" -> numbers(count / 2 * 2, i -> "" + i);
                        case "<array>" ->
                            List.of(numbers(count * 8, i -> "" + i).stream()
                                    .collect(Collectors.joining(",", "[", "]")));
                        default -> List.of(word);
                    });
        }
        return command.toArray();
    }

    /** Returns a command whose reply has the value. */
    Object[] read(String key) {
        return read.stream().map(word -> word.equals("$") ? key : word).toArray();
    }

    private static List<String> numbers(int count, IntFunction<String> form) {
        return IntStream.range(0, count).mapToObj(form).toList();
    }

    /** The compressed form is used and is nearly as long, which takes the most heap. */
    private static byte[] partlyCompressible(int length) {
        byte[] bytes = new byte[length];
        byte[] random = new byte[length / 10 * 9];
        new Random(length).nextBytes(random);
        System.arraycopy(random, 0, bytes, 0, random.length);
        return bytes;
    }
}
