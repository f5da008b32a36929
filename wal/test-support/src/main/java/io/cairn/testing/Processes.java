package io.cairn.testing;

/**
 * Ends child processes.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Processes {
    private Processes() {}

    /**
     * Kills a process and waits for its exit. After an earlier exit, {@link Process#onExit} would wait for whatever
     * process or thread has since been given the same ID.
     */
    public static void kill(Process process) {
        if (process.isAlive()) {
            process.destroyForcibly().onExit().join();
        }
    }
}
