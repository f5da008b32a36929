package io.cairn.server.lua;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A Lua string: a sequence of arbitrary bytes.
 *
 * <p><i>Immutable.</i>
 */
public final class LuaString implements Comparable<LuaString> {
    static final LuaString EMPTY = new LuaString(new byte[0]);

    private final byte[] bytes;
    private int hash; // computed lazily; 0 until then

    private LuaString(byte[] bytes) {
        this.bytes = bytes;
    }

    /** Wraps the bytes, which must not be modified afterwards. */
    public static LuaString of(byte[] bytes) {
        return new LuaString(bytes);
    }

    /** Encodes text as UTF-8. */
    public static LuaString of(String text) {
        return new LuaString(text.getBytes(StandardCharsets.UTF_8));
    }

    static LuaString latin(String text) {
        return new LuaString(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** The bytes, which must not be modified. */
    public byte[] bytes() {
        return bytes;
    }

    /** The length in bytes. */
    public int length() {
        return bytes.length;
    }

    /** A byte, from 0 to 255. */
    int at(int index) {
        return bytes[index] & 0xFF;
    }

    LuaString part(int from, int to) {
        return from >= to ? EMPTY : from == 0 && to == bytes.length ? this : of(Arrays.copyOfRange(bytes, from, to));
    }

    /** Decodes the bytes as ISO 8859-1, one character per byte. */
    public String latin() {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    @Override
    public String toString() {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    /** The hash function of Redis's Lua, which determines the iteration order of tables. */
    @Override
    public int hashCode() {
        int known = hash;
        if (known == 0) {
            known = bytes.length;
            for (int i = bytes.length - 1; i >= 0; i--) {
                known ^= (known << 5) + (known >>> 2) + (bytes[i] & 0xFF);
            }
            hash = known;
        }
        return known;
    }

    @Override
    public boolean equals(Object other) {
        return this == other || (other instanceof LuaString string && isSame(string));
    }

    boolean isSame(LuaString other) {
        return bytes.length == other.bytes.length
                && (hash == other.hash || hash == 0 || other.hash == 0)
                && Arrays.equals(bytes, other.bytes);
    }

    @Override
    public int compareTo(LuaString other) {
        return Arrays.compareUnsigned(bytes, other.bytes);
    }
}
