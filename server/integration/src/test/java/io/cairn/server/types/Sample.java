package io.cairn.server.types;

import io.cairn.engine.entry.ValueType;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The commands with which {@link DataTypeContractIT} builds and reads a value of one type.
 *
 * @param create the commands that must precede the first addition to a key
 * @param add the command that adds the element with a number to a key
 * @param read the command whose reply shows the whole value of a key
 */
public record Sample(
        Function<String, List<List<?>>> create,
        BiFunction<String, Integer, List<?>> add,
        Function<String, List<?>> read) {
    /** A new type does not compile without a case here. */
    public static Sample of(ValueType type) {
        return switch (type) {
            case STRING -> new Sample((key, n) -> List.of("APPEND", key, text(n)), key -> List.of("GET", key));
            case LIST -> new Sample((key, n) -> List.of("RPUSH", key, text(n)), key -> List.of("LRANGE", key, 0, -1));
            case SET -> new Sample((key, n) -> List.of("SADD", key, text(n)), key -> List.of("SORT_RO", key, "ALPHA"));
            case ZSET ->
                new Sample(
                        (key, n) -> List.of("ZADD", key, score(n), text(n)),
                        key -> List.of("ZRANGE", key, 0, -1, "WITHSCORES"));
            case HASH -> new Sample((key, n) -> List.of("HSET", key, n, text(n)), key -> List.of("HGETALL", key));
            case STREAM ->
                new Sample(
                        (key, n) -> List.of("XADD", key, n + "-1", "field", text(n)),
                        key -> List.of("XRANGE", key, "-", "+"));
            case JSON ->
                new Sample(
                        key -> List.of(List.of("JSON.SET", key, "$", "{\"o\":{},\"a\":[0.1,[]],\"s\":\"\\n\\u00e9\"}")),
                        (key, n) -> switch (n % 3) {
                            case 0 -> List.of("JSON.SET", key, "$.o['\"" + n + "']", '"' + text(n) + '"');
                            case 1 -> List.of("JSON.ARRAPPEND", key, "$.a[1]", '"' + text(n) + '"');
                            default -> List.of("JSON.STRAPPEND", key, "$.s", '"' + text(n) + '"');
                        },
                        key -> List.of("JSON.GET", key));
            case INDEX -> throw new IllegalArgumentException("no key has the type " + type);
            case BLOOM ->
                new Sample(
                        key -> List.of(List.of("BF.RESERVE", key, 1e-9, 20, "EXPANSION", 80)),
                        (key, n) -> List.of("BF.ADD", key, text(n)),
                        key -> List.of("DUMP", key));
        };
    }

    private Sample(BiFunction<String, Integer, List<?>> add, Function<String, List<?>> read) {
        this(key -> List.of(), add, read);
    }

    /** Returns text that hardly compresses: 8 characters for the first elements, and 160 for later ones. */
    private static String text(int number) {
        byte[] bytes = new byte[number < 10 ? 6 : 120];
        new Random(number).nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes);
    }

    private static String score(int number) {
        List<String> extremes = List.of("-inf", "inf", "4.9e-324", "1.7976931348623157e308");
        return number < extremes.size() ? extremes.get(number) : Double.toString(number / 7.0);
    }

    /** Adds the elements with the numbers in a range, and creates the key if that starts at 0. */
    public void add(RespClient client, String key, int from, int to) throws IOException {
        for (List<?> command : from == 0 ? create.apply(key) : List.<List<?>>of()) {
            client.succeed(command.toArray());
        }
        for (int number = from; number < to; number++) {
            client.send(add.apply(key, number).toArray());
        }
        client.flush();
        for (int number = from; number < to; number++) {
            if (client.receive() instanceof RespClient.Failure failure) {
                throw new AssertionError(key + ": " + failure.message());
            }
        }
    }

    /** Returns the value of a key as text. */
    public String read(RespClient client, String key) throws IOException {
        return show(client.succeed(read.apply(key).toArray()));
    }

    private static String show(Object reply) {
        if (reply instanceof List<?> list) {
            return list.stream().map(Sample::show).collect(Collectors.joining(",", "[", "]"));
        }
        return reply instanceof byte[] bytes ? new String(bytes, StandardCharsets.ISO_8859_1) : String.valueOf(reply);
    }
}
