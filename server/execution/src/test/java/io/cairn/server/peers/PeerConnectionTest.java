package io.cairn.server.peers;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.EOFException;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Encoding of commands and parsing of replies, against a mock server on a Unix socket. */
class PeerConnectionTest {
    private static final String NESTED = "*4\r\n$3\r\na\r\n\r\n:12\r\n*2\r\n+OK\r\n$-1\r\n*-1\r\n";

    private final ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);

    @TempDir
    private Path directory;

    PeerConnectionTest() throws IOException {}

    @BeforeEach
    void listen() throws IOException {
        listener.bind(UnixDomainSocketAddress.of(directory.resolve("s")));
    }

    @AfterEach
    void close() throws IOException {
        listener.close();
    }

    /** Parses the input, after which the server closes the connection. */
    private Object parse(String input) throws IOException {
        try (PeerConnection connection = PeerConnection.connect(directory.resolve("s"))) {
            try (SocketChannel server = listener.accept()) {
                server.write(ByteBuffer.wrap(input.getBytes(ISO_8859_1)));
            }
            return decode(connection.reply(error -> new IOException("refused: " + error)));
        }
    }

    private static Object decode(Object reply) {
        return reply instanceof List<?> elements
                ? elements.stream().map(PeerConnectionTest::decode).toList()
                : new String((byte[]) reply, ISO_8859_1);
    }

    private String failure(String input) {
        return String.valueOf(
                assertThrows(IOException.class, () -> parse(input)).getMessage());
    }

    @Test
    void encodesCommands() throws IOException {
        PeerConnection connection = PeerConnection.connect(directory.resolve("s"));
        try (SocketChannel server = listener.accept()) {
            try (connection) {
                connection.send("GET", "\u00e9");
                connection.send(new byte[0], "0123456789".getBytes(ISO_8859_1));
                connection.flush();
            }
            assertEquals(
                    "*2\r\n$3\r\nGET\r\n$2\r\n\u00c3\u00a9\r\n*2\r\n$0\r\n\r\n$10\r\n0123456789\r\n",
                    new String(Channels.newInputStream(server).readAllBytes(), ISO_8859_1));
        }
    }

    @Test
    void parsesEveryReplyType() throws IOException {
        assertEquals(List.of("a\r\n", "12", List.of("OK", ""), List.of()), parse(NESTED));
        assertEquals("x".repeat(10_000), parse("$10000\r\n" + "x".repeat(10_000) + "\r\n"));
        assertEquals("refused: ERR no", failure("-ERR no\r\n"));
    }

    @Test
    void rejectsMalformedAndOversizedReplies() {
        assertEquals("unexpected reply: HTTP/1.1 400", failure("HTTP/1.1 400\r\n"));
        assertEquals("unexpected reply: $x", failure("$x\r\n"));
        assertTrue(failure("*1\r\n".repeat(1000)).contains("nested"));
        assertThrows(EOFException.class, () -> parse("$2147483647\r\nshort"));
        assertThrows(EOFException.class, () -> parse("*2147483647\r\n:1\r\n"));
    }

    @Test
    void failsOnlyWithIoExceptionsOnCorruptReplies() {
        Random random = new Random(1);
        int rejected = 0;
        for (int run = 0; run < 300; run++) {
            char[] input = NESTED.toCharArray();
            input[random.nextInt(input.length)] = "*$+-:09\r\n\u00ff".charAt(random.nextInt(10));
            try {
                parse(new String(input));
            } catch (IOException e) {
                rejected++;
            }
        }
        assertTrue(rejected > 0);
    }
}
