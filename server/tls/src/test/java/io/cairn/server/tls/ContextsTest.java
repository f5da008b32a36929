package io.cairn.server.tls;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.server.config.ConfigException;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.testing.tls.OpenSslFiles;
import io.cairn.testing.tls.TestAuthority;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.handler.ssl.OpenSsl;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Handshakes in memory between two configurations, with both providers: which certificates are rejected, and the reason that is logged. */
class ContextsTest {
    private static final String JDK = "jdk";
    private static final String AUTO = "auto";

    @TempDir
    private Path directory;

    private TestAuthority authority;

    @BeforeEach
    void writeFiles() throws Exception {
        authority = new TestAuthority("Good Authority");
        authority.write(directory, "server", authority.issue("server"));
        authority.write(directory, "client", authority.issue("client"));
    }

    private Contexts contexts(String name, String provider, String... more) {
        List<String> args = new ArrayList<>(List.of("--tls-port", "1", "--tls-provider", provider));
        args.addAll(Arrays.asList(more));
        return Contexts.of(configuration(name, args.toArray(String[]::new)));
    }

    private Configuration configuration(String name, String... more) {
        List<String> args = new ArrayList<>(TestAuthority.directives(directory, name));
        args.addAll(Arrays.asList(more));
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, args.toArray(String[]::new));
        return configuration;
    }

    /** The failure of each side; null if there is none. */
    private record Outcome(
            @Nullable String ofServer, @Nullable String ofClient, SSLEngine server) {}

    private static Outcome shakeHands(Contexts accepting, Contexts connecting) throws Exception {
        return shakeHands(accepting, connecting, "127.0.0.1");
    }

    private static Outcome shakeHands(Contexts accepting, Contexts connecting, String host) throws Exception {
        return shakeHands(
                serverEngine(accepting, false),
                connecting.newClientEngine(UnpooledByteBufAllocator.DEFAULT, host, 6379));
    }

    private static SSLEngine serverEngine(Contexts contexts, boolean isNode) {
        return contexts.newServerEngine(UnpooledByteBufAllocator.DEFAULT, isNode, List.of());
    }

    private static Outcome shakeHands(SSLEngine server, SSLEngine client) throws SSLException {
        ByteBuffer toServer = ByteBuffer.allocate(1 << 16);
        ByteBuffer toClient = ByteBuffer.allocate(1 << 16);
        String[] failures = new String[2];
        client.beginHandshake();
        server.beginHandshake();
        for (int steps = 0; steps < 100; steps++) {
            failures[0] = failures[0] != null ? failures[0] : step(server, toServer, toClient);
            failures[1] = failures[1] != null ? failures[1] : step(client, toClient, toServer);
        }
        return new Outcome(failures[0], failures[1], server);
    }

    private static @Nullable String step(SSLEngine engine, ByteBuffer in, ByteBuffer out) {
        try {
            if (engine.getHandshakeStatus() == HandshakeStatus.NEED_TASK) {
                for (Runnable task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
                    task.run();
                }
            }
            engine.wrap(ByteBuffer.allocate(0), out); // where it has nothing to say this does nothing
            in.flip();
            try {
                engine.unwrap(in, ByteBuffer.allocate(1 << 16));
            } finally {
                in.compact();
            }
            return null;
        } catch (SSLException e) {
            try {
                engine.wrap(ByteBuffer.allocate(0), out); // which tells the other side
            } catch (SSLException again) {
                e.addSuppressed(again);
            }
            return HandshakeFailures.describe(e);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {AUTO, JDK})
    void acceptsCertificatesOfTheSameCa(String provider) throws Exception {
        Outcome outcome = shakeHands(contexts("server", provider), contexts("client", provider));
        assertEquals(null, outcome.ofServer());
        assertEquals(null, outcome.ofClient());
        assertEquals(List.of("client"), CertificateNames.of(outcome.server().getSession(), false));
    }

    @ParameterizedTest
    @ValueSource(strings = {AUTO, JDK})
    void reportsWhichCertificateIsRefusedAndWhy(String provider) throws Exception {
        Contexts server = contexts("server", provider);
        authority.write(
                directory, "old", authority.issue("old", Duration.ofDays(-5), Duration.ofDays(-3), "localhost", null));
        assertRefused(shakeHands(server, contexts("old", AUTO)), "CN=old issued by CN=Good Authority: it expired at 2");
        authority.write(
                directory, "new", authority.issue("new", Duration.ofDays(3), Duration.ofDays(5), "localhost", null));
        assertRefused(
                shakeHands(server, contexts("new", AUTO)),
                "CN=new issued by CN=Good Authority: it is not valid before 2");
        TestAuthority other = new TestAuthority("Other Authority");
        TestAuthority.Issued foreign = other.issue("foreign");
        Files.writeString(directory.resolve("foreign.crt"), foreign.pem());
        Files.writeString(directory.resolve("foreign.key"), foreign.keyPem());
        assertRefused(
                shakeHands(server, contexts("foreign", AUTO)),
                "CN=foreign issued by CN=Other Authority: the issuer is not in tls-ca-cert-file");
        TestAuthority namesake = new TestAuthority("Good Authority");
        TestAuthority.Issued forged = namesake.issue("forged");
        Files.writeString(directory.resolve("forged.crt"), forged.pem());
        Files.writeString(directory.resolve("forged.key"), forged.keyPem());
        assertRefused(
                shakeHands(server, contexts("forged", AUTO)),
                "CN=forged issued by CN=Good Authority: it is not signed by the trusted CA of that name");
    }

    /** A session without a client certificate cannot be resumed on the cluster bus. */
    @ParameterizedTest
    @ValueSource(strings = {AUTO, JDK})
    void doesNotResumeAClientSessionForANode(String provider) throws Exception {
        Contexts server = contexts("server", provider, "--tls-auth-clients", "no");
        SSLContext client = SSLContext.getInstance("TLS");
        TrustManager trust = new PeerVerifier(TrustStore.read(configuration("server")), SecurityLevel.DEFAULT);
        client.init(null, new TrustManager[] {trust}, null);
        SSLEngine first = comesBack(client);
        assertEquals(null, shakeHands(serverEngine(server, false), first).ofServer());
        SSLEngine again = comesBack(client);
        assertEquals(null, shakeHands(serverEngine(server, false), again).ofServer());
        assertArrayEquals(first.getSession().getId(), again.getSession().getId(), "the session is resumed");
        assertRefused(shakeHands(serverEngine(server, true), comesBack(client)), "the peer sent no certificate");
    }

    /** A client without a certificate that keeps its sessions. */
    private static SSLEngine comesBack(SSLContext context) {
        SSLEngine engine = context.createSSLEngine("localhost", 1);
        engine.setUseClientMode(true);
        engine.setEnabledProtocols(new String[] {"TLSv1.2"});
        return engine;
    }

    private static void assertRefused(Outcome outcome, String reason) {
        assertTrue(String.valueOf(outcome.ofServer()).contains(reason), outcome.toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {AUTO, JDK})
    void reportsWhyThePeerRefused(String provider) throws Exception {
        TestAuthority other = new TestAuthority("Other Authority");
        Path elsewhere = Files.createDirectory(directory.resolve("elsewhere"));
        other.write(elsewhere, "client", other.issue("client"));
        Contexts client = contexts(
                "client",
                provider,
                "--tls-ca-cert-file",
                elsewhere.resolve("ca.crt").toString());
        Outcome outcome = shakeHands(contexts("server", provider), client);
        assertTrue(
                String.valueOf(outcome.ofClient()).contains("CN=server issued by CN=Good Authority"),
                outcome.toString());
        assertTrue(String.valueOf(outcome.ofServer()).startsWith("the peer sent an alert: "), outcome.toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {AUTO, JDK})
    void refusesARevokedCertificate(String provider) throws Exception {
        TestAuthority.Issued stolen = authority.issue("stolen");
        authority.write(directory, "stolen", stolen);
        Path list = directory.resolve("revoked.pem");
        Files.writeString(list, authority.revoked(Duration.ofDays(1), stolen.serial()));
        Contexts server = contexts("server", provider, "--tls-crl-file", list.toString());
        assertRefused(
                shakeHands(server, contexts("stolen", AUTO)), "CN=stolen issued by CN=Good Authority: it is revoked");
        assertEquals(null, shakeHands(server, contexts("client", provider)).ofServer());
        Files.writeString(list, authority.revoked(Duration.ofDays(-1)));
        assertRefused(
                shakeHands(
                        contexts("server", provider, "--tls-crl-file", list.toString()), contexts("client", provider)),
                "tls-crl-file has no valid CRL of its issuer");
    }

    @Test
    void refusesARevokedIntermediateThatIsInTheCaFile() throws Exception {
        TestAuthority intermediate = new TestAuthority("Intermediate", authority);
        intermediate.write(directory, "member", intermediate.issue("member"));
        Files.writeString(directory.resolve("ca.crt"), authority.pem() + intermediate.pem());
        Path list = directory.resolve("revoked.pem");
        String ofIntermediate = intermediate.revoked(Duration.ofDays(1));
        Files.writeString(list, ofIntermediate);
        Contexts server = contexts("server", AUTO, "--tls-crl-file", list.toString());
        assertEquals(null, shakeHands(server, contexts("member", AUTO)).ofServer());

        Files.writeString(list, ofIntermediate + authority.revoked(Duration.ofDays(1), authority.lastSerial()));
        server = contexts("server", AUTO, "--tls-crl-file", list.toString());
        assertRefused(
                shakeHands(server, contexts("member", AUTO)),
                "CN=Intermediate issued by CN=Good Authority: it is revoked");
    }

    /** PKIX does not check the validity period of a trust anchor. */
    @ParameterizedTest
    @ValueSource(strings = {AUTO, JDK})
    @Tag("full")
    void refusesAnExpiredCertificateEvenIfItIsTrustedDirectly(String provider) throws Exception {
        TestAuthority.Issued old = authority.issue("old", Duration.ofDays(-5), Duration.ofDays(-3), "localhost", null);
        authority.write(directory, "old", old);
        Path trusted = directory.resolve("trusted.crt");
        Files.writeString(trusted, authority.pem() + old.pem());
        assertRefused(
                shakeHands(
                        contexts("server", provider, "--tls-ca-cert-file", trusted.toString()), contexts("old", AUTO)),
                "CN=old issued by CN=Good Authority: it expired at 2");
    }

    @ParameterizedTest
    @ValueSource(strings = {AUTO, JDK})
    void refusesACertificateSignedByAnExpiredCa(String provider) throws Exception {
        TestAuthority past = new TestAuthority("Past Authority", Duration.ofDays(-1));
        authority.write(directory, "late", past.issue("late"));
        Path trusted = directory.resolve("both.crt");
        Files.writeString(trusted, past.pem() + authority.pem());
        assertRefused(
                shakeHands(
                        contexts("server", provider, "--tls-ca-cert-file", trusted.toString()), contexts("late", AUTO)),
                "CN=Past Authority issued by CN=Past Authority: it expired at 2");
    }

    @ParameterizedTest
    @ValueSource(strings = {AUTO, JDK})
    void comparesHostNamesByDefaultAndAddressesIfAsked(String provider) throws Exception {
        authority.write(
                directory,
                "away",
                authority.issue("away", Duration.ofDays(-1), Duration.ofDays(1), "away.example", null));
        Contexts server = contexts("away", provider);
        Contexts usual = contexts("client", provider);
        for (String host : List.of("127.0.0.1", "::1", "away.example", "AWAY.example", "away.example.")) {
            assertEquals(null, shakeHands(server, usual, host).ofClient(), host);
        }
        for (String host : List.of("localhost", "near.example", "near_1")) {
            Outcome outcome = shakeHands(server, usual, host);
            assertTrue(String.valueOf(outcome.ofClient()).contains(host), host + " " + outcome);
        }
        Contexts lenient = contexts("client", provider, "--tls-check-hostname", "no");
        assertEquals(null, shakeHands(server, lenient, "near.example").ofClient());
        authority.write(
                directory, "compose", authority.issue("db", Duration.ofDays(-1), Duration.ofDays(1), "db_1", null));
        assertEquals(
                null, shakeHands(contexts("compose", provider), usual, "db_1").ofClient());
        Contexts strict = contexts("client", provider, "--tls-check-hostname", "yes");
        for (String host : List.of("127.0.0.1", "near.example")) {
            Outcome outcome = shakeHands(server, strict, host);
            assertTrue(String.valueOf(outcome.ofClient()).contains(host), host + " " + outcome);
        }
        assertEquals(null, shakeHands(server, strict, "away.example").ofClient());
        assertEquals(
                null,
                shakeHands(contexts("server", provider), strict, "127.0.0.1").ofClient());
    }

    @ParameterizedTest
    @ValueSource(strings = {AUTO, JDK})
    void requiresAnExpectedNameOfServersAndNodesButNotOfClients(String provider) throws Exception {
        authority.write(
                directory,
                "node",
                authority.issue("node", Duration.ofDays(-1), Duration.ofDays(1), "*.nodes.example", null));
        Contexts node = contexts(
                "node",
                provider,
                "--tls-check-hostname",
                "yes",
                "--tls-expected-peer-name",
                "client one.nodes.example");
        // Its common name is expected, but counts only without a DNS name.
        Contexts other = contexts("client", provider);
        String reason = "its names [localhost] match no name in tls-expected-peer-name";

        Outcome betweenNodes = shakeHands(serverEngine(node, true), clientEngine(node));
        assertEquals(null, betweenNodes.ofServer());
        assertEquals(null, betweenNodes.ofClient());
        assertRefused(shakeHands(serverEngine(node, true), clientEngine(other)), reason);
        assertTrue(String.valueOf(shakeHands(other, node).ofClient()).contains(reason));
        assertEquals(null, shakeHands(node, other).ofServer());
    }

    private static SSLEngine clientEngine(Contexts contexts) {
        return contexts.newClientEngine(UnpooledByteBufAllocator.DEFAULT, "127.0.0.1", 6379);
    }

    @Test
    void aWildcardMatchesOneWholeLabel() {
        assertTrue(ExpectedNames.matches("*.Nodes.example", "one.nodes.example"));
        assertFalse(ExpectedNames.matches("*.nodes.example", "nodes.example"));
        assertFalse(ExpectedNames.matches("*.nodes.example", "two.one.nodes.example"));
        assertFalse(ExpectedNames.matches("o*.nodes.example", "one.nodes.example"));
        assertFalse(ExpectedNames.matches("*.example", "nodes.example"));
        assertRefusal("tls-expected-peer-name needs at least one name", "--tls-expected-peer-name", " ");
    }

    @ParameterizedTest
    @ValueSource(strings = {AUTO, JDK})
    void usesTheConfiguredVersionsAndCiphers(String provider) throws Exception {
        Contexts server = contexts(
                "server", provider, "--tls-protocols", "TLSv1.2", "--tls-ciphers", "ECDHE-ECDSA-AES256-GCM-SHA384");
        Outcome outcome = shakeHands(server, contexts("client", provider));
        assertEquals("TLSv1.2", outcome.server().getSession().getProtocol());
        assertEquals(
                "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
                outcome.server().getSession().getCipherSuite());
        assertTrue(shakeHands(server, contexts("client", provider, "--tls-protocols", "TLSv1.3"))
                        .ofServer()
                != null);
    }

    @Test
    void prefersBoringSslWhereItCanServeTheConfiguration() throws Exception {
        assumeTrue(OpenSsl.isAvailable(), "BoringSSL is bundled only for Linux");
        assertEquals(TlsProvider.BORINGSSL, contexts("server", AUTO).provider());
        assertEquals(TlsProvider.JDK, contexts("server", JDK).provider());
        assertEquals(
                TlsProvider.JDK,
                contexts("server", AUTO, "--tls-ciphersuites", "TLS_AES_256_GCM_SHA384")
                        .provider());
        assertEquals(
                TlsProvider.JDK,
                contexts("server", AUTO, "--tls-ciphers", "SHA384").provider());
    }

    @Test
    void supportsEd448() throws Exception {
        OpenSslFiles files = new OpenSslFiles(directory);
        files.key("ca", "ED448");
        files.certificate("ca", null, OpenSslFiles.CA);
        Contexts both = contexts("ca", AUTO, "--tls-replication", "yes");
        assertEquals(
                List.of("ca"),
                CertificateNames.of(shakeHands(both, both).server().getSession(), false));
    }

    @Test
    void usesOnlyTheEnabledSuitesOfTls13() throws Exception {
        Contexts server = contexts("server", AUTO, "--tls-ciphersuites", "TLS_CHACHA20_POLY1305_SHA256");
        assertEquals(
                "TLS_CHACHA20_POLY1305_SHA256",
                shakeHands(server, contexts("client", AUTO))
                        .server()
                        .getSession()
                        .getCipherSuite());
    }

    /** The engines only write into buffers, so none of these names is resolved. */
    @Test
    void sendsEveryHostNameButNoAddress() throws Exception {
        Contexts client = contexts("client", AUTO, "--tls-replication", "yes", "--tls-check-hostname", "no");
        Contexts server = contexts("server", AUTO);
        for (String host : List.of("redis-master", "shop_redis_1", "redis.shop.test")) {
            assertTrue(clientHello(client, host).contains((char) host.length() + host), host);
            assertTrue(clientHello(client, host + ".").contains((char) host.length() + host), host);
            assertEquals(null, shakeHands(server, client, host).ofClient());
        }
        assertFalse(clientHello(client, "127.0.0.1").contains("127.0.0.1"));
    }

    private static String clientHello(Contexts client, String host) throws SSLException {
        ByteBuffer hello = ByteBuffer.allocate(1 << 16);
        client.newClientEngine(UnpooledByteBufAllocator.DEFAULT, host, 6379).wrap(ByteBuffer.allocate(0), hello);
        return StandardCharsets.ISO_8859_1.decode(hello.flip()).toString();
    }

    @Test
    void refusesWrongValuesWithTheirDirective() {
        assertRefusal(
                "tls-protocols accepts TLSv1, TLSv1.1, TLSv1.2, TLSv1.3, not 'SSLv3'", "--tls-protocols", "SSLv3");
        assertRefusal("tls-ciphers selects no supported cipher suite: nonsense", "--tls-ciphers", "nonsense");
        assertRefusal("tls-ciphersuites must include one of", "--tls-ciphersuites", "nonsense");
        assertRefusal("tls-cert-file is required for tls-port", "--tls-cert-file", "");
        assertRefusal("tls-ca-cert-file or tls-ca-cert-dir is required", "--tls-ca-cert-file", "");
        assertRefusal(
                "tls-ca-cert-dir " + directory.resolve("none") + ": not a readable directory",
                "--tls-ca-cert-dir",
                directory.resolve("none").toString());
        assertRefusal(
                "tls-dh-params-file " + directory.resolve("ca.crt") + ": expected DH parameters, found CERTIFICATE",
                "--tls-dh-params-file",
                directory.resolve("ca.crt").toString());
    }

    private void assertRefusal(String reason, String... directives) {
        String message = String.valueOf(assertThrows(ConfigException.class, () -> contexts("server", AUTO, directives))
                .getMessage());
        assertTrue(message.contains(reason), message);
    }
}
