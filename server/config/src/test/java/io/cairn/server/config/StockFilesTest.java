package io.cairn.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the directives on all uncommented lines of the configuration files that Redis and Valkey ship, and files
 * however an editor saved them.
 */
class StockFilesTest {
    @TempDir
    Path directory = Path.of("");

    @TestFactory
    Stream<DynamicTest> everyStockFileIsAccepted() throws IOException, URISyntaxException {
        URL stock = Objects.requireNonNull(StockFilesTest.class.getResource("stock"));
        List<Path> files;
        try (Stream<Path> all = Files.list(Path.of(stock.toURI()))) {
            files = all.sorted().toList();
        }
        assertTrue(files.size() >= 9);
        return files.stream()
                .map(file -> DynamicTest.dynamicTest(String.valueOf(file.getFileName()), () -> {
                    Configuration configuration = new Configuration();
                    ConfigFile.load(configuration, file.toString());
                    assertEquals(List.of(), configuration.warnings());
                }));
    }

    private Configuration load(String text, Charset charset) throws IOException {
        Path file = directory.resolve("redis.conf");
        Files.write(file, text.getBytes(charset));
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, file.toString());
        return configuration;
    }

    private String refusal(String text, Charset charset) {
        return String.valueOf(
                assertThrows(ConfigException.class, () -> load(text, charset)).getMessage());
    }

    @Test
    void readsAFileHoweverItWasSaved() throws IOException {
        String text = "# grüße\nPort 7000\r\n  requirepass\t'pässe'\rTIMEOUT\u00A05\n";
        for (Charset charset : List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
            Configuration configuration = load("\uFEFF" + text, charset);
            assertEquals(7000, configuration.number(Directives.PORT));
            assertEquals("pässe", configuration.text(Directives.REQUIREPASS));
            assertEquals(5, configuration.number(Directives.TIMEOUT));
        }
        assertEquals(
                7,
                load("# gr\u00FC\u00DFe\ntimeout 7", StandardCharsets.ISO_8859_1)
                        .number(Directives.TIMEOUT));
    }

    @Test
    void refusesInvalidEncodingAndTypographicQuotes() {
        String refusal = refusal("port 1\nrequirepass p\u00E4sse\n", StandardCharsets.ISO_8859_1);
        assertTrue(refusal.contains("line 2,") && refusal.contains("save the file as UTF-8"), refusal);
        refusal = refusal("requirepass \u201Csecret\u201D", StandardCharsets.UTF_8);
        assertTrue(refusal.contains("Typographic quotes"), refusal);
    }

    @Test
    void includeExpandsGlobPatterns() throws IOException {
        Path more = Files.createDirectory(directory.resolve("more.d"));
        Files.writeString(more.resolve("2.conf"), "timeout 2\n");
        Files.writeString(more.resolve("1.conf"), "timeout 1\nport 7001\n");
        Files.writeString(more.resolve("3.txt"), "timeout 3\n");
        Configuration configuration = load("include more.d/*.conf\ninclude none.d/*.conf\n", StandardCharsets.UTF_8);
        assertEquals(2, configuration.number(Directives.TIMEOUT));
        assertEquals(7001, configuration.number(Directives.PORT));
        assertTrue(refusal("include missing.conf", StandardCharsets.UTF_8).contains("missing.conf': No such file"));
    }

    @Test
    void reportsDirectivesWithoutEffect() throws IOException {
        Configuration configuration =
                load("oom-score-adj YES\nactivedefrag yes\nloadmodule /m.so a\n", StandardCharsets.UTF_8);
        assertEquals(
                List.of(
                        "modules cannot be loaded, so only the built-in types are available: loadmodule /m.so",
                        "oom-score-adj has no effect: the OOM score of the process is not changed"),
                configuration.warnings());
    }

    /** Of Valkey 9. */
    @Test
    void acceptsShutdownOptionsOfLaterVersions() throws IOException {
        String ways = "nosave now force safe failover";
        Configuration configuration = load("shutdown-on-sigterm " + ways, StandardCharsets.UTF_8);
        assertEquals(ways, configuration.text(Objects.requireNonNull(configuration.find("shutdown-on-sigterm"))));
    }

    @Test
    void acceptsAPercentage() throws IOException {
        Configuration configuration = load("maxmemory-clients 5%", StandardCharsets.UTF_8);
        assertEquals(50, configuration.share(Directives.MAXMEMORY_CLIENTS, 1000));
        assertTrue(refusal("maxmemory-clients 500%", StandardCharsets.UTF_8).contains("less or equal to 100"));
    }

    @Test
    void acceptsADirectiveAndItsValueAsOneArgument() {
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, "--appendfsync always", "--save", "", "--port", "7002");
        assertEquals("always", configuration.text(Directives.APPENDFSYNC));
        assertEquals(7002, configuration.number(Directives.PORT));
    }

    /** The primary's address is this machine's, the rest as they have it. */
    @Test
    void acceptsTheCommandLinesOfChartsAndOperators() throws IOException {
        // Bitnami's for Redis and Valkey, as a replica; for a cluster there is one file.
        Files.writeString(directory.resolve("replica.conf"), """
            dir /data
            rename-command FLUSHDB ""
            rename-command FLUSHALL ""

            replica-announce-port 6379
            replica-announce-ip redis-node-1.redis-headless.default.svc.cluster.local
            """);
        Files.writeString(directory.resolve("redis.conf"), "appendonly yes\nsave \"\"\n");
        Configuration configuration = new Configuration();
        ConfigFile.load(
                configuration,
                ("--port 6380 --slaveof 127.0.0.1 6379 --requirepass secret --masterauth secret --include DIR/replica.conf"
                                + " --include DIR/redis.conf --maxmemory-policy allkeys-lru")
                        .replace("DIR", directory.toString())
                        .split(" "));
        assertEquals("127.0.0.1 6379", configuration.text(Directives.REPLICAOF));
        assertEquals("/data", configuration.text(Directives.DIR));
        assertEquals("", configuration.text(Directives.SAVE));
        assertEquals(2, configuration.renamedCommands().size());

        // What OT-CONTAINER-KIT's operator writes for a node of a cluster.
        configuration = load("""
            bind 0.0.0.0 ::
            tcp-backlog 511
            timeout 0
            tcp-keepalive 60
            daemonize no
            supervised no
            pidfile /var/run/redis.pid
            masterauth secret
            requirepass secret
            protected-mode yes
            cluster-enabled yes
            cluster-node-timeout 15000
            cluster-require-full-coverage no
            cluster-migration-barrier 1
            cluster-config-file /node-conf/nodes.conf
            cluster-announce-ip 10.0.0.7
            cluster-announce-hostname redis-leader-0.redis-leader-headless.default.svc.cluster.local
            save 900 1
            save 300 10
            save 60 10000
            Appendonly yes
            Appendfilename "Appendonly.aof"
            dir /data
            port 6379
            include %s/replica.conf
            """.formatted(directory), StandardCharsets.UTF_8);
        assertEquals("900 1 300 10 60 10000", configuration.text(Directives.SAVE));
        assertEquals(Path.of("/node-conf/nodes.conf"), configuration.path(ClusterDirectives.CONFIG_FILE));

        // Spotahome's operator; its checks log in as that user.
        configuration = load("""
            slaveof 127.0.0.1 6379
            port 6379
            tcp-keepalive 60
            save 900 1
            save 300 10
            user pinger -@all +ping on >pingpass
            rename-command "CONFIG" "CONFIG"
            """, StandardCharsets.UTF_8);
        assertEquals(
                List.of("-@all", "+ping", "on", ">pingpass"),
                configuration.userLines().get(0).rules());

        // The images of Redis and Valkey pass their arguments on.
        ConfigFile.load(configuration, "--save 60 1 --loglevel warning --appendonly yes".split(" "));
        assertEquals("warning", configuration.text(Directives.LOGLEVEL));
    }

    @Test
    void findsFilesInItsDirectoryAsRedisDoes() {
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, "--dir", directory.toString(), "--logfile", "a.log", "--pidfile", "/run/a.pid");
        assertEquals(directory.resolve("a.log"), configuration.path(Directives.LOGFILE));
        assertEquals(Path.of("/run/a.pid"), configuration.path(Directives.PIDFILE));
        ConfigException refused = assertThrows(
                ConfigException.class,
                () -> configuration.set(List.of(new Configuration.Change("dbfilename", "../dump.rdb"))));
        assertTrue(String.valueOf(refused.getMessage()).contains("can't be a path"));
    }
}
