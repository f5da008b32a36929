package io.cairn.server.cluster.service;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.Latin1;
import io.cairn.testing.Processes;
import io.cairn.testing.nodes.Client;
import io.cairn.testing.peer.PeerProgram;
import io.lettuce.core.ClientOptions.DisconnectedBehavior;
import io.lettuce.core.RedisException;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.Delay;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Sends SET through a client library. The libraries are unmodified, and have the settings that {@code docs/operate/cluster.md}
 * recommends.
 *
 * <p><i>Confined to one thread.</i>
 */
record LibraryClient(Setter setter, Closeable library) implements Client {
    /** Runs SET, and returns the reply or the text of an error. */
    interface Setter {
        String set(String key, String value) throws IOException;
    }

    static LibraryClient jedis(List<Integer> ports) {
        var client = redis.clients.jedis.RedisClusterClient.builder()
                .nodes(ports.stream()
                        .map(port -> new HostAndPort("127.0.0.1", port))
                        .collect(Collectors.toSet()))
                .maxTotalRetriesDuration(Duration.ofSeconds(1))
                .build();
        return new LibraryClient(client::set, client::close);
    }

    static LibraryClient lettuce(List<Integer> ports) {
        ClientResources resources = ClientResources.builder()
                .reconnectDelay(Delay.constant(Duration.ofMillis(100)))
                .build();
        RedisClusterClient client = RedisClusterClient.create(
                resources,
                ports.stream().map(port -> RedisURI.create("127.0.0.1", port)).toList());
        client.setOptions(ClusterClientOptions.builder()
                .disconnectedBehavior(DisconnectedBehavior.REJECT_COMMANDS)
                .topologyRefreshOptions(ClusterTopologyRefreshOptions.builder()
                        .enablePeriodicRefresh(Duration.ofMillis(500))
                        .build())
                .build());
        StatefulRedisClusterConnection<String, String> connection = client.connect();
        connection.setTimeout(Duration.ofSeconds(1));
        return new LibraryClient(connection.sync()::set, () -> {
            client.shutdown(0, 1, TimeUnit.SECONDS);
            resources.shutdown(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        });
    }

    static LibraryClient ioredis(List<Integer> ports, Path directory) throws IOException {
        Path script = directory.resolve("ioredis-writer.js");
        try (InputStream source = LibraryClient.class.getResourceAsStream("ioredis-writer.js")) {
            Files.copy(Objects.requireNonNull(source), script);
        }
        List<String> command = new ArrayList<>(List.of(new PeerProgram("ioredis").path(), script.toString()));
        ports.forEach(port -> command.add(port.toString()));
        Process process = new ProcessBuilder(command)
                .redirectError(directory.resolve("ioredis.log").toFile())
                .start();
        BufferedReader replies = process.inputReader(StandardCharsets.UTF_8);
        Setter setter = (key, value) -> {
            process.getOutputStream().write(Latin1.bytes(key + " " + value + "\n"));
            process.getOutputStream().flush();
            return String.valueOf(replies.readLine());
        };
        return new LibraryClient(setter, () -> Processes.kill(process));
    }

    @Override
    public Object call(String key, Object... command) throws IOException {
        assertEquals("SET", command[0]);
        try {
            return setter.set(key, command[2].toString());
        } catch (JedisException | RedisException e) {
            throw new IOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        library.close();
    }
}
