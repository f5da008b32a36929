package io.cairn.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests clients that connect through a Unix socket. */
final class UnixSocketIT {
    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"epoll", "nio"})
    void aSocketInTheFileSystemIsServed(String transport) throws IOException {
        Path path = directory.resolve("cairn.sock");
        try (RunningServer server = RunningServer.inMemory(
                        "--io-transport", transport, "--unixsocket", path.toString(), "--unixsocketperm", "700");
                SocketChannel client = SocketChannel.open(UnixDomainSocketAddress.of(path))) {
            assertEquals(0, server.port());
            assertEquals("rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(path)));
            client.write(bytes("SET a 1\r\nINCR a\r\nCLIENT INFO\r\nQUIT\r\n"));
            String replies = readAll(client);
            assertTrue(replies.startsWith("+OK\r\n:2\r\n"), replies);
            assertTrue(replies.contains(" addr=" + path + ":0 "), replies);
        }
    }

    /** The pipeline needs several iterations. With NIO, Netty closes a Unix socket at the end of its input. */
    @Test
    void aHalfClosedClientGetsAllRepliesWithEpoll() throws IOException {
        Path path = directory.resolve("cairn.sock");
        try (RunningServer server = RunningServer.inMemory("--io-transport", "epoll", "--unixsocket", path.toString());
                SocketChannel client = SocketChannel.open(UnixDomainSocketAddress.of(path))) {
            assertEquals(0, server.port());
            client.write(bytes("PING\r\n".repeat(3000)));
            client.shutdownOutput();
            assertEquals(3000, readAll(client).lines().filter("+PONG"::equals).count());
        }
    }

    @Test
    void itsClientsCountAsLocal() throws IOException {
        Path path = directory.resolve("cairn.sock");
        try (RunningServer server = RunningServer.inMemory(
                        "--unixsocket",
                        path.toString(),
                        "--enable-protected-configs",
                        "local",
                        "--enable-debug-command",
                        "local");
                SocketChannel client = SocketChannel.open(UnixDomainSocketAddress.of(path))) {
            assertEquals(0, server.port());
            client.write(bytes("CONFIG SET dbfilename other.rdb\r\nDEBUG SLEEP 0\r\n"));
            client.shutdownOutput();
            assertEquals("+OK\r\n+OK\r\n", readAll(client));
        }
    }

    private static ByteBuffer bytes(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII));
    }

    private static String readAll(SocketChannel channel) throws IOException {
        StringBuilder text = new StringBuilder();
        ByteBuffer buffer = ByteBuffer.allocate(4096);
        while (channel.read(buffer) >= 0) {
            text.append(StandardCharsets.US_ASCII.decode(buffer.flip()));
            buffer.clear();
        }
        return text.toString();
    }
}
