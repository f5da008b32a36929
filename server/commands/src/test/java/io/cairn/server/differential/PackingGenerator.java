package io.cairn.server.differential;

import io.cairn.testing.Latin1;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Generates commands on hashes, sets and sorted sets whose elements are around the limit of a listpack, and whose total
 * size is around the limit of packing. They move to rows by growth or by updates, until they are deleted.
 *
 * <p><i>Thread-safe.</i>
 */
final class PackingGenerator implements CommandGenerator {
    /** H, S and Z are keys of the three types, M is a member, and N is a number. */
    private static final String[] COMMANDS = """
            hset H M M, hset H M N, hincrby H n N, hdel H M M, hget H M, hgetall H, object encoding H
            sadd S M M, srem S M M, smove S S M, smembers S, sunionstore S S S, sdiffstore S S S
            zadd Z N M N M, zincrby Z N M, zrem Z M M, zpopmin Z, zrank Z M, zrange Z 0 -1 withscores
            zunionstore Z 2 Z S, zrangestore Z Z 0 5, object encoding Z
            """.split(", |\n");

    private static final int[] LENGTHS = {1, 2, 3, 64, 65, 300, 620, 1025};

    @Override
    public byte[][] next(Random random) {
        String command = Draw.oneIn(random, 100) ? "del H S Z" : COMMANDS[random.nextInt(COMMANDS.length)];
        return Stream.of(command.split(" "))
                .map(word -> Latin1.bytes(argument(word, random)))
                .toArray(byte[][]::new);
    }

    private static String argument(String word, Random random) {
        return switch (word) {
            case "H", "S", "Z" -> "packing:" + word + random.nextInt(3);
            case "M" -> "m".repeat(LENGTHS[random.nextInt(LENGTHS.length)]);
            case "N" -> Integer.toString(random.nextInt(5) - 2);
            default -> word;
        };
    }
}
