package io.cairn.server.lua;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Builds a string within a built-in function, and accounts for its work and memory.
 *
 * <p>A long text is kept in chunks. An array that doubles would take up to three times the memory that was counted.
 */
final class LuaBuffer {
    private static final int FIRST_BYTES = 32;
    private static final int CHUNK_BYTES = 8192;
    private static final int MAX_BYTES = 1 << 30;

    private final Lua lua;
    private final List<byte[]> full = new ArrayList<>(0);
    private byte[] last = new byte[FIRST_BYTES];
    private int used; // of the last chunk

    LuaBuffer(Lua lua) {
        this.lua = lua;
    }

    int size() {
        return full.size() * CHUNK_BYTES + used;
    }

    /** Appends the low byte of the argument. */
    void add(int ch) {
        if (used == last.length) {
            grow();
        }
        last[used++] = (byte) ch;
    }

    void add(LuaString part) {
        add(part.bytes(), 0, part.length());
    }

    void add(byte[] from, int start, int end) {
        lua.copy(end - start);
        for (int at = start; at < end; ) {
            if (used == last.length) {
                grow();
            }
            int count = Math.min(end - at, last.length - used);
            System.arraycopy(from, at, last, used, count);
            at += count;
            used += count;
        }
    }

    private void grow() {
        if (last.length < CHUNK_BYTES) {
            last = Arrays.copyOf(last, 4 * last.length);
            return;
        }
        if (size() >= MAX_BYTES) {
            throw lua.error("string length overflow");
        }
        lua.copy(CHUNK_BYTES);
        lua.memory.take(CHUNK_BYTES);
        full.add(last);
        last = new byte[CHUNK_BYTES];
        used = 0;
    }

    /** Returns the text, and stops counting the buffer, which must not be used afterwards. */
    LuaString string() {
        lua.memory.addString(size());
        byte[] text = new byte[size()];
        int at = 0;
        for (byte[] chunk : full) {
            System.arraycopy(chunk, 0, text, at, CHUNK_BYTES);
            at += CHUNK_BYTES;
        }
        System.arraycopy(last, 0, text, at, used);
        lua.memory.taken(lua.memory.taken() - at);
        return LuaString.of(text);
    }
}
