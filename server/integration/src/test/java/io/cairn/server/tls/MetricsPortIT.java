package io.cairn.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.tls.TestAuthority;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests HTTPS on the metrics port, and the metrics of certificate expiry. */
class MetricsPortIT {
    private static final SocketFactory PLAINTEXT = SocketFactory.getDefault();

    @TempDir
    private Path directory;

    private TestAuthority authority;
    private TestAuthority.Issued serverCertificate;
    private int port;

    @BeforeEach
    void writeFiles() throws Exception {
        authority = new TestAuthority("Authority");
        serverCertificate = authority.issue("server");
        authority.write(directory, "server", serverCertificate);
        authority.write(directory, "client", authority.issue("client"));
        port = FreePort.find();
    }

    private RunningServer start(String... more) throws IOException {
        List<String> directives = new ArrayList<>(TestAuthority.directives(directory, "server"));
        directives.addAll(List.of("--metrics-port", Integer.toString(port), "--engine", "memory", "--wal", "no"));
        directives.addAll(List.of(more));
        return RunningServer.start(directives.toArray(String[]::new));
    }

    private String get(SocketFactory sockets, String path) throws IOException {
        String host = sockets == PLAINTEXT ? "localhost" : "name-in-the-certificate.example";
        try (Socket socket = sockets.createSocket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(Await.PATIENCE_MILLIS);
            String request = "GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private boolean isAnswered(SocketFactory sockets) {
        try {
            return !get(sockets, "/live").isEmpty();
        } catch (IOException e) {
            return false; // a TLS alert or a reset, whichever arrives first
        }
    }

    private SocketFactory withoutCertificate() throws GeneralSecurityException, IOException {
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null, null);
        trusted.setCertificateEntry("server", Certificates.parse(serverCertificate.certificate()));
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context.getSocketFactory();
    }

    @Test
    void servesOnlyHttpsAndRequiresAClientCertificate() throws Exception {
        SocketFactory secure = SecureClient.context(directory, "client").getSocketFactory();
        SocketFactory anonymous = withoutCertificate();
        try (RunningServer server = start("--tls-metrics", "yes");
                RespClient client = new RespClient(server.port())) {
            assertTrue(get(secure, "/metrics").contains("\nredis_up 1\n"));
            String plain = get(PLAINTEXT, "/metrics");
            assertTrue(plain.startsWith("HTTP/1.1 400 ") && plain.endsWith("requires TLS: use https://\n"), plain);
            assertFalse(isAnswered(anonymous));

            client.succeed("CONFIG", "SET", "tls-auth-clients", "optional", "metrics-login", "yes");
            assertTrue(get(anonymous, "/live").startsWith("HTTP/1.1 200 "));
            assertTrue(get(anonymous, "/metrics").startsWith("HTTP/1.1 401 "));

            client.succeed("CONFIG", "SET", "tls-metrics", "no");
            assertTrue(get(PLAINTEXT, "/live").startsWith("HTTP/1.1 200 "));
            client.succeed("CONFIG", "SET", "tls-metrics", "yes");
            assertTrue(get(secure, "/live").startsWith("HTTP/1.1 200 "));
        }
    }

    @Test
    void tlsWithoutACertificateIsRefusedAndThePortStaysOpen() throws Exception {
        try (RunningServer server = RunningServer.inMemory("--metrics-port", Integer.toString(port));
                RespClient client = new RespClient(server.port())) {
            String refused = String.valueOf(client.call("CONFIG", "SET", "tls-metrics", "yes"));
            assertTrue(refused.contains("tls-cert-file is required for"), refused);
            String metrics = get(PLAINTEXT, "/metrics");
            assertTrue(metrics.contains("\nredis_up 1\n"), metrics);
            assertFalse(metrics.contains("cairn_certificate_"), metrics);
        }
    }

    private static String sample(String use, TestAuthority.Issued issued) throws GeneralSecurityException {
        return "cairn_certificate_expiry_timestamp_seconds{certificate=\"" + use + "\"} "
                + Certificates.parse(issued.certificate())
                        .getNotAfter()
                        .toInstant()
                        .getEpochSecond() + "\n";
    }

    @Test
    void expiryFollowsReloads() throws Exception {
        TestAuthority.Issued outgoing =
                authority.issue("outgoing", Duration.ofDays(-1), Duration.ofDays(5), "localhost", null);
        authority.write(directory, "outgoing", outgoing);
        // Of a renewed CA only the latest certificate counts, so the first to expire is "Other".
        Files.writeString(
                directory.resolve("ca.crt"),
                authority.pem()
                        + new TestAuthority("Other", Duration.ofDays(-1)).pem()
                        + new TestAuthority("Other", Duration.ofDays(7)).pem());
        try (RunningServer server = start(
                        "--tls-replication", "yes",
                        "--tls-client-cert-file",
                                directory.resolve("outgoing.crt").toString(),
                        "--tls-client-key-file",
                                directory.resolve("outgoing.key").toString());
                RespClient client = new RespClient(server.port())) {
            String metrics = get(PLAINTEXT, "/metrics");
            assertTrue(metrics.contains(sample("server", serverCertificate)), metrics);
            assertTrue(metrics.contains(sample("client", outgoing)), metrics);
            assertFalse(metrics.contains("problem=\"certificate_"), metrics);
            String ca = Await.field(client.text("INFO", "tls"), "tls_cert_ca");
            assertEquals("subject=CN=Other", ca.substring(ca.indexOf("subject=")));

            TestAuthority.Issued next =
                    authority.issue("next", Duration.ofDays(-80), Duration.ofHours(84), "localhost", null);
            authority.write(directory, "server", next);
            client.succeed(
                    "CONFIG",
                    "SET",
                    "tls-cert-file",
                    directory.resolve("server.crt").toString());
            Await.awaitText(sample("server", next), () -> get(PLAINTEXT, "/metrics"));
            Await.awaitText("The server certificate CN=next expires in 3 days.", () -> get(PLAINTEXT, "/"));
        }
    }
}
