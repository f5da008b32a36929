package io.cairn.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.CapturedLog;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.tls.TestAuthority;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SslOptions;
import io.lettuce.core.SslVerifyMode;
import io.lettuce.core.api.StatefulRedisConnection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;

/** Tests common client programs and libraries over mutual TLS. */
class RealClientsIT {
    private static final int PATIENCE_MILLIS = 60_000;

    @TempDir
    private Path directory;

    private TestAuthority authority;
    private int port;
    private RunningServer server;

    @BeforeEach
    void startServer() throws Exception {
        authority = new TestAuthority("Authority");
        authority.write(directory, "server", authority.issue("server"));
        authority.write(directory, "client", authority.issue("client"));
        port = FreePort.find();
        List<String> directives = new ArrayList<>(TestAuthority.directives(directory, "server"));
        directives.addAll(List.of("--tls-port", Integer.toString(port), "--engine", "memory", "--wal", "no"));
        server = RunningServer.start(directives.toArray(String[]::new));
    }

    @AfterEach
    void endServer() throws IOException {
        server.close();
    }

    private String run(String program, String certificate, String... more) throws Exception {
        List<String> command = new ArrayList<>(List.of(program, "-p", Integer.toString(port), "--tls"));
        command.addAll(List.of("--cacert", directory.resolve("ca.crt").toString()));
        if (!certificate.isEmpty()) {
            command.addAll(
                    List.of("--cert", directory.resolve(certificate + ".crt").toString()));
            command.addAll(
                    List.of("--key", directory.resolve(certificate + ".key").toString()));
        }
        command.addAll(List.of(more));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        process.waitFor();
        return output;
    }

    @Test
    void redisCli() throws Exception {
        assertEquals("PONG\n", run("redis-cli", "client", "PING"));
        assertEquals("OK\n", run("redis-cli", "client", "SET", "a", "x".repeat(100_000)));
        assertEquals("x".repeat(100_000) + "\n", run("redis-cli", "client", "GET", "a"));
    }

    @Test
    void redisCliIsRefusedAndTheReasonIsLogged() throws Exception {
        TestAuthority other = new TestAuthority("Other Authority");
        TestAuthority.Issued foreign = other.issue("foreign");
        Files.writeString(directory.resolve("foreign.crt"), foreign.pem());
        Files.writeString(directory.resolve("foreign.key"), foreign.keyPem());
        try (CapturedLog log = new CapturedLog("io.cairn.server.tls")) {
            String output = run("redis-cli", "foreign", "PING");
            assertTrue(!output.contains("PONG"), output);
            log.await("certificate CN=foreign issued by CN=Other Authority: the issuer is not in tls-ca-cert-file");
        }
    }

    @Test
    void redisBenchmark() throws Exception {
        String output = run("redis-benchmark", "client", "-t", "set,get", "-n", "5000", "-c", "20", "-P", "8", "-q");
        assertTrue(output.contains("SET: ") && output.contains("GET: "), output);
    }

    @Test
    @SuppressWarnings("deprecation") // what took its place reads certificates from key stores only
    void jedis() throws Exception {
        DefaultJedisClientConfig config = DefaultJedisClientConfig.builder()
                .ssl(true)
                .sslSocketFactory(SecureClient.context(directory, "client").getSocketFactory())
                .timeoutMillis(PATIENCE_MILLIS)
                .build();
        try (Jedis jedis = new Jedis(new HostAndPort("127.0.0.1", port), config)) {
            Pipeline pipeline = jedis.pipelined();
            for (int i = 0; i < 10_000; i++) {
                pipeline.set("key:" + i, "value:" + i);
            }
            pipeline.sync();
            assertEquals(10_000, jedis.dbSize());
            assertEquals("value:9999", jedis.get("key:9999"));
        }
    }

    @Test
    void lettuce() {
        RedisClient client = RedisClient.create(RedisURI.builder()
                .withHost("localhost")
                .withPort(port)
                .withSsl(true)
                .withVerifyPeer(SslVerifyMode.FULL)
                .withTimeout(Duration.ofMillis(PATIENCE_MILLIS))
                .build());
        client.setOptions(ClientOptions.builder()
                .sslOptions(SslOptions.builder()
                        .jdkSslProvider()
                        .trustManager(directory.resolve("ca.crt").toFile())
                        .keyManager(
                                directory.resolve("client.crt").toFile(),
                                directory.resolve("client.key").toFile(),
                                new char[0])
                        .build())
                .build());
        try (StatefulRedisConnection<String, String> connection = client.connect()) {
            assertEquals("OK", connection.sync().set("a", "1"));
            assertEquals("1", connection.sync().get("a"));
        } finally {
            client.shutdown();
        }
    }
}
