package io.cairn.server.differential;

import io.cairn.server.command.Command;
import io.cairn.server.command.Flag;
import io.cairn.server.command.KeySpec;
import io.cairn.snapshot.rdb.Crc64;
import io.cairn.testing.Latin1;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Generates unusual input that a server may still accept: any command with any arguments, values and times at their
 * limits, and modified DUMP payloads.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class ExtremeGenerator implements CommandGenerator {
    private static final String[] TIMES = {
        "1",
        "1700000000000",
        "1700000100000",
        "4102444800", // 2100 in seconds
        "253402300799", // the end of 9999 in seconds
        "253402300799000",
        "70368744177663", // 46 bits
        "70368744177664",
        "281474976710655", // 48 bits
        "9223372036854775",
        "9223372036854775807"
    };
    private static final String[] WORDS = {
        "nx",
        "xx",
        "gt",
        "lt",
        "ch",
        "incr",
        "get",
        "keepttl",
        "replace",
        "absttl",
        "withscores",
        "limit",
        "left",
        "right",
        "before",
        "after",
        "fields",
        "maxlen",
        "minid",
        "~",
        "=",
        "*",
        "-",
        "+",
        "0-0",
        "1-1",
        "group",
        "streams",
        "store",
        "ex",
        "px",
        "exat",
        "pxat",
        "persist",
        "mkstream",
        "idle",
        "time",
        "retrycount",
        "force",
        "justid",
        "lastid",
        "by",
        "alpha",
        "weights",
        "aggregate",
        "min",
        "max",
        "overflow",
        "sat",
        "wrap",
        "set",
        "incrby",
        "u63",
        "i64",
        "#1",
        "bit",
        "m",
        "km"
    };
    private static final int PAYLOADS_MAX = 64;
    private static final byte HASH_WITH_TIMES = 24;
    private static final int VERSION = 12;

    private final List<Command> commands = Families.commands().stream()
            .flatMap(command -> command.subcommands().isEmpty() ? Stream.of(command) : command.subcommands().stream())
            .filter(command -> command.is(Flag.WRITE) && !command.is(Flag.BLOCKING))
            .toList();
    private final List<byte[]> payloads = new ArrayList<>();

    /** Takes a dumped value, to be restored later, whole or changed. */
    void dumped(byte[] payload, Random random) {
        if (payloads.size() < PAYLOADS_MAX) {
            payloads.add(payload);
        } else {
            payloads.set(random.nextInt(PAYLOADS_MAX), payload);
        }
    }

    @Override
    public byte[][] next(Random random) {
        return switch (random.nextInt(6)) {
            case 0 -> restore(random, hashWithTimes(random));
            case 1 -> restore(random, payloads.isEmpty() ? hashWithTimes(random) : changed(random));
            case 2 -> timed(random);
            default -> any(random);
        };
    }

    private static byte[][] restore(Random random, byte[] payload) {
        CommandBuilder restore = CommandBuilder.of(random, "restore").key();
        restore.arg(Draw.oneIn(random, 2) ? Latin1.bytes("0") : time(random)).arg(payload);
        return restore.maybe(2, "absttl").word("replace").whole();
    }

    private static byte[] time(Random random) {
        return Draw.of(random, TIMES);
    }

    /** A hash of three fields in the form of Redis 7.4, each of which expires at any time that the form can say. */
    private static byte[] hashWithTimes(Random random) {
        long first = Long.parseLong(new String(time(random), StandardCharsets.US_ASCII));
        ByteBuffer payload = ByteBuffer.allocate(100).order(ByteOrder.LITTLE_ENDIAN);
        payload.put(HASH_WITH_TIMES).putLong(first).put((byte) 3);
        for (char field = 'a'; field < 'd'; field++) {
            payload.put((byte) random.nextInt(3)) // 0: never; else so much less one behind the first
                    .put((byte) 1)
                    .put((byte) field)
                    .put((byte) 0);
        }
        payload.putShort((short) VERSION);
        return withChecksum(Arrays.copyOf(payload.array(), payload.position() + Long.BYTES));
    }

    private byte[] changed(Random random) {
        byte[] payload = payloads.get(random.nextInt(payloads.size())).clone();
        for (int changes = random.nextInt(3); changes > 0; changes--) {
            payload[random.nextInt(payload.length - 10)] ^= (byte) (1 << random.nextInt(8));
        }
        return withChecksum(payload);
    }

    private static byte[] withChecksum(byte[] payload) {
        int end = payload.length - Long.BYTES;
        ByteBuffer.wrap(payload).order(ByteOrder.LITTLE_ENDIAN).putLong(end, Crc64.update(0, payload, 0, end));
        return payload;
    }

    /** A command that sets a time. */
    private static byte[][] timed(Random random) {
        String name = new String(
                Draw.of(
                        random,
                        "expire",
                        "pexpire",
                        "expireat",
                        "pexpireat",
                        "setex",
                        "psetex",
                        "set",
                        "getex",
                        "hexpire",
                        "hpexpire",
                        "hexpireat",
                        "hpexpireat"),
                StandardCharsets.US_ASCII);
        CommandBuilder command = CommandBuilder.of(random, name).key();
        return switch (name) {
            case "setex", "psetex" -> command.arg(time(random)).value().whole();
            case "set" -> command.value().arg(unit(random), time(random)).whole();
            case "getex" -> command.arg(unit(random), time(random)).whole();
            case "expire", "pexpire", "expireat", "pexpireat" ->
                command.arg(time(random)).whole();
            default ->
                command.arg(time(random))
                        .word("fields")
                        .arg(Latin1.bytes("1"))
                        .element()
                        .whole();
        };
    }

    private static byte[] unit(Random random) {
        return Draw.of(random, "ex", "px", "exat", "pxat");
    }

    /** Any command: keys where it has keys, then whatever comes. */
    private byte[][] any(Random random) {
        Command command = commands.get(random.nextInt(commands.size()));
        String[] words = command.name().split("\\|", -1);
        CommandBuilder built = CommandBuilder.of(random, words[0]);
        if (words.length > 1) {
            built.word(words[1]);
        }
        int least = Math.abs(command.arity()) - 1;
        int count = command.arity() > 0 ? least : least + random.nextInt(5);
        for (int at = words.length; at <= count; at++) {
            if (isKey(command, at)) {
                built.key();
            } else {
                built.arg(argument(random));
            }
        }
        return built.whole();
    }

    private static boolean isKey(Command command, int at) {
        for (KeySpec spec : command.keys()) {
            if (at == spec.begin()) {
                return true;
            }
        }
        return false;
    }

    private static byte[] argument(Random random) {
        return switch (random.nextInt(8)) {
            case 0 -> new byte[0];
            case 1 -> Draw.integer(random);
            case 2 -> Draw.number(random);
            case 3 -> time(random);
            case 4, 5 -> Draw.of(random, WORDS);
            case 6 -> Draw.word(random);
            default -> Draw.index(random);
        };
    }
}
