package io.cairn.server.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.config.ConfigException;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.tls.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Tests the connection options of the tools and the connections that result from them. */
class ServerAddressIT {
    @TempDir
    private Path directory;

    private final String port = Integer.toString(FreePort.find());

    ServerAddressIT() throws IOException {}

    @BeforeEach
    void writeFiles() throws Exception {
        TestAuthority authority = new TestAuthority("Authority");
        authority.write(directory, "server", authority.issue("server"));
        authority.write(directory, "client", authority.issue("client"));
    }

    private RunningServer start() throws IOException {
        List<String> directives = new ArrayList<>(TestAuthority.directives(directory, "server"));
        directives.addAll(List.of("--tls-port", port, "--user", "keeper", "on", ">secret", "~*", "+@all"));
        return RunningServer.inMemory(directives.toArray(String[]::new));
    }

    private String file(String name) {
        return directory.resolve(name).toString();
    }

    private static ServerAddress address(String... words) {
        return CommandLine.populateCommand(new ServerAddress(), words);
    }

    @Test
    void connectsWithTlsAndALogin() throws IOException {
        String[] login = {"-p", port, "--user", "keeper", "-a", "secret"};
        List<String> words = new ArrayList<>(List.of(login));
        words.addAll(List.of("--tls", "--cacert", file("ca.crt"), "--cert", file("client.crt")));
        words.addAll(List.of("--key", file("client.key")));
        try (RunningServer server = start();
                ServerSession connection = address(words.toArray(String[]::new)).connect()) {
            assertEquals("keeper", connection.call("ACL", "WHOAMI"));
            connection.send("COMMAND", "GETKEYS", "MSET", "a", "1", "b", "2");
            assertEquals(2, connection.receiveAll().size());
            assertEquals(server.port() > 0 ? "PONG" : "", connection.call("PING"));
        }
    }

    @Test
    void acceptsAUriACaDirectoryAServerNameAndInsecure() throws IOException {
        Path authorities = Files.createDirectory(directory.resolve("authorities"));
        Files.copy(directory.resolve("ca.crt"), authorities.resolve("ca.crt"));
        try (RunningServer server = start()) {
            assertTrue(server.port() > 0);
            for (String trust : List.of("--cacertdir=" + authorities, "--insecure")) {
                ServerAddress address = address(
                        "--uri=rediss://keeper:secret@127.0.0.1:" + port,
                        trust,
                        "--sni=localhost",
                        "--cert=" + file("client.crt"),
                        "--key=" + file("client.key"));
                try (ServerSession connection = address.connect()) {
                    assertEquals("keeper", connection.call("ACL", "WHOAMI"));
                }
            }
        }
    }

    @Test
    void sendsThePasswordOnlyToAServerWithTheExpectedName() throws Exception {
        TestAuthority authority = new TestAuthority("CA");
        authority.write(
                directory,
                "other",
                authority.issue("other", Duration.ofDays(-1), Duration.ofDays(1), "other.example", null));
        List<String> directives = new ArrayList<>(TestAuthority.directives(directory, "other"));
        directives.addAll(List.of("--tls-port", port, "--tls-auth-clients", "no", "--requirepass", "secret"));
        try (RunningServer server = RunningServer.inMemory(directives.toArray(String[]::new));
                ServerSession client = address("-p", "" + server.port(), "-a", "secret", "--tls", "--insecure")
                        .connect()) {
            String login = "-p " + port + " -a secret --tls ";
            String trusting = login + "--cacert " + file("ca.crt");
            for (String words : List.of(trusting, trusting + " -h localhost", trusting + " --sni db.example")) {
                assertRemedy("with --sni its name", words.split(" "));
            }
            assertRemedy("add --cacert", (login + "--no-check-hostname").split(" "));
            assertTrue(client.call("INFO", "commandstats").contains("cmdstat_auth:calls=1,"));
            for (String option : List.of("--sni=other.example", "--no-check-hostname", "--insecure")) {
                try (ServerSession connection =
                        address((trusting + " " + option).split(" ")).connect()) {
                    assertEquals("PONG", connection.call("PING"), option);
                }
            }

            // With --sni, a certificate for the address does not suffice.
            authority.write(directory, "other", authority.issue("other"));
            client.call("CONFIG", "SET", "tls-cert-file", file("other.crt"));
            assertRemedy("db.example", (trusting + " --sni db.example").split(" "));
            Files.writeString(directory.resolve("ca.crt"), new TestAuthority("Unrelated").pem());
            assertRemedy("with --cacert", (trusting + " --no-check-hostname").split(" "));
        }
    }

    @Test
    void namesTheMissingTlsOption() throws IOException {
        try (RunningServer server = start();
                RunningServer plain = RunningServer.inMemory()) {
            assertEquals(port, Integer.toString(server.port()));
            assertRemedy("--cert and --key", "-p", port, "--tls", "--cacert", file("ca.crt"));
            assertRemedy("--cert and --key", "-p", port, "--tls", "--cacert", file("ca.crt"), "-a", "secret");
            assertRemedy("with --cacert", "-p", port, "--tls");
            assertRemedy("add --tls", "-p", port);
            assertRemedy("add --tls", "-p", port, "-a", "secret");
            assertRemedy("its tls-port", "-p", Integer.toString(plain.port()), "--tls", "--insecure");
        }
    }

    private static void assertRemedy(String remedy, String... words) {
        IOException refused = assertThrows(IOException.class, () -> {
            try (ServerSession connection = address(words).connect()) {
                connection.call("PING");
            }
        });
        assertTrue(String.valueOf(refused.getMessage()).contains(remedy), refused.getMessage());
    }

    @Test
    void refusesAServerWhoseCaIsUnknown() throws IOException {
        try (RunningServer server = start()) {
            assertTrue(server.port() > 0);
            IOException refused = assertThrows(
                    IOException.class, () -> address("-p", port, "--tls").connect());
            assertTrue(String.valueOf(refused.getMessage()).contains("TLS handshake failed with 127.0.0.1:" + port));
        }
    }

    @Test
    void reportsAWrongOrMissingPasswordAsSuch() throws IOException {
        try (RunningServer server = RunningServer.inMemory("--requirepass", "secret")) {
            String plain = Integer.toString(server.port());
            IOException wrong = assertThrows(
                    IOException.class, () -> address("-p", plain, "-a", "guess").connect());
            assertTrue(wrong.getMessage().startsWith("wrong password or user name for 127.0.0.1:"), wrong.getMessage());
            try (ServerSession connection = address("-p", plain, "-a", "").connect()) {
                IOException missing = assertThrows(RefusedException.class, () -> connection.call("PING"));
                assertTrue(missing.getMessage().contains("--pass"), missing.getMessage());
            }
        }
    }

    @Test
    void namesTheInvalidFile() {
        ConfigException refused = assertThrows(
                ConfigException.class,
                () -> address("--tls", "--cacert", file("none.crt")).connect());
        assertTrue(
                String.valueOf(refused.getMessage()).startsWith("--cacert " + file("none.crt")), refused.getMessage());
    }
}
