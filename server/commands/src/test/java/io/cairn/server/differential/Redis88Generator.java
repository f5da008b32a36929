package io.cairn.server.differential;

import io.cairn.testing.Latin1;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Generates the commands and options that Redis 8.8 added, and the commands that create and observe their state.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Redis88Generator implements CommandGenerator {
    /** An idle time that only nacked entries have reached. */
    private static final String LONG_IDLE = "1000000000";

    @Override
    public byte[][] next(Random random) {
        return switch (random.nextInt(10)) {
            case 0, 1, 2 -> increx(random);
            case 3 -> aggregate(random);
            case 4, 5 -> xnack(random);
            default -> words(random, other(random));
        };
    }

    private static byte[][] words(Random random, String command) {
        return Stream.of(command.split(" "))
                .map(word -> word.equals("ID") ? id(random) : Latin1.bytes(word))
                .toArray(byte[][]::new);
    }

    private static byte[] id(Random random) {
        return Latin1.bytes(1 + random.nextInt(12) + "-1");
    }

    private static String other(Random random) {
        String group = Draw.oneIn(random, 4) ? " h " : " g ";
        String consumer = "c" + random.nextInt(2);
        return switch (random.nextInt(20)) {
            case 0, 1, 2, 3 -> "xadd jobs ID field value";
            case 4 -> "xgroup create jobs" + group + "0 mkstream";
            case 5 -> "xreadgroup group" + group + consumer + " count 3 streams jobs >";
            case 6, 7 -> "xreadgroup group" + group + consumer + " count 2 claim " + LONG_IDLE + " streams jobs >";
            case 8 -> "xclaim jobs" + group + consumer + " " + LONG_IDLE + " ID ID";
            case 9 -> "xautoclaim jobs" + group + consumer + " " + LONG_IDLE + " ID count 2";
            case 10 -> "xack jobs" + group + "ID";
            case 11 -> Draw.oneIn(random, 2) ? "xdel jobs ID" : "xdelex jobs delref ids 1 ID";
            case 12 -> "xpending jobs" + group + "idle " + LONG_IDLE + " - + 20";
            case 13 -> "xpending jobs" + group.stripTrailing();
            case 14 -> "xinfo stream jobs full";
            case 15 ->
                Draw.oneIn(random, 2)
                        ? "xgroup delconsumer jobs" + group + consumer
                        : "xgroup setid jobs" + group + "ID";
            case 16 -> Draw.oneIn(random, 4) ? "del jobs n" : Draw.oneIn(random, 2) ? "xgroup destroy jobs h" : "del n";
            case 17 -> "zadd z" + random.nextInt(2) + " " + random.nextInt(9) + " m" + random.nextInt(5);
            case 18 -> "sadd plain m" + random.nextInt(5);
            default -> "pexpiretime n";
        };
    }

    private static byte[][] xnack(Random random) {
        CommandBuilder nack = CommandBuilder.of(random, "xnack")
                .arg(Draw.of(random, "jobs", "jobs", "jobs", "jobs", "n"), Draw.of(random, "g", "g", "g", "h"))
                .arg(Draw.of(random, "silent", "SILENT", "fail", "FAIL", "fatal", "other"))
                .maybe(8, "force");
        int count = 1 + random.nextInt(3);
        nack.word("ids").arg(Draw.oneIn(random, 20) ? Draw.integer(random) : Latin1.bytes(Integer.toString(count)));
        for (int i = 0; i < count; i++) {
            nack.arg(id(random));
        }
        if (Draw.oneIn(random, 5)) {
            nack.word("retrycount").arg(Draw.of(random, "0", "7", "-1", "x"));
        }
        return nack.maybe(4, "force").build();
    }

    private static byte[][] increx(Random random) {
        CommandBuilder increx = CommandBuilder.of(random, "increx").arg(Draw.of(random, "n", "n", "n", "f", "plain"));
        for (int left = random.nextInt(5); left > 0; left--) {
            switch (random.nextInt(12)) {
                case 0, 1 -> increx.word("byint").arg(Draw.integer(random));
                case 2 -> increx.word("byfloat").arg(Draw.number(random));
                case 3, 4 -> increx.word("lbound").arg(bound(random));
                case 5, 6 -> increx.word("ubound").arg(bound(random));
                case 7, 8 -> increx.word("saturate");
                case 9 -> increx.word(Draw.oneIn(random, 2) ? "enx" : "persist");
                case 10 -> increx.word("pxat").arg(Draw.of(random, "4000000000000", "4100000000000", "1", "0"));
                default -> increx.word("ex").arg(Draw.of(random, "1000000000", "9223372036854775807", "x"));
            }
        }
        return increx.build();
    }

    private static byte[] bound(Random random) {
        return Draw.oneIn(random, 4) ? Draw.number(random) : Draw.integer(random);
    }

    private static byte[][] aggregate(Random random) {
        String name = (Draw.oneIn(random, 2) ? "zunion" : "zinter") + (Draw.oneIn(random, 2) ? "store" : "");
        CommandBuilder command = CommandBuilder.of(random, name);
        if (name.endsWith("store")) {
            command.arg(Draw.of(random, "result", "z1"));
        }
        command.arg(Latin1.bytes("2"), Draw.of(random, "z0", "z1", "none"), Draw.of(random, "z0", "z1", "plain"));
        if (Draw.oneIn(random, 2)) {
            command.word("weights").arg(Draw.of(random, "2", "0.5", "inf", "0"), Draw.of(random, "3", "-inf", "-1"));
        }
        command.word("aggregate").word("count");
        return (name.endsWith("store") ? command : command.word("withscores")).build();
    }
}
