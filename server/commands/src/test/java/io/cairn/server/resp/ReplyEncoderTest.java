package io.cairn.server.resp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.heap.HeapLimit;
import io.cairn.server.command.Reply;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;

class ReplyEncoderTest {
    private static String encoded(Reply reply, int protocol) {
        ReplyBuffer out = new ReplyBuffer(new byte[16]);
        ReplyEncoder.write(out, reply, protocol);
        long position = out.position();
        String text = drain(out);
        assertEquals(text.length(), position);
        return text;
    }

    private static String drain(ReplyBuffer out) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (ReplyBuffer.Chunk chunk : out.chunks()) {
            all.write(chunk.bytes(), chunk.from(), chunk.length());
        }
        return all.toString(StandardCharsets.ISO_8859_1);
    }

    private static void assertEncoded(String resp2, String resp3, Reply reply) {
        assertEquals(resp2, encoded(reply, 2));
        assertEquals(resp3, encoded(reply, 3));
    }

    @Test
    void doesNotCopyTheStringsOfAHugeReply() {
        String text = "x".repeat(4000);
        long copiedBytes = HeapLimit.COPIED_OUTPUT.bytes();
        int count = (int) (2 * copiedBytes / text.length());
        ReplyBuffer pooled = new ReplyBuffer(new byte[16]);
        ReplyEncoder.write(pooled, Reply.array(Collections.nCopies(count, Reply.bulk(text))), 2);
        ReplyBuffer out = new ReplyBuffer(new byte[16]);
        out.append(pooled);
        CRC32 expected = new CRC32();
        expected.update(("*" + count + "\r\n").getBytes(StandardCharsets.US_ASCII));
        Collections.nCopies(count, ("$4000\r\n" + text + "\r\n").getBytes(StandardCharsets.US_ASCII))
                .forEach(expected::update);
        CRC32 actual = new CRC32();
        Set<byte[]> arrays = Collections.newSetFromMap(new IdentityHashMap<>());
        for (ReplyBuffer.Chunk chunk : out.chunks()) {
            actual.update(chunk.bytes(), chunk.from(), chunk.length());
            arrays.add(chunk.bytes());
        }
        assertEquals(expected.getValue(), actual.getValue());
        assertTrue(arrays.stream().mapToLong(array -> array.length).sum() < copiedBytes * 5 / 4);
    }

    @Test
    void encodesEveryKindOfReplyForBothProtocols() {
        List<Reply> two = List.of(Reply.bulk("a"), Reply.integer(-12));
        assertEncoded("+OK\r\n", "+OK\r\n", Reply.OK);
        assertEncoded("-ERR a  b\r\n", "-ERR a  b\r\n", Reply.error("ERR a\r\nb"));
        assertEncoded("-ERR  x\r\n", "-ERR  x\r\n", Reply.error("ERR \nx\r\n\n"));
        assertEncoded(":-9223372036854775808\r\n", ":-9223372036854775808\r\n", Reply.integer(Long.MIN_VALUE));
        assertEncoded(":9223372036854775807\r\n", ":9223372036854775807\r\n", Reply.integer(Long.MAX_VALUE));
        assertEncoded(":10\r\n", ":10\r\n", Reply.integer(10));
        assertEncoded("$0\r\n\r\n", "$0\r\n\r\n", Reply.bulk(""));
        assertEncoded("$2\r\nbc\r\n", "$2\r\nbc\r\n", new Reply.Bulk("abcd".getBytes(StandardCharsets.UTF_8), 1, 3));
        assertEncoded("$-1\r\n", "_\r\n", Reply.NULL);
        assertEncoded("*-1\r\n", "_\r\n", Reply.NULL_ARRAY);
        assertEncoded("*2\r\n$1\r\na\r\n:-12\r\n", "*2\r\n$1\r\na\r\n:-12\r\n", Reply.array(two));
        assertEncoded("*2\r\n$1\r\na\r\n:-12\r\n", "%1\r\n$1\r\na\r\n:-12\r\n", new Reply.Pairs(two));
        assertEncoded("*2\r\n$1\r\na\r\n:-12\r\n", "~2\r\n$1\r\na\r\n:-12\r\n", new Reply.Members(two));
        assertEncoded("*2\r\n$1\r\na\r\n:-12\r\n", ">2\r\n$1\r\na\r\n:-12\r\n", new Reply.Push(two));
        assertEncoded("$3\r\n1.5\r\n", ",1.5\r\n", Reply.real(1.5));
        assertEncoded("$3\r\ninf\r\n", ",inf\r\n", Reply.real(Double.POSITIVE_INFINITY));
        assertEncoded(":1\r\n", "#t\r\n", new Reply.Bool(true));
        assertEncoded(
                "$2\r\nhi\r\n", "=6\r\ntxt:hi\r\n", new Reply.Verbatim("txt", "hi".getBytes(StandardCharsets.UTF_8)));
        assertEncoded("", "", Reply.SILENT);
    }

    @Test
    void refersToLargeStringsWithoutCopyingThem() {
        byte[] large = new byte[1 << 20];
        ReplyBuffer out = new ReplyBuffer(new byte[64]);
        ReplyEncoder.write(out, Reply.OK, 2);
        ReplyEncoder.write(out, Reply.bulk(large), 2);
        ReplyEncoder.write(out, Reply.OK, 2);
        List<ReplyBuffer.Chunk> chunks = new ArrayList<>(out.chunks());
        assertEquals(3, chunks.size());
        assertSame(large, chunks.get(1).bytes());
    }

    @Test
    void splitsManySmallRepliesIntoChunks() {
        Reply many = Reply.array(Collections.nCopies(50_000, Reply.bulk("0123456789")));
        ReplyBuffer out = new ReplyBuffer(new byte[16]);
        ReplyEncoder.write(out, many, 2);
        List<ReplyBuffer.Chunk> chunks = new ArrayList<>(out.chunks());
        assertTrue(chunks.size() > 5);
        assertTrue(chunks.stream().allMatch(chunk -> chunk.length() <= 64 << 10));
        assertEquals(
                encoded(many, 2).length(),
                chunks.stream().mapToInt(ReplyBuffer.Chunk::length).sum());
    }

    @Test
    void anErrorReplacesTheRepliesToUncommittedWrites() {
        ReplyBuffer out = new ReplyBuffer(new byte[16]);
        out.put("gone".getBytes(StandardCharsets.US_ASCII));
        assertTrue(out.uncommitted(0));
        out.committed();
        out.put("keep1".getBytes(StandardCharsets.US_ASCII));
        long first = out.position();
        out.put(new byte[100_000]);
        out.put("end".getBytes(StandardCharsets.US_ASCII));
        assertTrue(out.uncommitted(first));
        out.put("keep2".getBytes(StandardCharsets.US_ASCII));
        long second = out.position();
        assertFalse(out.uncommitted(second), "nothing was written");
        out.put("drop".getBytes(StandardCharsets.US_ASCII));
        assertFalse(out.uncommitted(second), "it is not the first");
        out.failed("[x]".getBytes(StandardCharsets.US_ASCII));
        assertEquals("gonekeep1[x]keep2[x]", drain(out));
    }

    @Test
    void appendsTheContentsOfAnotherBuffer() {
        ReplyBuffer out = new ReplyBuffer(new byte[16]);
        ReplyBuffer other = new ReplyBuffer(new byte[1]);
        out.put('a');
        other.put('b');
        other.put("c".repeat(100_000).getBytes(StandardCharsets.US_ASCII));
        other.put('d');
        out.append(other);
        assertEquals("ab" + "c".repeat(100_000) + "d", drain(out));
    }
}
