package io.cairn.server.replication;

import io.cairn.platform.files.StateFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The nodes that have replicated from this one or that it has replicated from, and which may therefore have a copy of
 * its data. They are remembered across restarts, because a node may be stopped for a long time.
 *
 * <pre>
 *   PEERS := ( ( 'replica' | 'backup follower' | 'former primary' ) ' at ' address LF )*      the newest last
 * </pre>
 *
 * <p>The file is written in the background, and only when a peer is new or the last attempt has failed.
 * A line that cannot be read still stands for a
 * peer.
 *
 * <p><i>Thread-safe.</i>
 */
final class KnownPeers {
    private static final Logger LOG = LoggerFactory.getLogger(KnownPeers.class);
    private static final String FILE = "PEERS";
    private static final int MAX_PEERS = 8;
    private static final Pattern PEER = Pattern.compile("[a-z ]+ at [!-~]{1,300}");
    private static final String UNKNOWN = "node at ?";

    private final StateFile file;
    private final Executor threads;
    private final Object writing = new Object();
    private volatile List<String> peers;
    private volatile boolean hasWriteFailed;

    /** @param threads runs each blocking task on its own thread */
    KnownPeers(Path directory, Executor threads) {
        this.file = new StateFile(directory.resolve(FILE));
        this.threads = threads;
        this.peers = read(file);
    }

    private static List<String> read(StateFile file) {
        try {
            return Objects.requireNonNullElse(file.read(StandardCharsets.ISO_8859_1), "")
                    .lines()
                    .filter(line -> !line.isBlank())
                    .map(line -> PEER.matcher(line).matches() ? line : UNKNOWN)
                    .distinct()
                    .limit(MAX_PEERS)
                    .toList();
        } catch (IOException e) {
            LOG.warn("cannot read the list of known peers file={} reason=\"{}\"", file, e.toString());
            return List.of(UNKNOWN);
        }
    }

    /** The peers, each as in {@code replica at 10.0.0.2:6379}. */
    List<String> all() {
        return peers;
    }

    /** Records a peer without blocking. The port is 0 if it has none. */
    synchronized void add(String role, String host, int port) {
        String peer = role + " at " + host.replaceAll("[^!-~]", "?") + (port > 0 ? ":" + port : "");
        boolean isNew = !peers.contains(peer);
        if (isNew) {
            List<String> next = new ArrayList<>(peers.subList(Math.max(0, peers.size() + 1 - MAX_PEERS), peers.size()));
            next.add(peer);
            peers = List.copyOf(next);
        }
        if (isNew || hasWriteFailed) {
            hasWriteFailed = false;
            threads.execute(this::write);
        }
    }

    private void write() {
        synchronized (writing) {
            try {
                file.write(String.join("\n", peers) + "\n");
            } catch (IOException e) {
                hasWriteFailed = true;
                LOG.warn("cannot write the list of known peers file={} reason=\"{}\"", file, e.toString());
            }
        }
    }
}
