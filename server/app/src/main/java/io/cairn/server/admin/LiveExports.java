package io.cairn.server.admin;

import io.cairn.platform.threads.ElasticPool;
import io.cairn.server.command.CommandException;
import io.cairn.server.execution.Worker;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/**
 * The threads of the command EXPORT. Close it after the connections, which cancels the exports, and before the engine.
 *
 * <p><i>Thread-safe.</i>
 */
public final class LiveExports implements AutoCloseable {
    /** Each export has a checkpoint, which keeps replaced files on the disk, and its own read-ahead. */
    private static final int MAX_EXPORTS = 4;

    private final ElasticPool<Runnable> pool = new ElasticPool<>("export", Worker.STACK_BYTES, () -> Runnable::run);
    private final Semaphore permits = new Semaphore(MAX_EXPORTS);

    /**
     * Starts an export, or throws if there are too many.
     *
     * @param defer suspends the client, on the calling thread
     * @param export receives the action that makes room for another export
     */
    void start(Runnable defer, Consumer<Runnable> export) {
        if (!permits.tryAcquire()) {
            throw new CommandException("TRYAGAIN " + MAX_EXPORTS + " exports are in progress");
        }
        defer.run();
        pool.add(() -> export.accept(permits::release), MAX_EXPORTS);
    }

    @Override
    public void close() {
        pool.close();
    }
}
