package io.cairn.bench.load;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** Checks that replies are counted wherever their bytes are split. */
class RepliesTest {
    private static final String SIX = "+OK\r\n$5\r\na\r\nb\n\r\n$-1\r\n*3\r\n$1\r\nx\r\n$-1\r\n:3\r\n*0\r\n-ERR no\r\n";

    @Test
    void countsRepliesSplitAtAnyByte() {
        byte[] bytes = SIX.getBytes(StandardCharsets.US_ASCII);
        for (int cut = 0; cut <= bytes.length; cut++) {
            Replies replies = new Replies();
            int count = replies.read(ByteBuffer.wrap(bytes, 0, cut));
            assertNull(cut < bytes.length ? replies.error() : null);
            count += replies.read(ByteBuffer.wrap(bytes, cut, bytes.length - cut));
            assertEquals(6, count, "cut at " + cut);
            assertEquals(2, replies.missing());
            assertEquals("ERR no", replies.error());
        }
    }
}
