package io.cairn.server.differential;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.command.CommandException;
import io.cairn.server.command.Glob;
import io.cairn.server.command.LongDouble;
import io.cairn.server.command.Reply;
import io.cairn.testing.Latin1;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.DoubleStream;

/** Compares many pattern matches and floating point sums with those of a real server. */
final class TextIT {
    private static final String[] PIECES = {
        "a", "b", "c", "*", "?", "[", "]", "^", "-", "\\", "[ab]", "[^a]", "[a-c]", "[b-a]", "\u00ff", "\u0080", "A",
        "**"
    };
    private static final String[] LETTERS = {"a", "b", "c", "A", "]", "-", "^", "\\", "*", "\u00ff", "\u0080"};

    @Seeded(runs = 1, longRuns = 20)
    void matchesPatternsAsARealServerDoes(long seed) throws IOException {
        Random random = new Random(seed);
        try (Peer peer = Peer.start()) {
            for (int i = 0; i < 4000; i++) {
                byte[] pattern = concatenation(random, PIECES, 7);
                byte[] text = concatenation(random, LETTERS, 6);
                peer.call(Latin1.bytes("SET"), text, Latin1.bytes(""));
                Object found = peer.call(Latin1.bytes("SCAN"), Latin1.bytes("0"), Latin1.bytes("MATCH"), pattern);
                boolean theirs = found instanceof List<?> reply && !List.of().equals(reply.get(1));
                Glob glob = new Glob(pattern);
                boolean ours = glob.matchesAll() || glob.matches(text);
                assertEquals(theirs, ours, Answers.text(pattern, text));
                peer.call(Latin1.bytes("DEL"), text);
            }
        }
    }

    private static byte[] concatenation(Random random, String[] pieces, int most) {
        StringBuilder text = new StringBuilder();
        for (int left = random.nextInt(most); left > 0; left--) {
            text.append(pieces[random.nextInt(pieces.length)]);
        }
        return Latin1.bytes(text.toString());
    }

    @Seeded(runs = 1, longRuns = 20)
    void sumsAsARealServerDoes(long seed) throws IOException {
        Random random = new Random(seed);
        try (Peer peer = Peer.start()) {
            for (int i = 0; i < Tier.choose(2000, 10_000); i++) {
                byte[] value = number(random);
                byte[] increment = number(random);
                peer.call(Latin1.bytes("SET"), Latin1.bytes("k"), value);
                Object theirs = peer.call(Latin1.bytes("INCRBYFLOAT"), Latin1.bytes("k"), increment);
                assertEquals(theirs, sum(value, increment), Answers.text(value, increment));
            }
        }
    }

    @Seeded(runs = 1, longRuns = 20)
    void printsDoublesAsARealServerDoes(long seed) throws IOException {
        Random random = new Random(seed);
        try (Peer peer = Peer.start()) {
            for (int round = 0; round < 20; round++) {
                double[] scores = DoubleStream.generate(() -> score(random))
                        .filter(score -> !Double.isNaN(score) && score != 0)
                        .limit(2000)
                        .toArray();
                List<String> add = new ArrayList<>(List.of("ZADD", "z"));
                List<String> read = new ArrayList<>(List.of("ZMSCORE", "z"));
                for (int i = 0; i < scores.length; i++) {
                    add.addAll(List.of(Double.toString(scores[i]), "m" + i));
                    read.add("m" + i);
                }
                peer.call(add.toArray(String[]::new));
                List<?> printed = (List<?>) peer.call(read.toArray(String[]::new));
                for (int i = 0; i < scores.length; i++) {
                    assertEquals(printed.get(i), Answers.of(new Reply.Real(scores[i])), Double.toHexString(scores[i]));
                }
            }
        }
    }

    private static double score(Random random) {
        return switch (random.nextInt(6)) {
            case 0 -> Math.scalb(1.0, random.nextInt(2098) - 1074);
            case 1 -> Double.longBitsToDouble(random.nextLong() >>> random.nextInt(64));
            case 2 -> Double.parseDouble(random.nextInt(1000) + "e" + (random.nextInt(60) - 30));
            case 3 -> random.nextGaussian() * Math.pow(10, random.nextInt(40) - 15);
            case 4 -> random.nextInt() / Math.pow(10, random.nextInt(12));
            default -> Double.longBitsToDouble(random.nextLong());
        };
    }

    private static Object sum(byte[] value, byte[] increment) {
        try {
            return "$" + new String(LongDouble.sum(value, increment), StandardCharsets.US_ASCII);
        } catch (CommandException e) {
            return "-" + e.reply();
        }
    }

    private static byte[] number(Random random) {
        return switch (random.nextInt(8)) {
            case 0 -> Draw.number(random);
            case 1 -> Latin1.bytes(Long.toString(random.nextLong()));
            case 2 -> Latin1.bytes(random.nextLong() + "" + random.nextInt(Integer.MAX_VALUE));
            case 3 -> Latin1.bytes(Double.toString(Double.longBitsToDouble(random.nextLong())));
            case 4 -> Latin1.bytes(Double.toHexString(random.nextGaussian()));
            case 5 -> Latin1.bytes(random.nextInt(1000) + "." + (random.nextLong() >>> 1));
            case 6 -> Latin1.bytes(random.nextInt() + "e" + (random.nextInt(9900) - 4960));
            default -> Latin1.bytes(Double.toString(random.nextGaussian()));
        };
    }
}
