package io.cairn.server.peers;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The source address of connections to other servers ({@code bind-source-addr}).
 *
 * <p><i>Thread-safe.</i>
 */
public final class SourceAddress {
    private static final Logger LOG = LoggerFactory.getLogger(SourceAddress.class);

    private final Supplier<String> configured;

    /** Creates an instance that reads the setting for each connection. If it is empty, the OS chooses the address. */
    public SourceAddress(Supplier<String> configured) {
        this.configured = configured;
    }

    /**
     * Returns the local address to bind for a connection to the target. Returns null to let the OS choose, which
     * includes the case that the configured address is unusable.
     */
    public @Nullable InetSocketAddress towards(InetSocketAddress target) {
        String name = configured.get();
        if (name.isEmpty()) {
            return null;
        }
        try (Socket trial = new Socket()) {
            InetAddress address = InetAddress.getByName(name);
            if (target.getAddress() != null && target.getAddress().getClass() != address.getClass()) {
                return null; // The address families differ.
            }
            trial.bind(new InetSocketAddress(address, 0));
            return new InetSocketAddress(address, 0);
        } catch (IOException e) {
            LOG.warn(
                    "cannot use bind-source-addr; using the default source address instead address={} reason={}",
                    name,
                    e.getMessage());
            return null;
        }
    }
}
