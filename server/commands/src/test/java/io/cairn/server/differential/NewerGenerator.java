package io.cairn.server.differential;

import io.cairn.testing.Latin1;
import java.util.Random;

/**
 * Generates commands and options that were added after Redis 7.0, including those of Valkey. A server that does not
 * support one replies with an error.
 *
 * <p><i>Thread-safe.</i>
 *
 * @param expireFields whether hash fields expire, which cannot be replicated with older commands
 * @param nameMessages whether streams use idempotent producers and trimming that leaves entries among deleted ones,
 *     which older commands cannot replicate either
 */
public record NewerGenerator(boolean expireFields, boolean nameMessages) implements CommandGenerator {
    private static final String FAR_SECONDS = "4000000000";
    private static final String FAR_MILLIS = "4000000000000";

    @Override
    public byte[][] next(Random random) {
        return switch (random.nextInt(30)) {
            case 0, 1 -> conditionalSet(random);
            case 2 -> conditionalDelete(random);
            case 3, 4 -> setSeveral(random);
            case 5, 6 -> combineBits(random);
            case 7, 8, 9, 10 -> expireFields ? setFields(random) : setSeveral(random);
            case 11, 12, 13 -> expireFields ? readFields(random) : combineBits(random);
            case 14 -> fields(random, hash(random, "hgetdel"), false).build();
            case 15, 16, 17, 18 -> expireFields ? expire(random) : deleteEntries(random);
            case 19 -> fields(random, hash(random, "hpersist"), false).build();
            case 20, 21 ->
                hash(random, "hincrbyfloat").element().arg(Latin1.bytes("1.5")).whole();
            case 22, 23 -> deleteEntries(random);
            case 24 -> trim(random);
            case 25 ->
                of(random, nameMessages ? "xcfgset" : "xlen")
                        .key()
                        .word("idmp-maxsize")
                        .arg(Draw.of(random, "1", "3", "100"))
                        .build();
            default -> add(random);
        };
    }

    private static CommandBuilder of(Random random, String name) {
        return CommandBuilder.of(random, name);
    }

    private static CommandBuilder hash(Random random, String name) {
        return Draw.oneIn(random, 3) ? of(random, name).key() : of(random, name).arg(Latin1.bytes("hash"));
    }

    /** Far away, in the past, or within a moment. */
    private static CommandBuilder expiry(Random random, CommandBuilder command) {
        return switch (random.nextInt(8)) {
            case 0 -> command.word("ex").arg(Draw.of(random, "1000000000", "1"));
            case 1 -> command.word("px").arg(Draw.of(random, "1000000000000", "1", "30"));
            case 2 -> command.word("exat").arg(Draw.of(random, FAR_SECONDS, FAR_SECONDS, "1"));
            case 3 -> command.word("pxat").arg(Draw.of(random, FAR_MILLIS, FAR_MILLIS, "1"));
            case 4 -> command.word("keepttl");
            default -> command;
        };
    }

    private static byte[][] conditionalSet(Random random) {
        CommandBuilder set = of(random, "set").key().value().word(Draw.oneIn(random, 2) ? "ifeq" : "ifne");
        return expiry(random, set.value().maybe(3, "get")).build();
    }

    private static byte[][] conditionalDelete(Random random) {
        return switch (random.nextInt(3)) {
            case 0 -> of(random, "delex").key().build();
            case 1 -> of(random, "delifeq").key().value().build();
            default ->
                of(random, "delex")
                        .key()
                        .word(Draw.oneIn(random, 2) ? "ifeq" : "ifne")
                        .value()
                        .build();
        };
    }

    private static byte[][] setSeveral(Random random) {
        int keys = 1 + random.nextInt(3);
        CommandBuilder set = of(random, "msetex").arg(Latin1.bytes(Integer.toString(keys)));
        for (int i = 0; i < keys; i++) {
            set.key().value();
        }
        return expiry(random, set.maybe(6, "nx").maybe(6, "xx")).build();
    }

    private static byte[][] combineBits(Random random) {
        return of(random, "bitop")
                .arg(Draw.of(random, "diff", "DIFF1", "andor", "one"))
                .key()
                .keys(2, 4)
                .build();
    }

    private static CommandBuilder fields(Random random, CommandBuilder command, boolean withValues) {
        int count = 1 + random.nextInt(4);
        command.word("fields").arg(Latin1.bytes(Integer.toString(count)));
        for (int i = 0; i < count; i++) {
            command.element();
            if (withValues) {
                command.value();
            }
        }
        return command;
    }

    private static byte[][] setFields(Random random) {
        CommandBuilder set = hash(random, "hsetex").maybe(6, "fnx").maybe(6, "fxx");
        return fields(random, expiry(random, set), true).build();
    }

    private static byte[][] readFields(Random random) {
        CommandBuilder read = hash(random, "hgetex");
        return fields(random, Draw.oneIn(random, 4) ? read.word("persist") : expiry(random, read), false)
                .build();
    }

    private static byte[][] expire(Random random) {
        CommandBuilder expire = switch (random.nextInt(4)) {
            case 0 -> hash(random, "hexpire").arg(Draw.of(random, "1000000000", "2000000000", "1", "0"));
            case 1 -> hash(random, "hpexpire").arg(Draw.of(random, "1000000000000", "1", "50", "0"));
            case 2 -> hash(random, "hexpireat").arg(Draw.of(random, FAR_SECONDS, "4000000001", "1"));
            default -> hash(random, "hpexpireat").arg(Draw.of(random, FAR_MILLIS, "4000000000001", "1"));
        };
        return fields(
                        random,
                        expire.maybe(8, "nx").maybe(8, "xx").maybe(8, "gt").maybe(8, "lt"),
                        false)
                .build();
    }

    private static CommandBuilder references(Random random, CommandBuilder command) {
        return Draw.oneIn(random, 3) ? command : command.arg(Draw.of(random, "keepref", "DELREF", "acked"));
    }

    private CommandBuilder trimming(Random random, CommandBuilder command) {
        return nameMessages ? references(random, command) : command.word(Draw.oneIn(random, 2) ? "keepref" : "delref");
    }

    private static byte[] entry(Random random) {
        return Latin1.bytes(1 + random.nextInt(40) + "-" + random.nextInt(3));
    }

    private static byte[][] deleteEntries(Random random) {
        CommandBuilder delete = Draw.oneIn(random, 2)
                ? of(random, "xdelex").key()
                : of(random, "xackdel").key().arg(Draw.of(random, "g", "g", "g2"));
        int count = 1 + random.nextInt(4);
        references(random, delete).word("ids").arg(Latin1.bytes(Integer.toString(count)));
        for (int i = 0; i < count; i++) {
            delete.arg(entry(random));
        }
        return delete.build();
    }

    private byte[][] trim(Random random) {
        CommandBuilder trim = of(random, "xtrim").key().word("maxlen").maybe(3, "~");
        return trimming(random, trim.arg(Draw.of(random, "0", "2", "5", "10"))).build();
    }

    private byte[][] add(Random random) {
        CommandBuilder add = of(random, "xadd").key().maybe(10, "nomkstream");
        trimming(random, add);
        boolean onlyOnce = nameMessages && Draw.oneIn(random, 2);
        if (onlyOnce && Draw.oneIn(random, 2)) {
            add.word("idmp").arg(Draw.of(random, "p", "q")).element();
        } else if (onlyOnce) {
            add.word("idmpauto").arg(Draw.of(random, "p", "q"));
        }
        if (Draw.oneIn(random, 3)) {
            add.word("maxlen").maybe(2, "~").arg(Draw.of(random, "1", "5", "10"));
        }
        add.arg(onlyOnce ? Latin1.bytes("*") : entry(random));
        return add.element().value().build();
    }
}
