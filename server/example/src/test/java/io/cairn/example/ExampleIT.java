package io.cairn.example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.embedded.EmbeddedCairn;
import io.cairn.junit.CairnExtension;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.StatefulRedisConnection;
import io.netty.util.Version;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;

/** Uses Cairn as another project does: through its two public artifacts, without JVM options. */
class ExampleIT {
    private static final int TIMEOUT_MILLIS = 60_000;

    @RegisterExtension
    static final CairnExtension CAIRN = new CairnExtension();

    private static Jedis connect(EmbeddedCairn server) {
        return new Jedis(server.host(), server.port(), TIMEOUT_MILLIS);
    }

    @Test
    void worksWithJedis(EmbeddedCairn server) {
        try (Jedis jedis = connect(server)) {
            jedis.set("greeting", "hello");
            assertEquals("hello", jedis.eval("return redis.call('GET', KEYS[1])", 1, "greeting"));
            jedis.pfadd("visitors", "a", "b");
            assertEquals(2, jedis.pfcount("visitors"));
        }
    }

    @Test
    void worksWithLettuceOnItsOwnNetty(EmbeddedCairn server) {
        try (RedisClient client = RedisClient.create(server.uri().toString());
                StatefulRedisConnection<String, String> connection = client.connect()) {
            connection.sync().rpush("queue", "a", "b");
            assertEquals(List.of("a", "b"), connection.sync().lrange("queue", 0, -1));
        }
        assertTrue(Version.identify().containsKey("netty-common"));
        Version.identify().values().forEach(v -> assertTrue(v.artifactVersion().startsWith("4.1."), v::toString));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void replicatesOverNativeTransport() throws IOException {
        EmbeddedCairn.Builder builder = EmbeddedCairn.builder().directive("io-transport", "epoll");
        try (EmbeddedCairn primary = builder.start();
                EmbeddedCairn replica = builder.replicaOf(primary).start();
                Jedis writer = connect(primary);
                Jedis reader = connect(replica)) {
            writer.set("key", "value");
            assertEquals(1, writer.waitReplicas(1, TIMEOUT_MILLIS));
            while (reader.get("key") == null) { // WAIT does not wait until the replica has applied the write
                assertEquals(1, writer.waitReplicas(1, TIMEOUT_MILLIS));
            }
            assertEquals("value", reader.get("key"));
        }
    }

    @Test
    void reportsLockedDirectory(EmbeddedCairn server) {
        EmbeddedCairn.Builder second = EmbeddedCairn.builder().directory(server.directory());
        String message = assertThrows(IOException.class, second::start).getMessage();
        assertTrue(message.contains("is in use"), message);
    }

    /** The POM excludes these libraries, and all other tests show that the server works without them. */
    @Test
    void reportsAnExcludedLibrary(@TempDir Path directory) throws IOException {
        assertNull(ClassLoader.getSystemResource("software/amazon/awssdk/services/s3/S3Client.class"));
        assertNull(ClassLoader.getSystemResource("org/bouncycastle/asn1/ASN1Object.class"));
        String pem = Files.writeString(
                        directory.resolve("node.pem"), "-----BEGIN CERTIFICATE-----\nAA==\n-----END CERTIFICATE-----\n")
                .toString();
        EmbeddedCairn.Builder builder = EmbeddedCairn.builder().directive("tls-replication", "yes");
        List.of("tls-cert-file", "tls-key-file", "tls-ca-cert-file").forEach(name -> builder.directive(name, pem));
        String message = assertThrows(IOException.class, builder::start).getMessage();
        assertTrue(message.contains("excluded") && message.contains("bouncycastle"), message);
    }

    @Test
    void logsThroughBackendOfHost() throws IOException {
        List<String> messages = new CopyOnWriteArrayList<>();
        Logger logger = Logger.getLogger("io.cairn.embedded.Instance");
        logger.setFilter(line -> messages.add(line.getMessage()));
        try (EmbeddedCairn server = EmbeddedCairn.builder().start()) {
            assertTrue(messages.toString().contains("port=" + server.port()), messages::toString);
        } finally {
            logger.setFilter(null);
        }
        assertNull(ClassLoader.getSystemResource("ch/qos/logback/classic/Logger.class"));
        List<URL> services = Collections.list(
                ClassLoader.getSystemResources("META-INF/services/ch.qos.logback.classic.spi.Configurator"));
        assertTrue(services.stream().allMatch(url -> url.getPath().contains("/spring-boot-")), services::toString);
    }
}
