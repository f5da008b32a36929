package io.cairn.engine.replay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class WalCommandsTest {
    private static final int VALUE_BYTES = 32 << 20;

    private record Input(ByteBuffer bytes) implements CommandInput {
        @Override
        public long position() {
            return bytes.position();
        }

        @Override
        public long available() {
            return bytes.remaining();
        }

        @Override
        public int read(ByteBuffer into) {
            int length = Math.min(into.remaining(), bytes.remaining());
            into.put(bytes.slice(bytes.position(), length));
            bytes.position(bytes.position() + length);
            return length;
        }

        @Override
        public void close() {
            // there is nothing to close
        }
    }

    /** Reads one command with a large value; returns what that is and checks what it took of the heap. */
    private static byte[] value(long mostBytes) throws IOException {
        byte[] start = ("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$" + VALUE_BYTES + "\r\n").getBytes(StandardCharsets.US_ASCII);
        ByteBuffer log = ByteBuffer.allocate(start.length + VALUE_BYTES + 2).put(start);
        log.put(log.capacity() - 2, (byte) '\r')
                .put(log.capacity() - 1, (byte) '\n')
                .clear();
        var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
        try (WalCommands commands = new WalCommands(new Input(log))) {
            long before = threads.getCurrentThreadAllocatedBytes();
            byte[][] args = commands.next();
            long allocated = threads.getCurrentThreadAllocatedBytes() - before;
            assertTrue(allocated < mostBytes, "allocated " + allocated);
            assertNotNull(args);
            assertNull(commands.next());
            return args[2];
        }
    }

    /** It comes in many reads, and each that copied what precedes would cost as much as the whole value. */
    @Test
    void readsALargeArgumentIntoOneArray() throws IOException {
        assertEquals(VALUE_BYTES, value(2L * VALUE_BYTES).length);
    }
}
