package io.cairn.server.lua;

/**
 * A value that Lua can do nothing with but compare it.
 *
 * <p><i>Immutable.</i>
 */
public final class LightData {
    /** What JSON's null is in Lua. */
    public static final LightData NULL = new LightData();

    private LightData() {}
}
