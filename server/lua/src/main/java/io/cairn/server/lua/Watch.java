package io.cairn.server.lua;

/**
 * What keeps an eye on code that runs.
 *
 * <p><i>Confined to the thread that runs the state.</i>
 */
public interface Watch {
    /**
     * Called again and again, the sooner the more is done.
     *
     * @throws RuntimeException other than {@link LuaError}, to end the code: it cannot be caught in Lua
     */
    void look();

    /**
     * Called before so much is done at once as takes about as long as to copy so many bytes.
     *
     * @throws RuntimeException as {@link #look}
     */
    void lookAhead(long bytes);

    /**
     * Called when what Lua holds has grown much.
     *
     * @param bytes what it holds, or is about to
     * @return from how many on this is called again
     * @throws RuntimeException as {@link #look}
     */
    long holds(long bytes);
}
