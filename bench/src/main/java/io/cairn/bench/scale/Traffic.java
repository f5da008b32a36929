package io.cairn.bench.scale;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.bench.load.RequestSource;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;

/**
 * Encodes generated commands as requests.
 *
 * <p><i>Confined to one thread.</i>
 */
final class Traffic implements RequestSource {
    private static final int MAX_BYTES = 16 << 10;

    private final Generator generator;
    private final SplittableRandom random = new SplittableRandom(); // A fixed seed would repeat keys that are cached.
    private long sequence;

    /** Generates the arguments of commands, each of which is at most 16 KiB long. */
    @FunctionalInterface
    interface Generator {
        /** Returns the command with the given sequence number, which counts from 0. */
        byte[][] command(long sequence, SplittableRandom random);
    }

    Traffic(Generator generator) {
        this.generator = generator;
    }

    static byte[][] command(String name, byte[]... arguments) {
        byte[][] command = new byte[arguments.length + 1][];
        command[0] = ascii(name);
        System.arraycopy(arguments, 0, command, 1, arguments.length);
        return command;
    }

    @Override
    public int maxBytes() {
        return MAX_BYTES;
    }

    @Override
    public long next(ByteBuffer out) {
        byte[][] command = generator.command(sequence++, random);
        header(out, '*', command.length);
        for (byte[] argument : command) {
            header(out, '$', argument.length);
            out.put(argument).put((byte) '\r').put((byte) '\n');
        }
        return -1;
    }

    private static void header(ByteBuffer out, char type, int length) {
        out.put((byte) type);
        digits(out, length);
        out.put((byte) '\r').put((byte) '\n');
    }

    private static void digits(ByteBuffer out, int number) {
        if (number >= 10) {
            digits(out, number / 10);
        }
        out.put((byte) ('0' + number % 10));
    }
}
