package io.cairn.server.tls;

import static io.cairn.testing.tls.OpenSslFiles.CA;
import static io.cairn.testing.tls.OpenSslFiles.LEAF;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.RotatedArguments;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.tls.OpenSslFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Gives Cairn and Redis 8.6 the same files from {@code openssl}, and checks that both accept and reject the same clients and settings. */
class CertificateMatrixIT {
    private static final List<String> VERSIONS = List.of("-tls1_2", "-tls1_3");

    private static OpenSslFiles files;
    private static RunningServer cairnServer;
    private static RedisProcess redisServer;
    private static Node cairn;
    private static Node redis;

    private record Node(String name, RespClient admin, int tlsPort) {
        Object configure(String... settings) throws IOException {
            return admin.call(Stream.concat(Stream.of("CONFIG", "SET"), Stream.of(settings))
                    .toArray());
        }
    }

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        files = new OpenSslFiles(directory);
        files.certificate("root", null, CA);
        files.certificate("server", "root", LEAF);
        files.certificate("client", "root", LEAF);
        files.key("rsa", "RSA");
        files.certificate("rsa", "root", LEAF);
        int cairnPort = FreePort.find();
        cairnServer = RunningServer.inMemory(arguments(cairnPort, "--port", Integer.toString(FreePort.find())));
        cairn = new Node("Cairn", new RespClient(cairnServer.port()), cairnPort);
        int redisPort = FreePort.find();
        redisServer = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory, arguments(redisPort));
        redis = new Node("Redis", redisServer.client(), redisPort);
    }

    private static String[] arguments(int tlsPort, String... more) {
        List<String> arguments = new ArrayList<>(List.of(more));
        arguments.addAll(
                List.of("--tls-port", Integer.toString(tlsPort), "--tls-ca-cert-file", files.path("root.crt")));
        arguments.addAll(
                List.of("--tls-cert-file", files.path("server.crt"), "--tls-key-file", files.path("server.key")));
        return arguments.toArray(String[]::new);
    }

    @AfterAll
    static void stop() throws IOException {
        for (Node node : new Node[] {cairn, redis}) {
            if (node != null) {
                node.admin().close();
            }
        }
        if (redisServer != null) {
            redisServer.close();
        }
        if (cairnServer != null) {
            cairnServer.close();
        }
    }

    @BeforeEach
    void reset() throws IOException {
        assertEquals("OK", cairn.configure("tls-provider", "auto"));
        serve("server", "server", "root", "tls-ciphers", "DEFAULT", "tls-auth-clients", "yes", "tls-cluster", "no");
    }

    private static void serve(String certificate, String key, String ca, String... more) throws IOException {
        List<String> settings = new ArrayList<>(List.of(more));
        settings.addAll(List.of("tls-cert-file", files.path(certificate + ".crt")));
        settings.addAll(List.of("tls-key-file", files.path(key + ".key")));
        settings.addAll(List.of("tls-ca-cert-file", files.path(ca + ".crt")));
        configure(settings.toArray(String[]::new));
    }

    private static void configure(String... settings) throws IOException {
        for (Node node : List.of(redis, cairn)) {
            assertEquals("OK", node.configure(settings), node.name());
        }
    }

    private static void trust(String... certificates) throws IOException {
        files.concatenate("trusted", certificates);
        configure("tls-ca-cert-file", files.path("trusted.crt"));
    }

    /** The options with which {@code s_client} presents a certificate, followed by a chain. */
    private static String as(String name, String... chain) throws IOException {
        files.concatenate("presented", chain);
        return " -cert " + name + ".crt -key " + name + ".key "
                + (chain.length == 0 ? "" : "-cert_chain presented.crt ");
    }

    private static void assertServed(boolean expected, String options) throws Exception {
        assertServed(expected, options, redis);
        assertServed(expected, options, cairn);
    }

    /** The client itself has no minimum strength, so that a failure is the server's decision. */
    private static void assertServed(boolean expected, String options, Node node) throws Exception {
        String output = files.attempt(
                        "s_client -quiet -cipher ALL:@SECLEVEL=0 -connect 127.0.0.1:" + node.tlsPort() + " " + options,
                        "PING\r\nQUIT\r\n")
                .output();
        assertEquals(expected, output.contains("+PONG"), node.name() + " " + options + "\n" + output);
    }

    /** MIGRATE uses the same client context as replication and the cluster bus, and reports the result at once. */
    private static void assertCairnConnectsToRedis() throws IOException {
        assertEquals("OK", cairn.configure("tls-cluster", "yes"));
        redis.admin().succeed("CLIENT", "KILL", "TYPE", "normal"); // MIGRATE caches its connection
        cairn.admin().succeed("SET", "key", "value");
        assertEquals("OK", cairn.admin().call("MIGRATE", "127.0.0.1", redis.tlsPort(), "key", 0, 120_000, "REPLACE"));
    }

    @ParameterizedTest
    @CsvSource({
        "rsa2048, RSA",
        "pss, RSA-PSS",
        "p384, EC -pkeyopt ec_paramgen_curve:P-384",
        "p521, EC -pkeyopt ec_paramgen_curve:P-521",
        "ed25519, ED25519"
    })
    @Tag("full")
    void supportsKeyTypeForServerClientAndCa(String name, String algorithm) throws Exception {
        String ca = name + "-ca";
        files.key(ca, algorithm);
        files.certificate(ca, null, CA);
        files.key(name, algorithm);
        files.certificate(name, ca, LEAF);
        serve(name, name, ca, "tls-auth-clients", "no");
        for (String version : VERSIONS) {
            assertServed(true, version + " -verify_return_error -CAfile " + ca + ".crt");
        }
        configure("tls-auth-clients", "yes");
        assertCairnConnectsToRedis();

        files.certificate(name + "-p256", ca, LEAF);
        serve("server", "server", ca, "tls-cluster", "no");
        for (String version : VERSIONS) {
            assertServed(true, version + as(name));
            assertServed(true, version + as(name + "-p256"));
        }

        // Under a CA with a P-256 key, nothing in Cairn's files reveals the key type of the peer.
        files.certificate(name, "root", LEAF);
        serve("server", "server", "root");
        assertEquals("OK", cairn.configure("tls-provider", "jdk"));
        assertServed(true, as(name));
        assertEquals("OK", cairn.configure("tls-provider", "auto"));
        assertEquals(
                "OK",
                redis.configure("tls-cert-file", files.path(name + ".crt"), "tls-key-file", files.path(name + ".key")));
        assertCairnConnectsToRedis();
    }

    /** Each row is checked with the constrained CA as the root, as a trusted intermediate, and as an intermediate that the client sends. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            true  | nameConstraints=critical,permitted;DNS:team.test  | /CN=a             | subjectAltName=DNS:a.team.test
            false | nameConstraints=critical,permitted;DNS:team.test  | /CN=a             | subjectAltName=DNS:a.team.test,DNS:b.test
            true  | nameConstraints=critical,permitted;DNS:.team.test | /CN=a             | subjectAltName=DNS:a.team.test
            true  | nameConstraints=critical,permitted;DNS:team.test  | /CN=alice         | keyUsage=digitalSignature
            false | nameConstraints=critical,permitted;DNS:team.test  | /CN=a.other.test  | keyUsage=digitalSignature
            false | nameConstraints=excluded;DNS:other.test           | /CN=a             | subjectAltName=DNS:a.other.test
            false | nameConstraints=permitted;IP:10.0.0.0/255.0.0.0   | /CN=a             | subjectAltName=IP:127.0.0.1
            true  | nameConstraints=permitted;URI:team.test           | /CN=a             | subjectAltName=URI:spiffe://team.test/a
            false | nameConstraints=permitted;URI:team.test           | /CN=a             | subjectAltName=URI:spiffe://other.test/a
            false | nameConstraints=permitted;email:team.test         | /emailAddress=a@b | keyUsage=digitalSignature
            false | extendedKeyUsage=serverAuth                       | /CN=a             | extendedKeyUsage=clientAuth
            true  | extendedKeyUsage=critical,clientAuth              | /CN=a             | extendedKeyUsage=critical,clientAuth
            false | keyUsage=digitalSignature                         | /CN=a             | keyUsage=digitalSignature
            false | 1.2.3.4=critical,DER:05:00                        | /CN=a             | keyUsage=digitalSignature
            """)
    @RotatedArguments(oneIn = 3)
    void appliesTheConstraintsOfEveryCa(boolean isAccepted, String constraint, String subject, String extension)
            throws Exception {
        files.certificate("limited", null, CA + constraint);
        files.certificate("member", "limited", extension, "-subj " + subject);
        trust("limited");
        assertServed(isAccepted, as("member"));
        files.certificate("limited", "root", CA + constraint);
        trust("root", "limited");
        assertServed(isAccepted, as("member"));
        trust("root");
        assertServed(isAccepted, as("member", "limited"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            true  | -subj /CN=a       | ''
            false | -subj /CN=a       | extendedKeyUsage=serverAuth
            false | -subj /CN=a       | extendedKeyUsage=anyExtendedKeyUsage
            false | -subj /CN=a       | keyUsage=keyEncipherment
            false | -subj /CN=a       | nsCertType=server
            true  | -subj /CN=a       | nsCertType=client
            false | -subj /CN=a       | 1.2.3.4=critical,DER:05:00
            false | -subj /CN=a -sha1 | keyUsage=digitalSignature
            true  | -subj /           | subjectAltName=critical,DNS:a.test
            true  | -subj /           | subjectAltName=DNS:a.test
            """)
    void checksTheClientCertificate(boolean isAccepted, String options, String extension) throws Exception {
        files.certificate("member", "root", extension, options);
        assertServed(isAccepted, as("member"));
    }

    @Test
    void rejectsIssuersThatMayNotIssue() throws Exception {
        files.certificate("forged", "client", LEAF);
        assertServed(false, as("forged", "client"));
        trust("root", "client");
        assertServed(false, as("forged"));

        files.certificate("short", null, "basicConstraints=critical,CA:TRUE,pathlen:0");
        files.certificate("deep", "short", CA);
        files.certificate("member", "deep", LEAF);
        trust("short", "deep");
        assertServed(false, as("member"));
        assertServed(true, as("deep"));

        files.certificate("namesake", null, CA, "-subj /CN=root");
        files.certificate("forged", "namesake", LEAF);
        trust("root");
        assertServed(false, as("forged", "namesake"));
        assertServed(false, "");
    }

    @Test
    void honoursTheTrustSettingsOfACa() throws Exception {
        files.run("x509 -in root.crt -addreject clientAuth -out marked.crt");
        trust("marked");
        assertServed(false, as("client"));
        files.run("x509 -in root.crt -addtrust clientAuth -out marked.crt");
        trust("marked");
        assertServed(true, as("client"));
    }

    @Test
    void acceptsARootWithoutBasicConstraintsOnlyInVersion1() throws Exception {
        files.certificate("plain", null, "");
        files.certificate("member", "plain", "");
        trust("plain");
        assertServed(isVersion1("plain"), as("member"));
    }

    /** From version 3.2 on, {@code openssl} adds key identifiers, and the certificate then needs basic constraints to be a CA. */
    private static boolean isVersion1(String name) throws Exception {
        return files.attempt("x509 -noout -text -in " + name + ".crt", "")
                .output()
                .contains("Version: 1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"auto", "jdk"})
    void buildsChainsInAnyOrder(String provider) throws Exception {
        assertEquals("OK", cairn.configure("tls-provider", provider));
        files.certificate("upper", "root", CA);
        files.certificate("lower", "upper", CA);
        files.certificate("leaf", "lower", LEAF);
        assertServed(true, as("leaf", "root", "upper", "client", "lower", "upper"));
        assertServed(false, as("leaf", "lower"));

        String verifying = as("client") + "-verify_return_error -CAfile root.crt";
        files.concatenate("shuffled", "leaf", "root", "upper", "leaf", "lower", "upper");
        serve("shuffled", "leaf", "root");
        assertServed(true, verifying);
        files.concatenate("bundle", "upper", "root", "lower");
        serve("leaf", "leaf", "bundle");
        assertServed(true, verifying);
    }

    /** The self-signed issuer of cert-manager generates these. */
    @Test
    void supportsACertificateWithoutSubjectAndIssuer() throws Exception {
        files.certificate("nameless", null, "subjectAltName=critical,DNS:localhost", "-subj /");
        serve("nameless", "nameless", "nameless");
        for (String version : VERSIONS) {
            assertServed(true, version + as("nameless") + "-verify_return_error -CAfile nameless.crt");
        }
        assertCairnConnectsToRedis();
    }

    @Test
    void appliesTheSecurityLevel() throws Exception {
        files.key("weak", "RSA -pkeyopt rsa_keygen_bits:1024");
        files.certificate("weak", "root", LEAF);
        assertServed(false, as("weak"));
        for (Node node : List.of(redis, cairn)) {
            Object reply =
                    node.configure("tls-cert-file", files.path("weak.crt"), "tls-key-file", files.path("weak.key"));
            assertTrue(reply instanceof RespClient.Failure, node.name());
        }
        assertServed(true, as("client"));
        configure("tls-ciphers", "DEFAULT@SECLEVEL=1");
        assertServed(true, as("weak"));
    }

    @ParameterizedTest
    @CsvSource({
        "rsa, DEFAULT, ECDHE-RSA-AES256-SHA384, true",
        "rsa, DEFAULT, ECDHE-RSA-AES128-SHA256, true",
        "server, DEFAULT, ECDHE-ECDSA-AES256-SHA384, true",
        "rsa, DEFAULT, ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-RSA-AES256-SHA384, true",
        "rsa, DEFAULT, AES128-GCM-SHA256, true",
        "rsa, HIGH:!RSA, AES128-GCM-SHA256, false",
        "rsa, HIGH:!RSA, ECDHE-RSA-AES128-SHA, true",
        "rsa, HIGH:!CBC, ECDHE-RSA-AES128-SHA:ECDHE-RSA-AES256-SHA384, false",
        "rsa, ECDH+AESGCM, ECDHE-RSA-AES128-GCM-SHA256, true",
        "rsa, ECDHE-RSA-AES256-SHA384, ALL, true",
        "rsa, ECDHE-RSA-AES256-SHA384, ECDHE-RSA-AES128-GCM-SHA256, false"
    })
    @RotatedArguments(oneIn = 3)
    void negotiatesCipherSuites(String certificate, String ciphers, String offered, boolean isServed) throws Exception {
        serve(certificate, certificate, "root", "tls-ciphers", ciphers);
        assertServed(isServed, as("client") + "-tls1_2 -cipher " + offered);
    }

    @ParameterizedTest
    @ValueSource(strings = {"auto", "jdk"})
    void acceptsAnyServerName(String provider) throws Exception {
        assertEquals("OK", cairn.configure("tls-provider", provider));
        for (String name : List.of("shop_redis_1", "redis.shop.svc.")) {
            assertServed(true, as("client") + "-servername " + name);
        }
    }

    @Test
    void acceptsAnEmptyCaDirectory() throws Exception {
        configure(
                "tls-ca-cert-dir",
                Files.createDirectory(files.directory().resolve("empty")).toString());
        assertServed(true, as("client"));
    }
}
