package io.cairn.server.preflight;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.Main;
import io.cairn.server.Server;
import io.cairn.server.cli.Cairn;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.preflight.Finding.Severity;
import io.cairn.server.tool.Console;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.tls.TestAuthority;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigCheckTest {
    @TempDir
    Path dir;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream messages = new ByteArrayOutputStream();

    /** Writes the main file. Its first line includes the settings that every test needs. */
    private String file(String lines) throws IOException {
        Files.writeString(dir.resolve("base.conf"), "bind 127.0.0.1\nport 0\nmaxclients 10\ndir " + dir + "/data\n");
        String text = "include base.conf\n" + lines.replace("$DIR", dir.toString());
        return Files.writeString(dir.resolve("cairn.conf"), text).toString();
    }

    private static List<String> places(List<Finding> findings, Severity severity) {
        return findings.stream()
                .filter(finding -> finding.severity() == severity)
                .map(finding -> Path.of(String.valueOf(finding.file())).getFileName() + ":" + finding.line())
                .toList();
    }

    private static Server start(String file) throws IOException {
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, file);
        return Server.start(configuration, (save, force) -> {});
    }

    private int run(String... args) {
        out.reset();
        return Cairn.run(Console.of(out, messages), args);
    }

    @Test
    void reportsEveryErrorWithItsFileAndLine() throws IOException {
        Files.writeString(dir.resolve("more.conf"), "# comment\ntimeout soon\nrequirepass \"s3cret\n");
        String file = file("""
                maxmemroy 1gb
                include more.conf
                include missing.conf
                memory-budget 900000gb
                wal no
                rocksdb-block-cache-bytes 1
                user ann on >s3cret +nothing
                user bob on +@nothing
                user eve on +get +cluster|info
                rename-command nothing a
                rename-command keys get
                logfile $DIR/more.conf/log
                tls-port 1
                tls-cert-file missing.crt
                tls-key-file missing.key
                tls-ca-cert-file missing-ca.crt
                tls-protocols SSLv2
                """);
        List<Finding> findings = ConfigCheck.of(List.of(file));
        Stream<String> main =
                Stream.of(2, 4, 5, 6, 7, 8, 9, 11, 12, 13, 15, 16, 17, 18).map(line -> "cairn.conf:" + line);
        assertEquals(
                Stream.concat(main, Stream.of("more.conf:2", "more.conf:3")).toList(),
                places(findings, Severity.ERROR),
                findings.toString());
        assertFalse(findings.toString().contains("s3cret"), findings.toString());
        assertFalse(Files.exists(dir.resolve("data")));
    }

    @Test
    void reportsEveryLineOfTheAclFile() throws IOException {
        Files.writeString(dir.resolve("users.acl"), "user ann +nothing\nuser bob +get\nbob\nuser bob\n");
        assertEquals(
                List.of("users.acl:1", "users.acl:3", "users.acl:4"),
                places(ConfigCheck.of(List.of(file("aclfile $DIR/users.acl"))), Severity.ERROR));
    }

    @Test
    void reportsWhatAStartIgnores() throws Exception {
        TestAuthority authority = new TestAuthority("ca");
        authority.write(
                dir, "old", authority.issue("old", Duration.ofDays(-2), Duration.ofDays(-1), "localhost", null));
        List<Finding> findings = ConfigCheck.of(List.of(file("""
                timeout 1
                timeout 2
                save 1 1
                save 2 2
                activerehashing yes
                maxmemory 16mb
                loadmodule json.so
                pidfile $DIR/base.conf/pid
                tls-port 1
                tls-auth-clients no
                tls-key-file $DIR/old.key
                tls-cert-file $DIR/old.crt
                """)));
        assertEquals(List.of(), places(findings, Severity.ERROR), findings.toString());
        assertEquals(
                List.of("cairn.conf:7", "cairn.conf:8", "cairn.conf:9", "cairn.conf:13"),
                places(findings, Severity.WARNING),
                findings.toString());
        assertEquals(List.of("cairn.conf:2", "cairn.conf:6"), places(findings, Severity.NOTE));
    }

    @Test
    void warnsAboutEngineSettingsThatAreNotHonoured() throws IOException {
        List<Finding> memory = ConfigCheck.of(List.of(file("engine memory\nmaxmemory 8000gb\n")));
        assertEquals(List.of("cairn.conf:3"), places(memory, Severity.WARNING), memory.toString());
        List<Finding> disk = ConfigCheck.of(List.of(file("rocksdb-database-options atomic_flush=false\n")));
        assertEquals(List.of("cairn.conf:2"), places(disk, Severity.WARNING), disk.toString());
        assertEquals(List.of(), places(disk, Severity.ERROR));
    }

    @Test
    void warnsAboutLinearizableReadsWithoutAQuorum() throws IOException {
        List<Finding> findings = ConfigCheck.of(List.of(file("linearizable-reads yes\n")));
        assertEquals(List.of("cairn.conf:2"), places(findings, Severity.WARNING), findings.toString());
        assertTrue(findings.toString().contains("no effect while min-replicas-to-ack is 0"), findings.toString());
        assertEquals(List.of(), ConfigCheck.of(List.of(file("linearizable-reads yes\nmin-replicas-to-ack 1\n"))));
    }

    /** The cause is in the first line of each case. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "memory-budget 64mb",
                "wal no",
                "min-replicas-to-ack 1\nengine memory\nwal no",
                "dir $DIR/base.conf",
                "rocksdb-write-buffer-bytes 1",
                "archive-dir a\narchive-command true",
                "replicaof 127.0.0.1 1\ncluster-enabled yes",
                "load-rdb $DIR/missing.rdb",
                "aclfile missing.acl",
                "aclfile missing.acl\nuser ann",
                "rename-command nothing a",
                "tls-port 1"
            })
    void givesTheReasonThatAStartGives(String lines) throws IOException {
        String file = file(lines);
        List<Finding> errors = ConfigCheck.of(List.of(file)).stream()
                .filter(finding -> finding.severity() == Severity.ERROR)
                .toList();
        String reason =
                Main.reason(assertThrows(Exception.class, () -> start(file).close()));
        assertTrue(errors.stream().anyMatch(error -> error.message().equals(reason)), reason + " in " + errors);
        assertEquals(2, errors.get(0).line(), errors.toString());
    }

    /** Here the start reports the error of a system call or of the first bad line, in other words than the check. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "metrics-port $PORT\nport $PORT\nmetrics-bind 127.0.0.1",
                "unixsocket $DIR/missing/socket",
                "unixsocketperm 9\nunixsocket s",
                "port 65535\ncluster-enabled yes",
                "bind [",
                "bind -[",
                "rocksdb-database-options nothing=1",
                "include cairn.conf",
                "include [",
                "include \"\\x00\""
            })
    void refusesWhatAStartRefuses(String lines) throws IOException {
        String file = file(lines.replace("$PORT", Integer.toString(FreePort.find())));
        List<Finding> findings = ConfigCheck.of(List.of(file));
        assertTrue(places(findings, Severity.ERROR).contains("cairn.conf:2"), findings.toString());
        assertThrows(Exception.class, () -> start(file).close());
    }

    @Test
    void acceptsTheConfigurationOfARunningServer() throws IOException {
        String file = file("user ann on +get\nrename-command keys \"\"\n");
        try (Server server = start(file)) {
            assertEquals(0, run("config", "check", file, "--", "--port", Integer.toString(server.port())));
        }
        assertEquals(
                dir + "/base.conf:2: note: port is overridden by the command line\n"
                        + "The configuration is valid: 0 errors, 0 warnings, 1 note\n",
                out.toString(StandardCharsets.UTF_8));
    }

    @Test
    void printsJsonAndDistinguishesTheOutcomes() throws IOException {
        String file = file("timeout \u001B");
        assertEquals(3, run("config", "check", file, "--json"));
        assertEquals(
                "{\"valid\":false,\"findings\":[{\"severity\":\"error\",\"file\":\"" + file
                        + "\",\"line\":2,\"message\":"
                        + "\"'timeout \\u001b': argument couldn't be parsed into an integer\"}]}\n",
                out.toString(StandardCharsets.UTF_8));
        assertEquals(3, run("config", "check", file));
        assertFalse(out.toString(StandardCharsets.UTF_8).contains("\u001B"));
        assertEquals(2, run("config", "check"));
        assertEquals(1, run("config", "check", dir + "/missing.conf"));
        assertEquals(1, run("config", "check", file("nothing\n".repeat(2000))));
        assertTrue(messages.toString(StandardCharsets.UTF_8).endsWith("right configuration file\n"));
    }
}
