package io.cairn.server.history;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * One command of a history. Its keys are the arguments that contain a colon.
 *
 * <p><i>Immutable.</i>
 */
record Command(List<String> words) {
    private static final Set<String> READS = Set.of(("GET MGET STRLEN LRANGE LLEN LINDEX HGET HGETALL SMEMBERS SCARD"
                    + " SISMEMBER ZRANGE ZSCORE ZRANK XLEN XRANGE XREAD EXISTS KEYS DBSIZE")
            .split(" "));
    private static final Set<String> BLOCKING = Set.of("BLPOP", "BLMOVE", "BZPOPMIN", "XREAD");
    private static final Set<String> UNORDERED = Set.of("HGETALL", "SMEMBERS", "KEYS");

    /** Splits a command at its spaces. */
    static Command of(String text) {
        return new Command(List.of(text.split(" ")));
    }

    String name() {
        return words.get(0);
    }

    String word(int index) {
        return words.get(index);
    }

    List<String> keys() {
        return words.stream().filter(word -> word.contains(":")).toList();
    }

    boolean isRead() {
        return READS.contains(name());
    }

    boolean isBlocking() {
        return BLOCKING.contains(name());
    }

    boolean changesDatabases() {
        return name().equals("FLUSHDB") || name().equals("SWAPDB");
    }

    /** Returns a reply, given as words, in a form that does not depend on the order in which a server stores them. */
    String canonical(String reply) {
        return UNORDERED.contains(name())
                ? Arrays.stream(reply.split(" ")).sorted().collect(Collectors.joining(" "))
                : reply;
    }

    @Override
    public String toString() {
        return String.join(" ", words);
    }
}
