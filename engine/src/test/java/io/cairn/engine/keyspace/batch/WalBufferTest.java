package io.cairn.engine.keyspace.batch;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class WalBufferTest {
    private static final int LARGE = 1 << 20;

    private final WalBuffer buffer = new WalBuffer(false);

    private static byte[] bytes(WalBuffer of) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (ByteBuffer part : of.parts()) {
            all.write(part.array(), part.arrayOffset() + part.position(), part.remaining());
        }
        return all.toByteArray();
    }

    private static byte[] encoded(byte[]... args) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        all.writeBytes(("*" + args.length + "\r\n").getBytes(StandardCharsets.US_ASCII));
        for (byte[] arg : args) {
            all.writeBytes(("$" + arg.length + "\r\n").getBytes(StandardCharsets.US_ASCII));
            all.writeBytes(arg);
            all.writeBytes(new byte[] {'\r', '\n'});
        }
        return all.toByteArray();
    }

    @Test
    void refersToLargeArguments() {
        byte[] large = new byte[LARGE];
        buffer.append(new byte[][] {{'a'}, large, {'b'}});
        List<ByteBuffer> parts = buffer.parts();
        assertEquals(3, parts.size());
        assertSame(large, parts.get(1).array());
        assertArrayEquals(encoded(new byte[] {'a'}, large, new byte[] {'b'}), bytes(buffer));
    }

    @Test
    void holdsAppendedCommandsExceptRolledBackOnes() {
        Random random = new Random(5);
        ByteArrayOutputStream expected = new ByteArrayOutputStream();
        for (int round = 0; round < 60; round++) {
            int before = buffer.size();
            boolean stays = random.nextBoolean();
            for (int command = random.nextInt(3); command >= 0; command--) {
                byte[][] args = new byte[1 + random.nextInt(3)][];
                for (int i = 0; i < args.length; i++) {
                    args[i] = new byte[random.nextInt(4) == 0 ? LARGE - 1 + random.nextInt(3) : random.nextInt(50)];
                    Arrays.fill(args[i], (byte) random.nextInt());
                }
                buffer.append(args);
                if (stays) {
                    expected.writeBytes(encoded(args));
                }
            }
            if (!stays) {
                buffer.truncate(before);
            }
            assertEquals(expected.size(), buffer.size());
        }
        assertArrayEquals(expected.toByteArray(), bytes(buffer));
        buffer.clear();
        assertEquals(0, bytes(buffer).length);
    }

    @Test
    void anEventLoopKeepsTheCapacityOfAFullBatch() {
        WalBuffer ofLoop = new WalBuffer(true);
        while (ofLoop.size() < BatchNeeds.SMALL_BYTES) {
            ofLoop.append(new byte[][] {new byte[1000]});
        }
        byte[] array = ofLoop.parts().get(0).array();
        ofLoop.clear();
        assertSame(array, ofLoop.parts().get(0).array());
    }
}
