package io.cairn.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.CapturedLog;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.tls.OpenSslFiles;
import io.cairn.testing.tls.TestAuthority;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a TLS port alongside a plaintext port: clients that use the wrong protocol or send nothing, and certificate
 * changes.
 */
class PortsIT {
    @TempDir
    private Path directory;

    private TestAuthority authority;
    private int securePort;

    @BeforeEach
    void writeFiles() throws Exception {
        authority = new TestAuthority("Authority");
        authority.write(directory, "server", authority.issue("server"));
        authority.write(directory, "client", authority.issue("client"));
        securePort = FreePort.find();
    }

    private RunningServer start(String... more) throws IOException {
        List<String> directives = new ArrayList<>(TestAuthority.directives(directory, "server"));
        directives.addAll(List.of("--tls-port", Integer.toString(securePort), "--engine", "memory", "--wal", "no"));
        directives.addAll(List.of("--port", Integer.toString(FreePort.find())));
        directives.addAll(List.of(more));
        return RunningServer.start(directives.toArray(String[]::new));
    }

    @Test
    void servesBothPorts() throws Exception {
        try (RunningServer server = start();
                RespClient plain = new RespClient(server.port());
                SecureClient secure = new SecureClient(securePort, directory, "client")) {
            plain.succeed("SET", "trail", "ridge");
            assertEquals("ridge", secure.call("GET trail"));
            String info = plain.text("INFO", "server");
            assertTrue(info.contains("listener1:name=tls,bind=127.0.0.1,port=" + securePort), info);
        }
    }

    @Test
    void servesAsManyClientsAsWithoutTls() throws Exception {
        // A single event loop admits the connections in the order in which they arrive.
        try (RunningServer server = start("--maxclients", "2", "--io-threads", "1");
                RespClient plain = new RespClient(server.port())) {
            Await.awaitText("connected_clients:1\r\n", () -> plain.text("INFO", "clients"));
            try (SecureClient second = new SecureClient(securePort, directory, "client");
                    SecureClient third = new SecureClient(securePort, directory, "client")) {
                assertEquals("+PONG", second.call("PING"));
                assertEquals("-ERR max number of clients reached", third.call("PING"));
            }
        }
    }

    @Test
    void logsATlsMismatchOnce() throws Exception {
        try (CapturedLog log = new CapturedLog("io.cairn.server.tls");
                RunningServer server = start()) {
            for (int i = 0; i < 3; i++) {
                assertEquals("-ERR This port requires TLS\r\n", answer(securePort, "PING\r\n"));
                int plainPort = server.port();
                assertThrows(SSLException.class, () -> new SecureClient(plainPort, directory, "client").call("PING"));
            }
            assertEquals(1, log.with("plaintext connection to a TLS port").size());
            assertEquals(1, log.with("TLS connection to a plaintext port").size());
        }
    }

    private static String answer(int port, String request) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(Await.PATIENCE_MILLIS);
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        }
    }

    /** Clients that are silent, or begin a handshake and never end it, are ended, and keep no other client out. */
    @Test
    void closesStalledHandshakes() throws Exception {
        byte[] begun = {22, 3, 1, 2, 0, 1};
        List<Socket> idle = new ArrayList<>();
        try (RunningServer server = start("--io-threads", "1")) {
            for (int i = 0; i < 200; i++) {
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), securePort);
                socket.setSoTimeout(Await.PATIENCE_MILLIS);
                idle.add(socket);
                if (i % 10 != 0) {
                    socket.getOutputStream().write(begun);
                }
            }
            try (SecureClient client = new SecureClient(securePort, directory, "client")) {
                assertEquals("+PONG", client.call("PING"));
            }
            for (Socket socket : idle) {
                assertEquals(-1, socket.getInputStream().read());
            }
            try (RespClient plain = new RespClient(server.port())) {
                Await.awaitText("connected_clients:1\r\n", () -> plain.text("INFO", "clients"));
            }
        } finally {
            for (Socket socket : idle) {
                socket.close();
            }
        }
    }

    @Test
    void loadsNewCertificatesAtRunTime() throws Exception {
        TestAuthority next = new TestAuthority("Next Authority");
        Path later = Files.createDirectory(directory.resolve("later"));
        next.write(later, "client", next.issue("client"));
        try (RunningServer server = start("--tls-auth-clients", "no");
                RespClient plain = new RespClient(server.port());
                SecureClient before = new SecureClient(securePort, directory, "client")) {
            assertEquals("+PONG", before.call("PING"));
            assertThrows(IOException.class, () -> new SecureClient(securePort, later, "client").call("PING"));
            next.write(directory, "server", next.issue("server"));
            plain.succeed("CONFIG", "SET", "tls-cert-file", directory.resolve("server.crt"));
            try (SecureClient after = new SecureClient(securePort, later, "client")) {
                assertEquals("+PONG", after.call("PING"));
            }
            assertEquals("+PONG", before.call("PING"));
        }
    }

    @Test
    void reloadsChangedFiles() throws Exception {
        TestAuthority next = new TestAuthority("Next Authority");
        Path later = Files.createDirectory(directory.resolve("later"));
        next.write(later, "client", next.issue("client"));
        try (RunningServer server = start("--tls-auth-clients", "no", "--tls-auto-reload-interval", "1")) {
            next.write(directory, "server", next.issue("server"));
            Await.await("the new certificate is shown", () -> {
                try (SecureClient client = new SecureClient(securePort, later, "client")) {
                    return client.call("PING").equals("+PONG");
                } catch (IOException e) {
                    return false;
                } catch (GeneralSecurityException e) {
                    throw new IOException(e);
                }
            });
            assertTrue(server.port() > 0);
        }
    }

    /** The files are valid, but an RSA key cannot serve the only enabled cipher suite. */
    @Test
    void keepsItsCertificateIfTheTestHandshakeFails() throws Exception {
        String[] ecdsaOnly = {"--tls-protocols", "TLSv1.2", "--tls-ciphers", "ECDSA", "--tls-auto-reload-interval", "1"
        };
        try (CapturedLog log = new CapturedLog("io.cairn.server.tls");
                RunningServer server = start(ecdsaOnly);
                RespClient plain = new RespClient(server.port())) {
            Object reply = plain.call("CONFIG", "SET", "tls-ciphers", "aRSA");
            assertTrue(
                    String.valueOf(reply).contains("a test handshake with certificate CN=server failed"), "" + reply);

            OpenSslFiles files = new OpenSslFiles(directory);
            files.key("server", "RSA");
            files.certificate("server", null, OpenSslFiles.LEAF);
            log.await("the previous ones stay in use: a test handshake with certificate CN=server failed");
            try (SecureClient client = new SecureClient(securePort, directory, "client")) {
                assertEquals("+PONG", client.call("PING"));
            }
        }
        String message = String.valueOf(
                assertThrows(RuntimeException.class, () -> start(ecdsaOnly)).getMessage());
        assertTrue(message.startsWith("a test handshake with certificate CN=server failed"), message);
    }

    @Test
    void refusesWrongFilesAndChangesNothing() throws Exception {
        authority.write(directory, "other", authority.issue("other"));
        try (RunningServer server = start();
                RespClient plain = new RespClient(server.port())) {
            String key = directory.resolve("other.key").toString();
            assertEquals(
                    "ERR CONFIG SET failed (possibly related to argument 'tls-key-file') - tls-key-file " + key
                            + ": the private key does not match the certificate in tls-cert-file (CN=server)",
                    ((RespClient.Failure) plain.call("CONFIG", "SET", "tls-key-file", key)).message());
            assertEquals(
                    directory.resolve("server.key").toString(),
                    text(plain.list("CONFIG", "GET", "tls-key-file").get(1)));
            plain.succeed("CONFIG", "SET", "tls-key-file", key, "tls-cert-file", directory.resolve("other.crt"));
            try (SecureClient client = new SecureClient(securePort, directory, "client")) {
                assertEquals("+PONG", client.call("PING"));
            }
        }
    }

    private static String text(Object bytes) {
        return new String((byte[]) bytes, StandardCharsets.UTF_8);
    }

    @Test
    void doesNotStartWithWrongFiles() throws Exception {
        Files.writeString(directory.resolve("server.crt"), "-----BEGIN CERTIFICATE-----\nMIIB\n");
        String message =
                String.valueOf(assertThrows(RuntimeException.class, this::start).getMessage());
        assertTrue(
                message.startsWith("tls-cert-file " + directory.resolve("server.crt") + ": PEM block 1 is truncated"),
                message);
    }

    @Test
    void opensAndClosesThePortWhileItRuns() throws Exception {
        try (RunningServer server = start("--tls-port", "0");
                RespClient plain = new RespClient(server.port())) {
            plain.succeed("CONFIG", "SET", "tls-port", securePort);
            try (SecureClient client = new SecureClient(securePort, directory, "client")) {
                assertEquals("+PONG", client.call("PING"));
                plain.succeed("CONFIG", "SET", "tls-port", 0);
                assertThrows(IOException.class, () -> new SecureClient(securePort, directory, "client"));
                assertEquals("+PONG", client.call("PING"));
            }
        }
    }

    @Test
    void authenticatesClientsByTheirCertificates() throws Exception {
        authority.write(directory, "bob", authority.issue("bob"));
        authority.write(directory, "eve", authority.issue("bob\0eve"));
        authority.write(
                directory,
                "uri",
                authority.issue("x", Duration.ofDays(-1), Duration.ofDays(1), "localhost", "urn:bob"));
        try (RunningServer server = start("--tls-auth-clients-user", "CN");
                RespClient plain = new RespClient(server.port())) {
            plain.succeed("ACL", "SETUSER", "bob", "on", "nopass", "+@all", "~*");
            plain.succeed("ACL", "SETUSER", "urn:bob", "on", "nopass", "+@all", "~*");
            assertEquals("bob", whoami("bob"));
            assertEquals("default", whoami("eve"));
            assertEquals("default", whoami("client"));
            String refused = plain.list("ACL", "LOG").toString();
            assertEquals(2, plain.list("ACL", "LOG").size(), refused);
            Await.awaitInfo(plain, "acl_access_denied_tls_cert:2");
            plain.succeed("ACL", "SETUSER", "bob", "off");
            assertEquals("default", whoami("bob"));
            plain.succeed("CONFIG", "SET", "tls-auth-clients-user", "URI");
            assertEquals("urn:bob", whoami("uri"));
        }
    }

    /** As others are who have logged in: requests before that are small. */
    @Test
    void clientAuthenticatedByCertificateMaySendLargeRequests() throws Exception {
        try (RunningServer server = start(
                        "--requirepass", "x", "--tls-auth-clients-user", "CN", "--user", "client", "on", "~*", "+del");
                SecureClient client = new SecureClient(securePort, directory, "client")) {
            assertTrue(server.port() > 0);
            String request = RawClient.request("DEL 1 2 3 4 5 6 7 8 9 10".split(" "));
            assertEquals(":0", client.call(request.strip()));
        }
    }

    private String whoami(String certificate) throws Exception {
        try (SecureClient client = new SecureClient(securePort, directory, certificate)) {
            return client.call("ACL WHOAMI");
        }
    }
}
