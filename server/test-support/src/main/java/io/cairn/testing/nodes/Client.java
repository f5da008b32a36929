package io.cairn.testing.nodes;

import io.cairn.testing.peer.RespClient;
import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The way in which an application reaches the node that serves a key.
 *
 * <p><i>Confined to one thread.</i>
 */
public interface Client extends Closeable {
    /**
     * Returns the reply as {@link RespClient} does.
     *
     * @throws IOException if there is no reply, so that the command may or may not have been executed
     */
    @Nullable
    Object call(String key, Object... command) throws IOException;

    /** Returns the port of the node that replied last, or 0 if that is unknown. */
    default int port() {
        return 0;
    }

    @Override
    default void close() throws IOException {}
}
