package io.cairn.embedded;

import io.cairn.engine.rows.StorageException;
import io.cairn.server.Main;
import io.cairn.server.Server;
import io.cairn.server.Version;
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
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A started server. It does what {@link Main} does, except for everything that affects the process, and translates
 * internal exceptions.
 *
 * <p><i>Thread-safe.</i>
 */
record Instance(Server server) implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(Instance.class);

    /** Starts a server. SHUTDOWN calls {@code stop}. */
    static Instance start(List<List<String>> directives, Path directory, Runnable stop) throws IOException {
        try {
            Server server = Server.start(configure(directives, directory), (save, force) -> stop.run());
            LOG.info("ready to accept connections version={} port={} dir={}", Version.text(), server.port(), directory);
            return new Instance(server);
        } catch (ConfigException e) {
            throw new IllegalArgumentException("invalid configuration: " + e.getMessage(), e);
        } catch (IOException | StorageException e) {
            throw new IOException(Main.reason(e), e);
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
            throw new ConfigException("cluster-enabled needs a fixed port, or the directive cluster-port");
        }
        configuration.warnings().forEach(LOG::warn);
        new EngineSettings(configuration).warnings().forEach(LOG::warn);
        return configuration;
    }

    /** Shuts down as after SIGTERM, except that SHUTDOWN ABORT ends only the wait for the replicas. */
    @Override
    public void close() throws IOException {
        try (server) {
            server.awaitReplicas();
        }
        if (server.finalSaveFailed()) {
            throw new IOException("the final RDB save failed; the log has the cause");
        }
    }
}
