package io.cairn.server.cluster.service;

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
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.exceptions.JedisException;

/**
 * An application that adds 0, 1, 2 and so on to the set that has its library's name, and repeats a write that fails. The
 * libraries are unmodified, and have the settings that {@code docs/failover.md} recommends.
 *
 * <p><i>Thread-safe.</i>
 */
final class LibraryWriter implements AutoCloseable {
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** What the application has experienced since the last observation. */
    record Observation(long longestPauseMillis, List<String> errors) {}

    final String name;
    private final List<String> errors = new ArrayList<>();
    private Thread thread = new Thread(() -> {});
    private Runnable release = () -> {};
    private volatile boolean isClosed;
    private long acknowledged;
    private long lastNanos = System.nanoTime();
    private long longestNanos;

    private LibraryWriter(String name) {
        this.name = name;
    }

    static LibraryWriter jedis(List<Integer> ports) {
        var client = redis.clients.jedis.RedisClusterClient.builder()
                .nodes(ports.stream()
                        .map(port -> new HostAndPort("127.0.0.1", port))
                        .collect(Collectors.toSet()))
                .maxTotalRetriesDuration(Duration.ofSeconds(1))
                .build();
        return new LibraryWriter("jedis").write(value -> client.sadd("jedis", value), client::close);
    }

    static LibraryWriter lettuce(List<Integer> ports) {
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
        return new LibraryWriter("lettuce").write(value -> connection.sync().sadd("lettuce", value), () -> {
            client.shutdown(0, 1, TimeUnit.SECONDS);
            resources.shutdown(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        });
    }

    static LibraryWriter ioredis(List<Integer> ports, Path directory) throws IOException {
        Path script = directory.resolve("ioredis-writer.js");
        try (InputStream source = LibraryWriter.class.getResourceAsStream("ioredis-writer.js")) {
            Files.copy(Objects.requireNonNull(source), script);
        }
        List<String> command = new ArrayList<>(List.of(new PeerProgram("ioredis").path(), script.toString()));
        ports.forEach(port -> command.add(port.toString()));
        Process process = new ProcessBuilder(command)
                .redirectError(directory.resolve("ioredis.log").toFile())
                .start();
        LibraryWriter writer = new LibraryWriter("ioredis");
        return writer.start(() -> writer.read(process), () -> process.toHandle().destroy());
    }

    private void read(Process process) {
        try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = lines.readLine(); line != null && !isClosed; line = lines.readLine()) {
                if (line.equals("OK")) {
                    succeeded();
                } else {
                    failed(line);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private LibraryWriter write(Consumer<String> add, Runnable closing) {
        return start(
                () -> {
                    while (!isClosed) {
                        try {
                            add.accept(Long.toString(acknowledged()));
                            succeeded();
                        } catch (JedisException | RedisException e) {
                            failed(e.toString());
                        }
                        LockSupport.parkNanos(PAUSE_NANOS);
                    }
                },
                closing);
    }

    private LibraryWriter start(Runnable work, Runnable closing) {
        release = closing;
        thread = new Thread(work, name);
        thread.start();
        return this;
    }

    private synchronized void succeeded() {
        long now = System.nanoTime();
        longestNanos = Math.max(longestNanos, now - lastNanos);
        lastNanos = now;
        acknowledged++;
    }

    private synchronized void failed(String error) {
        errors.add(error);
    }

    /** Returns the number of acknowledged writes, which is also the next value. */
    synchronized long acknowledged() {
        return acknowledged;
    }

    synchronized Observation observe() {
        Observation seen = new Observation(TimeUnit.NANOSECONDS.toMillis(longestNanos), List.copyOf(errors));
        longestNanos = 0;
        errors.clear();
        return seen;
    }

    @Override
    public void close() {
        isClosed = true;
        release.run();
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
