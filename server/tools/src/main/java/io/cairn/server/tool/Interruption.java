package io.cairn.server.tool;

import io.cairn.platform.threads.Threads;
import java.util.concurrent.locks.LockSupport;

/**
 * An action that runs if the process is interrupted by a signal while this object is open.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Interruption implements AutoCloseable {
    private final Thread hook;

    private Interruption(Thread hook) {
        this.hook = hook;
    }

    /** Registers the action. */
    public static Interruption runs(Runnable action) {
        Thread hook = Threads.create("interrupt-hook", action);
        Runtime.getRuntime().addShutdownHook(hook);
        return new Interruption(hook);
    }

    /** Cancels the action. If the process is already exiting, waits for that, so that nothing more is reported. */
    @Override
    public void close() {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException exiting) {
            while (true) {
                LockSupport.park();
            }
        }
    }
}
