package io.cairn.server.lua;

/**
 * Monitors running Lua code and can abort it.
 *
 * <p><i>Confined to the thread that runs the state.</i>
 */
public interface Watch {
    /**
     * Called periodically, at intervals proportional to the work done.
     *
     * @throws RuntimeException other than {@link LuaError} to abort the code; Lua code cannot catch it
     */
    void check();

    /**
     * Called before a single operation that takes about as long as copying the given number of bytes.
     *
     * @throws RuntimeException as {@link #check}
     */
    void checkAllocation(long bytes);

    /**
     * Called when the memory in use has passed the last threshold.
     *
     * @param bytes the bytes in use, including a pending allocation
     * @return the threshold for the next call
     * @throws RuntimeException as {@link #check}
     */
    long holds(long bytes);
}
