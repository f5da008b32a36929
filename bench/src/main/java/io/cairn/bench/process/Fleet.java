package io.cairn.bench.process;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The servers of one benchmark, each in a directory with its name. Closing the fleet kills them.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class Fleet implements AutoCloseable {
    private final Scratch scratch;
    private final boolean isTemporary;
    private final List<ServerProcess> servers = new ArrayList<>();

    /** Uses a temporary directory, which is deleted with the fleet. */
    public Fleet() throws IOException {
        scratch = Scratch.create();
        isTemporary = true;
    }

    /** Uses a directory that remains. */
    public Fleet(Path directory) {
        scratch = new Scratch(directory);
        isTemporary = false;
    }

    public Scratch scratch() {
        return scratch;
    }

    /** Returns the servers in the order in which they were added. */
    public List<ServerProcess> servers() {
        return List.copyOf(servers);
    }

    /** Prepares a server with a memory limit in MiB, or 0 for none. */
    public ServerProcess add(Product product, long megabytes) throws IOException, InterruptedException {
        ServerProcess server = product.server(scratch.directory(product.name()), megabytes);
        servers.add(server);
        return server;
    }

    /** Starts a server without a memory limit. */
    public ServerProcess start(Product product) throws IOException, InterruptedException {
        ServerProcess server = add(product, 0);
        server.start();
        return server;
    }

    @Override
    public void close() throws IOException {
        for (ServerProcess server : servers) {
            server.close();
        }
        if (isTemporary) {
            scratch.close();
        }
    }
}
