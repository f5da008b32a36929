package io.cairn.replication.replica;

import io.cairn.engine.directory.Staging;
import io.cairn.platform.threads.Threads;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Runs the background work on a new generation, reports its failures, and stops it.
 *
 * <p><i>Thread-safe.</i>
 */
final class StagingTasks {
    interface Work {
        void run() throws IOException;
    }

    private final Executor threads;
    private final Staging staging;
    private final Consumer<Exception> onFailure;
    private int running; // guarded by this
    private volatile boolean isStopped;

    StagingTasks(Executor threads, Staging staging, Consumer<Exception> onFailure) {
        this.threads = threads;
        this.staging = staging;
        this.onFailure = onFailure;
    }

    void execute(Work work) {
        threads.execute(() -> {
            if (!enter()) {
                return;
            }
            try {
                work.run();
            } catch (IOException | RuntimeException e) {
                onFailure.accept(e);
            } catch (Error e) {
                onFailure.accept(new IOException("cannot load the snapshot: " + e, e));
            } finally {
                leave();
            }
        });
    }

    private synchronized boolean enter() {
        if (isStopped) {
            return false;
        }
        running++;
        return true;
    }

    private synchronized void leave() {
        running--;
        notifyAll();
    }

    boolean isStopped() {
        return isStopped;
    }

    void requireRunning() throws IOException {
        if (isStopped) {
            throw new InterruptedIOException("loading the snapshot was cancelled");
        }
    }

    /** Stops the work, and waits until no thread uses the generation. */
    void stop() {
        isStopped = true;
        staging.cancel();
        synchronized (this) {
            Threads.waitWhile(this, () -> running > 0);
        }
    }
}
