package io.cairn.embedded;

import io.cairn.platform.files.LocalFiles;
import java.io.Closeable;
import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A Cairn server inside this JVM. Clients connect to it over TCP, as to any Redis server.
 *
 * <pre>{@code
 * try (EmbeddedCairn cairn = EmbeddedCairn.builder().start();
 *         Jedis jedis = new Jedis(cairn.host(), cairn.port())) {
 *     jedis.set("greeting", "hello");
 * }
 * }</pre>
 *
 * <p>The server runs, and keeps the JVM alive, until it is closed or a client sends SHUTDOWN. It never exits the JVM,
 * installs no signal handlers or shutdown hooks, and logs through SLF4J. Several servers can run at once.
 *
 * <p>TLS follows the host's settings of the JDK, so TLS 1.2 clients can renegotiate unless the host sets
 * {@code jdk.tls.rejectClientInitiatedRenegotiation}. Loading a certificate that the JDK rejects makes Bouncy Castle
 * accept empty issuers in the whole JVM.
 *
 * <p>The server calls {@code System.gc()} only for {@code MEMORY PURGE}.
 *
 * <p><i>Thread-safe.</i>
 */
public final class EmbeddedCairn implements Closeable {
    private static final String HOST = "127.0.0.1";
    private static final int BIND_ATTEMPTS = 3;

    private final Lifecycle<Closeable> lifecycle;
    private final int port;
    private final Path directory;
    private final boolean isTemporary;
    private final List<List<String>> directives;
    private final SharedClock clock;
    private final Runnable deleteExpired;

    private EmbeddedCairn(Builder builder, Path directory) throws IOException {
        this.directory = directory;
        this.isTemporary = builder.directory == null;
        this.directives = builder.lines();
        this.clock = builder.primaryClock == null ? new SharedClock() : builder.primaryClock;
        this.lifecycle = new Lifecycle<>(stop -> startInstance(builder.isCluster, stop));
        Closeable instance = lifecycle.start();
        this.port = ((IntSupplier) instance).getAsInt();
        this.deleteExpired = () -> {
            if (lifecycle.isRunning()) {
                ((Runnable) instance).run();
            }
        };
        clock.join(deleteExpired);
    }

    /** Calls {@code Instance.start} across the border of the class loaders. */
    private Closeable startInstance(boolean isCluster, Runnable stop) throws IOException {
        try {
            Class<?> instance = PrivateLoader.load("io.cairn.embedded.Instance");
            MethodType type = MethodType.methodType(
                    instance, List.class, Path.class, boolean.class, LongSupplier.class, Runnable.class);
            MethodHandle start = MethodHandles.privateLookupIn(instance, MethodHandles.lookup())
                    .findStatic(instance, "start", type);
            LongSupplier ahead = clock::aheadMillis;
            return (Closeable) start.invoke(directives, directory, isCluster, ahead, stop);
        } catch (IOException | RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new LinkageError("the jar of cairn-embedded is incomplete", e);
        }
    }

    /** Returns a builder for a server on a free port, with its data in a temporary directory. */
    public static Builder builder() {
        return new Builder();
    }

    /** The address for clients in this program, 127.0.0.1. */
    public String host() {
        return HOST;
    }

    /** The port on which the server started to listen. */
    public int port() {
        return port;
    }

    /** The address as {@code redis://127.0.0.1:port}, without credentials. */
    public URI uri() {
        return URI.create("redis://" + HOST + ":" + port);
    }

    /** The absolute path of the data directory. */
    public Path directory() {
        return directory;
    }

    /**
     * Advances the server's wall clock, so that a test of a TTL need not sleep. A command that is sent afterwards does
     * not see the keys that have then expired. TIME and stream IDs follow, while timeouts, such as that of BLPOP, still
     * run in real time. A primary and its {@link Builder#replicaOf replicas} share one clock.
     *
     * @throws IllegalArgumentException if the duration is negative, or would put the clock more than 1,000 years ahead
     */
    public void advanceClock(Duration duration) {
        clock.advance(duration);
    }

    /**
     * Undoes {@link #advanceClock}: deletes the keys and hash fields that have expired, so that they do not return, and
     * sets the clock back to the real time. Other keys keep their absolute expiry times. It applies to all servers that
     * share the clock, and replicas receive the deletions asynchronously. If the clock is not ahead, it has no effect.
     *
     * @throws IllegalStateException if the keys cannot be deleted within a minute; the clock is then unchanged
     */
    public void resetClock() {
        clock.reset();
    }

    /** Returns false once the server has stopped, after {@link #close}, SHUTDOWN or the failure of one of its threads. */
    public boolean isRunning() {
        return lifecycle.isRunning();
    }

    /**
     * Lets the replicas catch up, closes all connections, makes the data durable and releases the port and the
     * directory. A temporary directory is deleted. The call cannot be interrupted, and further calls have no effect.
     *
     * @throws IOException if the shutdown failed, or if the server had stopped because one of its threads failed
     */
    @Override
    public synchronized void close() throws IOException {
        clock.leave(deleteExpired);
        try {
            lifecycle.stop();
        } catch (IOException e) {
            cleanUp(directory, isTemporary, e);
            throw e;
        }
        cleanUp(directory, isTemporary);
    }

    private static void cleanUp(Path directory, boolean isTemporary) throws IOException {
        if (isTemporary) {
            LocalFiles.deleteRecursively(directory);
        }
    }

    private static void cleanUp(Path directory, boolean isTemporary, Throwable failure) {
        try {
            cleanUp(directory, isTemporary);
        } catch (IOException e) {
            failure.addSuppressed(e);
        }
    }

    @Override
    public String toString() {
        return "Cairn at " + HOST + ":" + port + " in " + directory;
    }

    /**
     * The settings of a server. One builder can start several servers.
     *
     * <p><i>Confined to one thread until it is configured.</i>
     */
    public static final class Builder {
        private static final String LOGGING = "the host configures logging, through SLF4J";
        private static final String PROCESS = "the process belongs to the host";
        private static final Map<String, String> REFUSED = Map.of(
                "dir", "call directory(Path)",
                "port", "call port(int)",
                "include", "set each directive of the file",
                "logfile", LOGGING,
                "loglevel", LOGGING,
                "daemonize", PROCESS,
                "pidfile", PROCESS,
                "supervised", PROCESS);

        private final List<List<String>> directives = new ArrayList<>();
        private @Nullable Path directory;
        private int port;
        private boolean isCluster;
        private @Nullable SharedClock primaryClock;
        private List<List<String>> primaryPassword = List.of();

        private Builder() {
            directive("bind", HOST);
            directive("io-threads", "1");
        }

        /** Keeps the data in this directory, which is created if necessary and is never deleted. */
        public Builder directory(Path directory) {
            this.directory = directory.toAbsolutePath().normalize();
            return this;
        }

        /**
         * Listens on this port. The default, 0, selects a free one.
         *
         * @throws IllegalArgumentException if the port is not between 0 and 65535
         */
        public Builder port(int port) {
            if (port < 0 || port > 65_535) {
                throw new IllegalArgumentException("port must be between 0 and 65535, not " + port);
            }
            this.port = port;
            return this;
        }

        /**
         * Adds a line of the configuration file, such as {@code directive("appendfsync", "always")}. Each value is one
         * argument and needs no quotes. {@link #start} validates the line.
         *
         * @throws IllegalArgumentException if the directive does not apply to an embedded server
         */
        public Builder directive(String name, String... values) {
            String remedy = REFUSED.get(name.toLowerCase(Locale.ROOT));
            if (remedy != null) {
                throw new IllegalArgumentException("an embedded server has no directive " + name + ": " + remedy);
            }
            directives.add(
                    Stream.concat(Stream.of(name), List.of(values).stream()).toList());
            return this;
        }

        /**
         * Makes the server a replica of another one. It synchronizes in the background after {@link #start}. If the
         * primary was started with {@code requirepass}, that is the default of {@code masterauth}.
         */
        public Builder replicaOf(EmbeddedCairn primary) {
            primaryClock = primary.clock;
            primaryPassword = primary.directives.stream()
                    .filter(line -> line.get(0).equalsIgnoreCase("requirepass"))
                    .map(line -> List.of("masterauth", line.get(1)))
                    .toList();
            return directive("replicaof", primary.host(), Integer.toString(primary.port()));
        }

        /** Makes the server a cluster of one node, which serves all slots when {@link #start} returns. */
        public Builder cluster() {
            isCluster = true;
            return this;
        }

        /** Returns all directives. Those that the methods imply come first, so that explicit ones override them. */
        private List<List<String>> lines() throws IOException {
            List<List<String>> lines = new ArrayList<>(primaryPassword);
            if (isCluster) {
                lines.add(List.of("cluster-enabled", "yes"));
                lines.add(List.of("cluster-announce-ip", HOST));
                try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                    lines.add(List.of("cluster-port", Integer.toString(free.getLocalPort())));
                }
            }
            lines.addAll(directives);
            lines.add(List.of("port", Integer.toString(port)));
            return lines;
        }

        /**
         * Starts a server, and returns when it has recovered its data and accepts commands. The call cannot be
         * interrupted.
         *
         * @throws IllegalArgumentException if a directive is unknown or has an invalid value
         * @throws IOException if the directory is locked, corrupt or not writable, if the port is in use, if a
         *     library cannot be loaded, or if {@link #cluster} cannot take the slots
         */
        public EmbeddedCairn start() throws IOException {
            boolean isTemporary = directory == null;
            Path path = directory == null ? Files.createTempDirectory("cairn-").toAbsolutePath() : directory;
            try {
                return startIn(path);
            } catch (IOException | RuntimeException | Error e) {
                cleanUp(path, isTemporary, e);
                throw e;
            }
        }

        /** Another socket can take the free port of the cluster bus before the server binds it. Each attempt has a new one. */
        private EmbeddedCairn startIn(Path path) throws IOException {
            for (int attempt = 1; ; attempt++) {
                try {
                    return new EmbeddedCairn(this, path);
                } catch (IOException e) {
                    boolean isTaken = Stream.<Throwable>iterate(e, Objects::nonNull, Throwable::getCause)
                            .anyMatch(BindException.class::isInstance);
                    if (!isCluster || !isTaken || attempt == BIND_ATTEMPTS) {
                        throw e;
                    }
                }
            }
        }
    }
}
