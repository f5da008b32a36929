package io.cairn.server.lua;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Accounts for the heap that the values of a Lua state occupy.
 *
 * <p>Allocations are added up. When the sum passes a threshold, the reachable values are measured and the {@link Watch}
 * is notified.
 */
final class Memory {
    private static final long FIRST_CHECK_BYTES = 1 << 20;
    private static final int STRING_BYTES = 40;
    private static final int FUNCTION_BYTES = 64;
    private static final int FRAME_BYTES = 96;
    private static final int SLOT_BYTES = 8;

    private final Watch watch;
    private final Consumer<Memory> roots; // calls reach for every root of the state
    private final Deque<Object> pending = new ArrayDeque<>();
    private long counted;
    private long taken;
    private long next = FIRST_CHECK_BYTES;
    private int mark;
    private boolean isMeasuring;

    Memory(Watch watch, Consumer<Memory> roots) {
        this.watch = watch;
        this.roots = roots;
    }

    /** An upper bound of the bytes in use, which may include garbage. */
    long bytes() {
        return counted;
    }

    void addString(long length) {
        add(length + STRING_BYTES);
    }

    /** Must be called before allocating the given number of bytes. */
    void add(long bytes) {
        counted += bytes;
        if (counted > next) {
            counted = measure() + bytes;
            next = watch.holds(counted);
        }
    }

    /** Like {@link #add}, for temporary memory of a built-in function, which a measurement cannot reach. */
    void take(long bytes) {
        add(bytes);
        taken += bytes;
    }

    long taken() {
        return taken;
    }

    /** Restores the amount of temporary memory after a built-in function has returned. */
    void taken(long before) {
        taken = before;
    }

    /** Measures the reachable values. */
    long measure() {
        if (isMeasuring) {
            return counted;
        }
        isMeasuring = true;
        try {
            mark++;
            counted = taken;
            roots.accept(this);
            for (Object value = pending.poll(); value != null; value = pending.poll()) {
                follow(value);
            }
            next = Math.max(FIRST_CHECK_BYTES, counted * 2);
            return counted;
        } finally {
            pending.clear();
            isMeasuring = false;
        }
    }

    void reach(@Nullable Object value) {
        if (value instanceof LuaString string) {
            counted += string.length() + STRING_BYTES;
        } else if (value instanceof LuaTable table) {
            if (table.mark != mark) {
                table.mark = mark;
                pending.add(table);
            }
        } else if (value instanceof Closure function) {
            if (function.mark != mark) {
                function.mark = mark;
                pending.add(function);
            }
        } else if (value instanceof Coroutine thread) {
            if (thread.mark != mark) {
                thread.mark = mark;
                pending.add(thread);
            }
        } else if (value instanceof Builtin function) {
            if (function.held != null && function.mark != mark) {
                function.mark = mark;
                pending.add(function);
            }
        } else if (value instanceof Globals globals) {
            if (globals.mark != mark) {
                globals.mark = mark;
                counted += globals.codeBytes;
                reach(globals.table);
            }
        } else if (value instanceof Proxy proxy) {
            counted += FUNCTION_BYTES;
            reach(proxy.metatable);
        } else if (value instanceof Cell cell && cell.mark != mark) {
            cell.mark = mark;
            reach(cell.value);
        }
    }

    void reach(@Nullable Object[] values) {
        for (Object value : values) {
            reach(value);
        }
    }

    void reach(@Nullable Frame innermost) {
        for (Frame frame = innermost; frame != null; frame = frame.caller) {
            counted += FRAME_BYTES + (long) frame.registers.length * SLOT_BYTES;
            reach(frame.function);
            reach(frame.registers);
            reach(frame.varargs);
            reach(frame.open);
        }
    }

    private void follow(Object value) {
        if (value instanceof LuaTable table) {
            counted += table.bytes();
            reach(table.metatable());
            reach(table.list());
            reach(table.keys());
            reach(table.values());
        } else if (value instanceof Closure function) {
            counted += FUNCTION_BYTES;
            reach(function.outer);
            reach(function.globals);
        } else if (value instanceof Builtin function) {
            counted += FUNCTION_BYTES;
            reach(function.held);
        } else if (value instanceof Coroutine thread) {
            counted += FUNCTION_BYTES;
            reach(thread.function());
            reach(thread.frame());
        }
    }
}
