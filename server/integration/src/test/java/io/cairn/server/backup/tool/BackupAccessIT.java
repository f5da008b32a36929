package io.cairn.server.backup.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.server.cli.Cairn;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.peer.S3Server;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.JavaCommand;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.tls.TestAuthority;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The backup commands with and without the credentials, certificates and file permissions that they need. */
final class BackupAccessIT {
    /** Runs a command of root without the capabilities that override file permissions. */
    private static final List<String> UNPRIVILEGED =
            List.of("setpriv", "--bounding-set=-dac_override,-dac_read_search", "--inh-caps=-all");

    @TempDir
    private Path directory;

    @BeforeEach
    void writeCertificates() throws Exception {
        TestAuthority authority = new TestAuthority("Authority");
        authority.write(directory, "server", authority.issue("server"));
    }

    private static void takeBackup(Path archive) throws IOException {
        try (RunningServer server = RunningServer.start("--engine", "memory");
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "a", "1");
            ToolRun.succeed("take", archive, "-p", server.port());
        }
    }

    /** Runs {@code cairn backup} in a process that has further environment variables. */
    private CommandRun child(List<String> prefix, List<String> flags, Map<String, String> variables, Object... args)
            throws IOException {
        List<String> words = Stream.concat(Stream.of("backup"), Stream.of(args).map(Object::toString))
                .toList();
        List<String> command = new ArrayList<>(prefix);
        command.addAll(JavaCommand.of(flags, Cairn.class.getName(), words));
        Path out = directory.resolve("out");
        Path messages = directory.resolve("messages");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectOutput(out.toFile()).redirectError(messages.toFile());
        builder.environment().putAll(variables);
        int status = builder.start().onExit().join().exitValue();
        // The JVM adds warnings of its own, which the launcher suppresses.
        String own = Files.readString(messages).replaceAll("(?m)^(?!cairn: ).*\n", "");
        return new CommandRun(status, Files.readString(out), own);
    }

    @Test
    @Tag("full")
    void anS3UrlIsReadOverHttpsAndNeedsCredentials() throws Exception {
        takeBackup(directory.resolve("s3/buckets/backups/a"));
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        Path store = directory.resolve("trusted.p12");
        try (InputStream ca = Files.newInputStream(directory.resolve("ca.crt"));
                OutputStream out = Files.newOutputStream(store)) {
            trusted.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(ca));
            trusted.store(out, "password".toCharArray());
        }
        List<String> trust =
                List.of("-Djavax.net.ssl.trustStore=" + store, "-Djavax.net.ssl.trustStorePassword=password");
        try (S3Server s3 = new S3Server(
                directory.resolve("s3"),
                S3Server.SECRET_KEY,
                "--cert=" + directory.resolve("server.crt"),
                "--key=" + directory.resolve("server.key"))) {
            assertTrue(s3.endpoint().startsWith("https://"), s3.endpoint());
            Map<String, String> variables = new HashMap<>(Map.of("AWS_ENDPOINT_URL", s3.endpoint()));
            child(List.of(), trust, variables, "verify", "s3://backups/a")
                    .exited(1)
                    .assertOneLine("there are no credentials for s3://backups/a", "set AWS_ACCESS_KEY_ID");

            variables.put("AWS_ACCESS_KEY_ID", S3Server.ACCESS_KEY);
            variables.put("AWS_SECRET_ACCESS_KEY", S3Server.SECRET_KEY);
            assertEquals(
                    ToolRun.succeed("verify", s3.file("a")),
                    child(List.of(), trust, variables, "verify", "s3://backups/a")
                            .exited(0)
                            .out());
            CommandRun.of("backup", "verify", s3.url("a")).exited(1).assertOneLine("TLS connection", "trust store");
        }
    }

    @Test
    void aRefusedConnectionIsOneLineAndChangesNothing() throws IOException {
        Path archive = directory.resolve("archive");
        Path restored = directory.resolve("restored");
        Path unused = directory.resolve("unused");
        takeBackup(archive);
        ToolRun.succeed("restore", archive, restored);
        int port = FreePort.find();
        int tlsPort = FreePort.find();
        List<String> directives = new ArrayList<>(TestAuthority.directives(directory, "server"));
        directives.addAll(List.of("--port", "" + port, "--tls-port", "" + tlsPort, "--requirepass", "secret"));
        Map<String, List<Object>> refusals = Map.of(
                "wrong password", List.of("-p", port, "-a", "guess"),
                "Give the password", List.of("-p", port, "-a", ""),
                "give --cert and --key",
                        List.of("-p", tlsPort, "-a", "", "--tls", "--cacert", directory.resolve("ca.crt")));
        List<List<Object>> commands = List.of(
                List.of("backup", "flush"),
                List.of("backup", "take", unused),
                List.of("backup", "export", restored, "--to-server"));
        try (RunningServer server = RunningServer.inMemory(directives.toArray(String[]::new))) {
            refusals.forEach((remedy, options) -> commands.forEach(command -> CommandRun.of(
                            Stream.concat(command.stream(), options.stream()).toArray())
                    .exited(1)
                    .assertOneLine(remedy)));
            assertFalse(Files.exists(unused));
            assertEquals(0, server.context().keyspace().state().allKeys());
        }
    }

    @Test
    @Tag("full")
    void anUnreadableDirectoryIsNotReportedAsMissing() throws IOException {
        boolean isRoot = Files.getAttribute(directory, "unix:uid").equals(0);
        assumeTrue(!isRoot || Files.isExecutable(Path.of("/usr/bin/setpriv")), "root needs setpriv for this test");
        List<String> prefix = isRoot ? UNPRIVILEGED : List.of();
        Path archive = directory.resolve("archive");
        Path restored = directory.resolve("restored");
        Path output = directory.resolve("output");
        takeBackup(archive);
        ToolRun.succeed("restore", archive, restored);
        Map<Path, List<Object>> commands = Map.of(
                archive,
                List.of("restore", archive, output),
                restored,
                List.of("export", restored, "--dump", output),
                restored.resolve("gen-000001"),
                List.of("export", restored, "--dump", output));
        for (Map.Entry<Path, List<Object>> command : commands.entrySet()) {
            Path unreadable = Files.setPosixFilePermissions(command.getKey(), Set.of());
            try {
                child(prefix, List.of(), Map.of(), command.getValue().toArray())
                        .exited(1)
                        .assertOneLine("permission denied for " + unreadable, "let user");
            } finally {
                Files.setPosixFilePermissions(unreadable, PosixFilePermissions.fromString("rwx------"));
            }
            assertFalse(Files.exists(output));
        }
    }
}
