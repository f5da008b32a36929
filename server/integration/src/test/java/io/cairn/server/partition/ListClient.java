package io.cairn.server.partition;

import io.cairn.server.peers.PeerConnection;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client that appends to lists or reads them. It stays with a node for as long as that node serves it, even if the
 * node is cut off, and then tries a random one.
 *
 * <p><i>Confined to its own thread.</i>
 */
final class ListClient implements Callable<Void> {
    private static final Logger LOG = LoggerFactory.getLogger(ListClient.class);
    private static final int PAUSE_MILLIS = 100;

    private final List<Host> nodes;
    private final History history;
    private final boolean writes;
    private final Random random;
    private final BooleanSupplier isRunning;

    ListClient(List<Host> nodes, History history, boolean writes, Random random, BooleanSupplier isRunning) {
        this.nodes = nodes;
        this.history = history;
        this.writes = writes;
        this.random = random;
        this.isRunning = isRunning;
    }

    @Override
    public Void call() throws InterruptedException {
        while (isRunning.getAsBoolean()) {
            try (PeerConnection node = nodes.get(random.nextInt(nodes.size())).connect()) {
                while (isRunning.getAsBoolean()) {
                    if (writes) {
                        append(node);
                    } else {
                        read(node);
                    }
                    TimeUnit.MILLISECONDS.sleep(random.nextInt(PAUSE_MILLIS));
                }
            } catch (IOException e) {
                LOG.debug("trying another node", e);
                TimeUnit.MILLISECONDS.sleep(2 * PAUSE_MILLIS);
            }
        }
        return null;
    }

    private void append(PeerConnection node) throws IOException {
        String key = history.key();
        String value = history.newValue();
        node.send("RPUSH", key, value);
        Object length = node.reply(error -> {
            history.refused(value);
            return new IOException(error);
        });
        history.appended(key, value, Integer.parseInt(Host.text(length)));
    }

    /** Reads a list from a primary. A replica may show writes that are not committed, so its replies are ignored. */
    private void read(PeerConnection node) throws IOException {
        String key = history.key();
        node.send("ROLE");
        node.send("LRANGE", key, "0", "-1");
        node.send("ROLE");
        requirePrimary(node);
        List<String> list = list(node.reply(IOException::new));
        requirePrimary(node);
        history.read(key, list);
    }

    private static void requirePrimary(PeerConnection node) throws IOException {
        if (!Host.text(node.reply(IOException::new)).startsWith("master ")) {
            throw new IOException("the node is a replica");
        }
    }

    static List<String> list(Object reply) {
        return ((List<?>) reply).stream().map(Host::text).toList();
    }
}
