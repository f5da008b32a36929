package io.cairn.embedded;

import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.rows.StorageException;
import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Clock;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.Main;
import io.cairn.server.Server;
import io.cairn.server.Version;
import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.Topology;
import io.cairn.server.command.CommandException;
import io.cairn.server.config.ClusterDirectives;
import io.cairn.server.config.ConfigException;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.ConfigLine;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.EngineSettings;
import io.cairn.server.config.TlsDirectives;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A started server. It does what {@link Main} does, except for everything that affects the process, and translates
 * internal exceptions. {@link PrivateLoader} loads it, so it shares only types of the JDK with the rest of this package.
 *
 * <p><i>Thread-safe.</i>
 */
record Instance(Server server) implements Closeable, IntSupplier, Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(Instance.class);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long EXPIRY_TIMEOUT_MILLIS = 60_000;

    /** The system's clocks, with the wall time ahead of it by a number of milliseconds. */
    private record AdvancedClock(LongSupplier aheadMillis) implements Clock {
        @Override
        public long wallMillis() {
            return Clock.SYSTEM.wallMillis() + aheadMillis.getAsLong();
        }

        @Override
        public long wallMicros() {
            return Clock.SYSTEM.wallMicros() + 1000 * aheadMillis.getAsLong();
        }

        @Override
        public long monotonicNanos() {
            return Clock.SYSTEM.monotonicNanos();
        }
    }

    /** Starts a server. SHUTDOWN calls {@code stop}. */
    static Instance start(
            List<List<String>> directives,
            Path directory,
            boolean ownsAllSlots,
            LongSupplier aheadMillis,
            Runnable stop)
            throws IOException {
        try {
            Server server = Server.start(
                    configure(directives, directory),
                    (save, force) -> stop.run(),
                    StepObserver.NONE,
                    null,
                    new AdvancedClock(aheadMillis));
            if (ownsAllSlots) {
                try {
                    serveAllSlots(server);
                } catch (IOException | RuntimeException | Error e) {
                    try (server) {
                        throw e;
                    }
                }
            }
            LOG.info("ready to accept connections version={} port={} dir={}", Version.text(), server.port(), directory);
            return new Instance(server);
        } catch (ConfigException e) {
            throw new IllegalArgumentException("invalid configuration: " + e.getMessage(), e);
        } catch (IOException | StorageException | CommandException e) {
            throw new IOException(Main.reason(e), e);
        } catch (NoClassDefFoundError e) {
            throw new IOException(
                    "the configuration needs a library that is excluded from the dependencies of cairn-embedded: "
                            + e.getMessage(),
                    e);
        }
    }

    /** Returns when the server is a cluster of one node that accepts commands. */
    private static void serveAllSlots(Server server) throws IOException {
        ClusterControl cluster = server.cluster();
        if (cluster == null || cluster.topology().nodes().size() > 1) {
            throw new IOException("cluster() needs cluster-enabled yes, and a directory that knows no other nodes");
        }
        BitSet unassigned = new BitSet();
        for (int slot = 0; slot < Topology.SLOTS; slot++) {
            unassigned.set(slot, cluster.topology().owner(slot) == null);
        }
        if (!unassigned.isEmpty()) {
            cluster.addSlots(unassigned);
        }
        long deadline = Stopwatch.nanos() + TimeUnit.MINUTES.toNanos(3);
        while (cluster.topology().state() != Topology.State.OK) {
            if (Stopwatch.nanos() - deadline > 0) {
                throw new IOException("the cluster did not become ready; the log has the cause");
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    /** Returns the port. */
    @Override
    public int getAsInt() {
        return server.port();
    }

    /** Deletes the expired keys and fields, on another thread, because an interrupt would close the server's files. */
    @Override
    public synchronized void run() {
        try {
            if (!Threads.call(
                    "expiry", 0, () -> server.engine().janitor().expiry().deleteExpired(EXPIRY_TIMEOUT_MILLIS))) {
                throw new IOException("writes are paused or refused, or a script is running");
            }
        } catch (IOException | StorageException e) {
            throw new IllegalStateException("the expired keys could not be deleted: " + e.getMessage(), e);
        }
    }

    private static Configuration configure(List<List<String>> directives, Path directory) {
        Configuration configuration = Configuration.embedded();
        ConfigFile.loadLines(
                configuration,
                directives.stream()
                        .map(words -> new ConfigLine("the builder", 0, String.join(" ", words), words))
                        .toList());
        configuration.note(Directives.DIR, directory.toString());
        boolean hasPort = configuration.number(Directives.PORT) > 0
                || configuration.number(TlsDirectives.PORT) > 0
                || configuration.number(ClusterDirectives.PORT) > 0;
        if (configuration.isYes(ClusterDirectives.ENABLED) && !hasPort) {
            throw new ConfigException(
                    "cluster-enabled needs a fixed port, or the directive cluster-port; or call cluster()");
        }
        configuration.warnings().forEach(LOG::warn);
        new EngineSettings(configuration).warnings().forEach(LOG::warn);
        return configuration;
    }

    /** Shuts down as after SIGTERM, except that SHUTDOWN ABORT ends only the wait for the replicas. */
    @Override
    public synchronized void close() throws IOException {
        try (server) {
            server.awaitReplicas();
        }
        if (server.finalSaveFailed()) {
            throw new IOException("the final RDB save failed; the log has the cause");
        }
    }
}
