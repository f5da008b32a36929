package io.cairn.server;

import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.server.config.ClusterDirectives;
import io.cairn.server.config.ConfigException;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How the files and sockets that the system lets this process have open are shared out. Clients get what is left: where the server itself finds
 * none, it can write neither log nor rows.
 *
 * <p><i>Immutable.</i>
 *
 * @param limit what the system allows ({@code ulimit -n})
 * @param ofRows for files of rows: those in use, and those of a snapshot
 * @param ofNodes for the other nodes of a cluster
 * @param ofClients the rest
 */
record Descriptors(long limit, long ofRows, int ofNodes, long ofClients) {
    private static final Logger LOG = LoggerFactory.getLogger(Descriptors.class);

    /** For the log, event loops, replicas' readers, links to other servers, files that are written now and then. */
    private static final int OWN = 64;

    private static final int NODES_PART = 8;
    private static final int NODES_MOST = 1024;

    static Descriptors of(long limit, boolean isNode) {
        long rows = 2L * RocksOptions.openFiles(limit);
        int nodes = isNode ? (int) Math.min(NODES_MOST, limit / NODES_PART) : 0;
        return new Descriptors(limit, rows, nodes, limit - OWN - rows - nodes);
    }

    /** Connections of the bus of which nothing is known. */
    int strangersMost() {
        return Math.max(1, ofNodes / 4);
    }

    /** Those of this process, by which {@code maxclients} is lowered where it is too high. */
    static Descriptors share(Configuration configuration) throws IOException {
        Descriptors shares = of(RocksOptions.descriptors(), configuration.isYes(ClusterDirectives.ENABLED));
        long most = shares.ofClients();
        if (most < 1) {
            throw new IOException("this process may have " + shares.limit() + " files open, and needs "
                    + (shares.limit() - most + 1) + " at least: raise that (ulimit -n)");
        }
        long wanted = configuration.number(Directives.MAXCLIENTS);
        if (wanted > most) {
            LOG.warn(
                    "maxclients is lowered, since this process may have {} files open: raise that for more clients (ulimit -n) wanted={} maxclients={}",
                    shares.limit(),
                    wanted,
                    most);
            configuration.note(Directives.MAXCLIENTS, Long.toString(most));
        }
        configuration.follow(Directives.MAXCLIENTS, value -> {
            if (Long.parseLong(value) > most) {
                throw new ConfigException(
                        "The operating system is not able to handle the specified number of clients, try with " + most);
            }
        });
        return shares;
    }
}
