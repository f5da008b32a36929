package io.cairn.testing.nodes;

import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A client that stays with a node for as long as that node serves it, even if it is cut off. After an error reply, a
 * timeout or {@link #close}, the next command goes to another node.
 *
 * <p><i>Confined to one thread.</i>
 */
public final class StickyClient implements Client {
    private final IntSupplier nextPort;
    private final int timeoutMillis;
    private @Nullable RespClient connection;
    private int port;

    /** Takes the port of each new connection from {@code nextPort}, which returns -1 if it knows none. */
    public StickyClient(IntSupplier nextPort, int timeoutMillis) {
        this.nextPort = nextPort;
        this.timeoutMillis = timeoutMillis;
    }

    /** Returns a client that tries the nodes in turn. */
    public static StickyClient of(List<Node> nodes, int timeoutMillis) {
        AtomicInteger next = new AtomicInteger();
        return new StickyClient(
                () -> nodes.get(next.getAndIncrement() % nodes.size()).port(), timeoutMillis);
    }

    @Override
    public @Nullable Object call(String key, Object... command) throws IOException {
        if (connection == null) {
            port = nextPort.getAsInt();
            if (port < 0) {
                throw new IOException("no primary is known");
            }
            connection = new RespClient(port, timeoutMillis);
        }
        try {
            Object reply = connection.call(command);
            if (reply instanceof RespClient.Failure) {
                close();
            }
            return reply;
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    @Override
    public int port() {
        return port;
    }

    @Override
    public void close() throws IOException {
        RespClient open = connection;
        connection = null;
        if (open != null) {
            open.close();
        }
    }
}
