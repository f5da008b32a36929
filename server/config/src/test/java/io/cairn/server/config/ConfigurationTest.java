package io.cairn.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigurationTest {
    private final Configuration configuration = new Configuration();

    private static String message(Throwable thrown) {
        return Objects.requireNonNull(thrown.getMessage());
    }

    private String refusal(String... words) {
        List<Configuration.Change> changes = new ArrayList<>();
        for (int i = 0; i < words.length; i += 2) {
            changes.add(new Configuration.Change(words[i], words[i + 1]));
        }
        return message(assertThrows(ConfigException.class, () -> configuration.set(changes)));
    }

    private static void set(Configuration configuration, String name, String value) {
        configuration.set(List.of(new Configuration.Change(name, value)));
    }

    @Test
    void everyDefaultIsAValueOfItsDirective() {
        for (Directive directive : Directives.ALL) {
            String value = directive.defaultValue();
            List<String> words =
                    value.isEmpty() || directive.accumulates() ? List.of(value) : List.of(value.split(" "));
            if (directive.kind() == Directive.Kind.MEMORY || !value.isEmpty()) {
                String start = directive.kind() == Directive.Kind.OUTPUT_LIMITS ? value : "";
                assertEquals(value, directive.parse(words, start), directive.name());
            }
        }
    }

    @Test
    void readsFileAndCommandLine(@TempDir Path directory) throws IOException {
        Path included = directory.resolve("more.conf");
        Files.writeString(included, "maxclients 77\n");
        Path file = directory.resolve("cairn.conf");
        Files.writeString(file, """
            # a comment
            PORT 7000
            requirepass "a \\x41 b"
            save 900 1
            save 300 10
            client-output-buffer-limit replica 1mb 2mb 3
            include more.conf
            repl-backlog-size 100mb
            """);
        ConfigFile.load(configuration, file.toString(), "--port", "7001", "--slave-priority", "5", "--timeout", "9");
        assertEquals(7001, configuration.number(Directives.PORT));
        assertEquals("a A b", configuration.text(Directives.REQUIREPASS));
        assertEquals("900 1 300 10", configuration.text(Directives.SAVE));
        assertEquals(
                "normal 0 0 0 slave 1048576 2097152 3 pubsub 33554432 8388608 60",
                configuration.text(Directives.OUTPUT_LIMITS));
        assertEquals(77, configuration.number(Directives.MAXCLIENTS));
        Directive backlog = Objects.requireNonNull(configuration.find("repl-backlog-size"));
        assertEquals(100L << 20, configuration.number(backlog));
        assertEquals(
                List.of("repl-backlog-size has no effect: the WAL is the backlog; see wal-retention-bytes"),
                configuration.warnings());
        assertEquals(5, configuration.number(Directives.REPLICA_PRIORITY));
    }

    @Test
    void standardInputAppliesAfterTheFileAndBeforeOptions(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("cairn.conf");
        Files.writeString(file, "timeout 1\nport 1\nmaxclients 1\n");
        InputStream before = System.in;
        String[][] lines = {
            {file.toString(), "-", "--port", "3"}, {file.toString(), "--port", "3", "-"}, {"-", "--port", "3"}
        };
        try {
            for (String[] line : lines) {
                System.setIn(new ByteArrayInputStream("port 2\nmaxclients 2".getBytes(StandardCharsets.UTF_8)));
                Configuration read = new Configuration();
                ConfigFile.load(read, line);
                assertEquals(line.length == 3 ? 0 : 1, read.number(Directives.TIMEOUT));
                assertEquals(2, read.number(Directives.MAXCLIENTS));
                assertEquals(3, read.number(Directives.PORT));
            }
        } finally {
            System.setIn(before);
        }
    }

    @Test
    void reportsErrorsInAFile(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("cairn.conf");
        Files.writeString(file, "port 1\nfoo bar\n");
        String text = message(
                assertThrows(ConfigException.class, () -> ConfigFile.load(new Configuration(), file.toString())));
        assertTrue(
                text.endsWith(
                        "cairn.conf, line 2, 'foo (redacted)': Neither Cairn nor Redis has this directive: remove the line,"
                                + " or check that this is the right configuration file"),
                text);
        Files.writeString(file, "port abc\n");
        text = message(
                assertThrows(ConfigException.class, () -> ConfigFile.load(new Configuration(), file.toString())));
        assertTrue(text.contains("argument couldn't be parsed into an integer"), text);
    }

    @Test
    void anErrorNeverRepeatsAPassword(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("cairn.conf");
        for (String mistake : List.of(
                "requirepass PW extra",
                "requirepass=PW",
                "requirepass: PW",
                "requirepass \"PW",
                "\"requirepass PW",
                "requirepas PW",
                "PW",
                "port 6379 requirepass PW",
                "replicaof redis://:PW@127.0.0.1",
                "sentinel auth-pass primary PW",
                "rename-command CONFIG PW extra",
                "--masterauth=PW",
                "--port 6379 -requirepass PW",
                "-requirepass PW")) {
            String text = mistake.replace("PW", "swordfish");
            Files.writeString(file, text);
            String[] args = text.startsWith("-") ? text.split(" ") : new String[] {file.toString()};
            List<String> reasons = new ArrayList<>();
            ConfigFile.load(new Configuration(), List.of(args), line -> {}, (line, reason) -> reasons.add(reason));
            assertFalse(reasons.isEmpty() || reasons.toString().contains("swordfish"), mistake + ": " + reasons);
        }
        Configuration withModule = new Configuration();
        ConfigFile.load(withModule, "--loadmodule", "ldap.so", "swordfish");
        assertTrue(withModule.warnings().get(0).endsWith("loadmodule ldap.so"), withModule.warnings()::toString);
    }

    @Test
    void acceptsAllMemorySizesThatRedisAccepts() {
        for (String bytes : new String[] {"9223372036854775807", "00000000000000000000001kb"}) {
            configuration.set(List.of(new Configuration.Change("maxmemory", bytes)));
        }
        assertEquals(1024, configuration.number(Directives.MAXMEMORY));
        assertTrue(refusal("maxmemory", "9223372036854775808").endsWith("must be a memory value"));
    }

    @Test
    void refusesChangesWithTheErrorsOfRedis() {
        assertEquals("Unknown option or number of arguments for CONFIG SET - 'foo'", refusal("foo", "1"));
        assertEquals(
                "CONFIG SET failed (possibly related to argument 'databases') - can't set immutable config",
                refusal("databases", "1"));
        assertEquals(
                "CONFIG SET failed (possibly related to argument 'maxmemory') - argument must be a memory value",
                refusal("maxmemory", "foo"));
        assertEquals(
                "CONFIG SET failed (possibly related to argument 'maxmemory') - duplicate parameter",
                refusal("maxmemory", "1", "maxmemory", "2"));
        assertEquals(
                "CONFIG SET failed (possibly related to argument 'timeout') - argument must be between 0 and 2147483647"
                        + " inclusive",
                refusal("timeout", "-1"));
    }

    /** Both stand in lines of {@code nodes.conf}, between spaces and commas. */
    @Test
    void refusesAddressesThatNodesConfCannotStore() {
        for (String wrong : List.of("north ridge", "north,ridge", "north\nridge", "n".repeat(256))) {
            refusal("cluster-announce-hostname", wrong);
            refusal("cluster-announce-ip", wrong);
        }
        set(configuration, "cluster-announce-hostname", "north-1.example.org");
        set(configuration, "cluster-announce-ip", "::1");
    }

    @Test
    void appliesChangesAtomically() {
        List<String> told = new ArrayList<>();
        configuration.follow(Directives.TIMEOUT, told::add);
        configuration.follow(Directives.MAXCLIENTS, value -> {
            if (value.equals("13")) {
                throw new ConfigException("an unlucky number");
            }
        });
        String refusal = refusal("timeout", "5", "maxclients", "13");
        assertEquals("CONFIG SET failed (possibly related to argument 'maxclients') - an unlucky number", refusal);
        assertEquals("0", configuration.text(Directives.TIMEOUT));
        assertEquals("10000", configuration.text(Directives.MAXCLIENTS));
        assertEquals(List.of("0", "5", "0"), told);
    }

    @Test
    void rewriteKeepsCommentsOrderAndUnknownLines() {
        List<String> old = List.of("# mine", "timeout 3", "", "somebody elses line", "save 1 1", "save 2 2", "port 7");
        ConfigFile.load(configuration, "--port", "7", "--timeout", "4", "--save", "9 9", "--requirepass", "a b");
        assertEquals(
                List.of(
                        "# mine",
                        "timeout 4",
                        "",
                        "somebody elses line",
                        "save 9 9",
                        "port 7",
                        "# Generated by CONFIG REWRITE",
                        "requirepass \"a b\""),
                ConfigFile.rewritten(configuration, old));
    }

    @Test
    void rewriteKeepsFilePermissions(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("cairn.conf"), "requirepass secret\n");
        for (String mode : List.of("rw-------", "rw-r-----", "rw-r--r--")) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));
            Configuration read = new Configuration();
            ConfigFile.load(read, file.toString());
            ConfigFile.rewrite(read);
            assertEquals(mode, PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
        }
    }

    private static String mode(Path file) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
    }

    @Test
    void rewriteLeavesASecretInItsIncludedFile(@TempDir Path directory) throws IOException {
        Path secrets =
                Files.writeString(directory.resolve("secrets.conf"), "requirepass hunter2\nmasterauth hunter2\n");
        Path file = Files.writeString(directory.resolve("cairn.conf"), "include " + secrets + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
        Configuration read = new Configuration();
        ConfigFile.load(read, file.toString());
        ConfigFile.rewrite(read);
        assertEquals(List.of("include " + secrets), Files.readAllLines(file));
        assertEquals("rw-r--r--", mode(file));
    }

    @Test
    void rewriteCopiesNoSecretIntoALineThatAnIncludedFileOverrides(@TempDir Path directory) throws IOException {
        Path secrets = Files.writeString(directory.resolve("secrets.conf"), "requirepass hunter2\n");
        List<String> lines = List.of("requirepass placeholder", "include " + secrets);
        Path file = Files.write(directory.resolve("cairn.conf"), lines);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
        Configuration read = new Configuration();
        ConfigFile.load(read, file.toString());
        ConfigFile.rewrite(read);
        assertEquals(lines, Files.readAllLines(file));
        assertEquals("rw-r--r--", mode(file));

        read.set(List.of(new Configuration.Change("requirepass", "changed")));
        ConfigFile.rewrite(read);
        assertTrue(Files.readAllLines(file).getLast().contains("changed"));
        assertEquals("rw-------", mode(file));
    }

    @ParameterizedTest
    @CsvSource({
        "'', '', rw-r--r--, rw-------",
        "'', '', rw-r-----, rw-------",
        "masterauth old, '', rw-r--r--, rw-------",
        "masterauth old, '', rw-r-----, rw-r-----",
        "masterauth old, aclfile users.acl, rw-r-----, rw-------",
        "masterauth old, requirepass private, rw-r-----, rw-------"
    })
    void rewriteNarrowsAccessForANewSecret(
            String own, String included, String before, String after, @TempDir Path directory) throws IOException {
        Path secrets = Files.writeString(directory.resolve("secrets.conf"), included);
        Path file = directory.resolve("cairn.conf");
        for (boolean isUser : List.of(false, true)) {
            Files.writeString(file, own + "\ninclude " + secrets + "\n");
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(before));
            Configuration read = new Configuration();
            ConfigFile.load(read, file.toString());
            if (isUser) {
                read.users(names -> List.of("app on #" + "0".repeat(64)), password -> {});
            } else {
                read.set(List.of(new Configuration.Change("masterauth", "new")));
            }
            ConfigFile.rewrite(read);
            assertEquals(after, mode(file));
        }
    }

    /** Its role stands in {@code nodes.conf}, and no start takes it from here. */
    @Test
    void reportsWhyTheFileCannotBeRewritten(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("cairn.conf"), "timeout 1\n");
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, file.toString());
        Path blocker = Files.createDirectory(directory.resolve("cairn.conf.tmp"));
        assertEquals("Rewriting config file: Is a directory", refusedRewrite(configuration));
        Files.delete(blocker);
        Files.delete(file);
        Files.delete(directory);
        assertEquals("Rewriting config file: No such file or directory", refusedRewrite(configuration));
        Files.createDirectory(directory);
        assertEquals("Permission denied", ConfigText.reason(new AccessDeniedException(file.toString())));
    }

    private static String refusedRewrite(Configuration configuration) {
        return String.valueOf(assertThrows(ConfigException.class, () -> ConfigFile.rewrite(configuration))
                .getMessage());
    }

    @Test
    void rewriteOmitsReplicaofOnAClusterNode() {
        ConfigFile.load(configuration, "--cluster-enabled", "yes");
        configuration.note(Directives.REPLICAOF, "127.0.0.1 7000");
        assertEquals(
                List.of("cluster-enabled yes"),
                ConfigFile.rewritten(configuration, List.of("cluster-enabled yes", "replicaof 127.0.0.1 7001")));
        assertEquals(
                List.of("cluster-enabled yes"), ConfigFile.rewritten(configuration, List.of("cluster-enabled yes")));
    }

    @Test
    void rewrittenFileReadsAsTheSameConfiguration(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("cairn.conf");
        Files.writeString(file, "port 7002\n");
        ConfigFile.load(configuration, file.toString());
        set(configuration, "requirepass", "q\"uo\\te d");
        set(configuration, "save", "");
        set(configuration, "maxmemory", "3gb");
        set(configuration, "client-output-buffer-limit", "normal 1kb 2kb 3");
        ConfigFile.rewrite(configuration);
        Configuration read = new Configuration();
        ConfigFile.load(read, file.toString());
        for (Directive directive : Directives.ALL) {
            assertEquals(configuration.text(directive), read.text(directive), directive.name());
        }
    }

    @Test
    void rewriteRoundTripsArbitraryValues(@TempDir Path directory) throws IOException {
        String[] odd = {
            "a \"b",
            "it's",
            " two  blanks ",
            "line\nline",
            "\u201Cq\u201D",
            "#1",
            "a\\x41",
            "\u00E9\u00A0",
            "plain words"
        };
        for (String value : odd) {
            Path file = directory.resolve("cairn.conf");
            Files.writeString(file, "port 7002\n");
            Configuration configured = new Configuration();
            ConfigFile.load(configured, file.toString());
            set(configured, "requirepass", value);
            set(configured, "proc-title-template", value);
            ConfigFile.rewrite(configured);
            Configuration read = new Configuration();
            ConfigFile.load(read, file.toString());
            assertEquals(value, read.text(Directives.REQUIREPASS));
            assertEquals(value, read.text(Objects.requireNonNull(read.find("proc-title-template"))));
        }
    }

    @Test
    void rewritesFilesOfAnySupportedEncoding(@TempDir Path directory) throws IOException {
        String text = "timeout 3\r\n# gr\u00FCn\r\nsave 1 1\r\n";
        for (Charset encoding : List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16, StandardCharsets.ISO_8859_1)) {
            Path file = directory.resolve("cairn.conf");
            String mark = encoding.equals(StandardCharsets.UTF_8) ? "\uFEFF" : "";
            Files.write(file, (mark + text).getBytes(encoding));
            Configuration configured = new Configuration();
            ConfigFile.load(configured, file.toString());
            set(configured, "timeout", "4");
            ConfigFile.rewrite(configured);
            assertEquals("timeout 4\n# gr\u00FCn\nsave 1 1\n", Files.readString(file), encoding.name());
        }
    }

    /** The default looks the same to CONFIG GET. */
    @Test
    void savePointsApplyOnlyIfSetExplicitly(@TempDir Path directory) throws IOException {
        assertEquals("3600 1 300 100 60 10000", configuration.text(Directives.SAVE));
        assertEquals(List.of(), configuration.savePoints());
        Path file = directory.resolve("cairn.conf");
        Files.writeString(file, "port 7002\n");
        ConfigFile.load(configuration, file.toString());
        set(configuration, "save", "3600 1 300 100 60 10000");
        assertEquals(
                new Configuration.SavePoint(60, 10_000),
                configuration.savePoints().get(2));
        ConfigFile.rewrite(configuration);
        Configuration read = new Configuration();
        ConfigFile.load(read, file.toString());
        assertEquals(configuration.savePoints(), read.savePoints());
        set(configuration, "save", "");
        assertEquals(List.of(), configuration.savePoints());
    }

    @Test
    void sizesOfPackedValuesMayHaveUnits() {
        ConfigFile.load(configuration, "--hash-max-listpack-value", "1kb", "--zset-max-ziplist-value", "2k");
        assertEquals("1024", configuration.text(Directives.HASH_VALUE));
        assertEquals("2000", configuration.text(Directives.ZSET_VALUE));
    }

    @Test
    void refusesPasswordsThatAreNotUtf8(@TempDir Path directory) throws IOException {
        String bytes = new String(new byte[] {'a', (byte) 0xFF}, StandardCharsets.UTF_8);
        assertEquals(
                "CONFIG SET failed (possibly related to argument 'requirepass') - the value is not in UTF-8",
                refusal("requirepass", bytes));
        Path file = directory.resolve("cairn.conf");
        Files.writeString(file, "requirepass \"a\\xff\"\n");
        ConfigException refused =
                assertThrows(ConfigException.class, () -> ConfigFile.load(configuration, file.toString()));
        assertTrue(String.valueOf(refused.getMessage()).endsWith("the value is not in UTF-8"));
        assertEquals("", configuration.text(Directives.REQUIREPASS));
    }

    @Test
    void replicaofAcceptsHostAndPortOrNoOne() {
        ConfigFile.load(configuration, "--replicaof", "127.0.0.1 7001");
        assertEquals("127.0.0.1 7001", configuration.text(Directives.REPLICAOF));
        ConfigFile.load(configuration, "--slaveof", "NO", "ONE");
        assertEquals("", configuration.text(Directives.REPLICAOF));
        for (String wrong : List.of("127.0.0.1:7001", "127.0.0.1", "127.0.0.1 port", "127.0.0.1 70000", "a b c")) {
            assertThrows(ConfigException.class, () -> ConfigFile.load(configuration, "--replicaof", wrong), wrong);
        }
    }

    @Test
    void reportsThatACommentNeedsItsOwnLine(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("cairn.conf");
        for (String line :
                List.of("port 7002 # mine", "bind 127.0.0.1 # mine", "save 60 1 # mine", "requirepass a #b")) {
            Files.writeString(file, line + "\n");
            ConfigException refused =
                    assertThrows(ConfigException.class, () -> ConfigFile.load(configuration, file.toString()), line);
            assertTrue(String.valueOf(refused.getMessage()).endsWith("(a comment needs a line of its own)"), line);
        }
    }
}
