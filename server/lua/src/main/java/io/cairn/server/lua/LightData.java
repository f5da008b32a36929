package io.cairn.server.lua;

/**
 * A light userdata: an opaque value that Lua code can only compare.
 *
 * <p><i>Immutable.</i>
 */
public final class LightData {
    /** The Lua representation of JSON null. */
    public static final LightData NULL = new LightData();

    private LightData() {}
}
