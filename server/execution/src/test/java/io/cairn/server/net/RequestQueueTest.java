package io.cairn.server.net;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.resp.ProtocolException;
import io.cairn.server.command.CommandTable;
import io.cairn.testing.Seeded;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RequestQueueTest {
    private final RequestQueue requestQueue = new RequestQueue(new CommandTable(List.of()));
    private final ReusableArrays arrays = new ReusableArrays();

    private void come(byte[] bytes, int from, int to, boolean isHeld) {
        ByteBuf in = Unpooled.wrappedBuffer(bytes, from, to - from);
        if (isHeld || !requestQueue.canReceive()) {
            requestQueue.keep(in);
        } else {
            requestQueue.receive(in, arrays, true);
        }
        assertEquals(0, in.readableBytes());
    }

    /** What came while the connection was held up, and what came otherwise, is one stream. */
    @Seeded(runs = 30)
    void returnsEveryRequestOnceAndInOrder(long seed) throws Exception {
        Random random = new Random(seed);
        ByteArrayOutputStream stream = new ByteArrayOutputStream();
        Queue<byte[]> sent = new ArrayDeque<>();
        int most = 1 << random.nextInt(19);
        for (int i = 0; i < 200; i++) {
            byte[] arg = new byte[random.nextInt(most)];
            random.nextBytes(arg);
            sent.add(arg);
            stream.writeBytes(("*2\r\n$1\r\n" + (char) ('a' + i % 26) + "\r\n$" + arg.length + "\r\n")
                    .getBytes(StandardCharsets.US_ASCII));
            stream.writeBytes(arg);
            stream.writeBytes(new byte[] {'\r', '\n'});
        }
        byte[] bytes = stream.toByteArray();
        int at = 0;
        int taken = 0;
        while (!sent.isEmpty()) {
            boolean isHeld = random.nextBoolean();
            for (int reads = random.nextInt(20); reads > 0 && at < bytes.length; reads--) {
                int end = Math.min(bytes.length, at + 1 + random.nextInt(64 << 10));
                come(bytes, at, end, isHeld);
                at = end;
            }
            requestQueue.open();
            for (int run = random.nextInt(40); run > 0; run--) {
                if (!requestQueue.isDecoded()) {
                    requestQueue.lookAhead(true);
                }
                ParsedRequest next = requestQueue.peek();
                requestQueue.take();
                if (next == null) {
                    break;
                }
                assertEquals('a' + taken++ % 26, next.args()[0][0]);
                assertArrayEquals(sent.remove(), next.args()[1]);
            }
            requestQueue.close();
        }
        assertTrue(requestQueue.isEmpty());
        assertEquals(0, requestQueue.heapBytes());
    }

    @Test
    void reportsAProtocolErrorAfterEarlierRequests() {
        byte[] bytes = "PING\r\n*1\r\n!\r\n".getBytes(StandardCharsets.US_ASCII);
        come(bytes, 0, bytes.length, false);
        assertEquals(1, requestQueue.aheadCount());
        requestQueue.take();
        assertThrows(ProtocolException.class, requestQueue::take);
    }
}
