package io.cairn.server.lua;

import org.jspecify.annotations.Nullable;

/**
 * The semantics of operations on values: indexing, arithmetic, comparison and the errors that they raise.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
abstract class Operations {
    private static final int MAX_INDIRECT = 100;

    final Watch watch;
    final Memory memory;
    final Frame bottom = new Frame(null, null);
    Frame frame = bottom; // the innermost frame; leaf Java functions have none

    @Nullable
    LuaTable stringMetatable;

    private @Nullable LuaError handled;

    Operations(Watch watch) {
        this.watch = watch;
        this.memory = new Memory(watch, this::reach);
    }

    /** Passes all roots to a heap measurement. */
    abstract void reach(Memory counted);

    /** Must be called before scanning or producing the given number of bytes. */
    abstract void copy(long bytes);

    /** Calls a metamethod. */
    abstract @Nullable Object[] handle(@Nullable Object function, @Nullable Object... args);

    @Nullable
    Object first(@Nullable Object[] results) {
        return results.length == 0 ? null : results[0];
    }

    // ---- operations

    @Nullable
    Object metamethod(@Nullable Object value, LuaString event) {
        LuaTable metatable = metatable(value);
        return metatable == null ? null : metatable.get(event);
    }

    @Nullable
    LuaTable metatable(@Nullable Object value) {
        if (value instanceof LuaTable table) {
            return table.metatable();
        } else if (value instanceof Proxy proxy) {
            return proxy.metatable;
        }
        return value instanceof LuaString ? stringMetatable : null;
    }

    /** Reads a field, honoring {@code __index}. */
    @Nullable
    Object index(@Nullable Object of, @Nullable Object key, @Nullable Frame named) {
        Object object = of;
        for (int i = 0; i < MAX_INDIRECT; i++) {
            Object handler;
            if (object instanceof LuaTable table) {
                Object value = table.get(key);
                if (value != null) {
                    return value;
                }
                LuaTable metatable = table.metatable();
                handler = metatable == null ? null : metatable.get(Names.INDEX);
                if (handler == null) {
                    return null;
                }
            } else {
                handler = metamethod(object, Names.INDEX);
                if (handler == null) {
                    throw wrongType(object, "index", i == 0 && named != null ? nameAt(named) : null);
                }
            }
            if (handler instanceof LuaFunction) {
                return first(handle(handler, object, key));
            }
            object = handler;
        }
        throw error("loop in gettable", frame);
    }

    /** Sets a field, honoring {@code __newindex}. */
    void put(@Nullable Object of, @Nullable Object key, @Nullable Object value, @Nullable Frame named) {
        Object object = of;
        for (int i = 0; i < MAX_INDIRECT; i++) {
            Object handler;
            if (object instanceof LuaTable table) {
                if (table.isReadOnly()) {
                    throw error(Names.READ_ONLY, frame);
                }
                LuaTable metatable = table.metatable();
                handler = metatable == null || table.get(key) != null ? null : metatable.get(Names.NEW_INDEX);
                if (handler == null) {
                    table.put(checked(key), value);
                    return;
                }
            } else {
                handler = metamethod(object, Names.NEW_INDEX);
                if (handler == null) {
                    throw wrongType(object, "index", i == 0 && named != null ? nameAt(named) : null);
                }
            }
            if (handler instanceof LuaFunction) {
                handle(handler, object, key, value);
                return;
            }
            object = handler;
        }
        throw error("loop in settable", frame);
    }

    /** Returns the key, or raises an error if it is nil or NaN. */
    Object checked(@Nullable Object key) {
        if (key == null) {
            throw error("table index is nil", frame);
        } else if (key instanceof Double number && number.isNaN()) {
            throw error("table index is NaN", frame);
        }
        return key;
    }

    @Nullable
    Object calculate(Frame f, int operation, @Nullable Object x, @Nullable Object y) {
        Double m = Conversions.number(x);
        Double n = Conversions.number(y);
        if (m != null && n != null) {
            return calculate(operation, m, n);
        }
        LuaString event = Names.event(operation);
        Object handler = metamethod(x, event);
        if (handler == null) {
            handler = metamethod(y, event);
        }
        if (handler != null) {
            return first(handle(handler, x, y));
        }
        boolean isFirst = m == null;
        Object name = nameAt(f);
        if (name instanceof Object[] both) {
            name = both[isFirst ? 0 : 1];
        }
        throw wrongType(isFirst ? x : y, "perform arithmetic on", name);
    }

    static double calculate(int operation, double m, double n) {
        return switch (operation) {
            case Code.ADD -> m + n;
            case Code.SUBTRACT -> m - n;
            case Code.MULTIPLY -> m * n;
            case Code.DIVIDE -> m / n;
            case Code.REMAINDER -> m - Math.floor(m / n) * n;
            case Code.POWER -> n == 2 ? m * m : power(m, n);
            case Code.NEGATE -> -m;
            default -> throw new IllegalStateException("not an arithmetic opcode");
        };
    }

    /** C's pow: 1 to any power is 1, and so is -1 to an infinite power. */
    static double power(double m, double n) {
        if (Double.isNaN(m) && n != 0) {
            return Math.abs(n % 2) == 1 ? Double.NaN : m; // glibc drops the sign for an odd exponent
        }
        return m == 1 || (m == -1 && Double.isInfinite(n)) ? 1 : Math.pow(m, n);
    }

    @Nullable
    Object length(Frame f, @Nullable Object value) {
        if (value instanceof LuaTable table) {
            return (double) table.length();
        } else if (value instanceof LuaString string) {
            return (double) string.length();
        }
        Object handler = metamethod(value, Names.LENGTH);
        if (handler == null) {
            throw wrongType(value, "get length of", nameAt(f));
        }
        return first(handle(handler, value));
    }

    @Nullable
    Object concatenate(Frame f, int from, int count) {
        @Nullable Object[] r = f.registers;
        Object right = r[from + count - 1];
        int last = from + count - 1; // right is the result for the operands from here on
        while (last > from) {
            int first = last - 1;
            LuaString end = Conversions.string(right);
            if (end == null || Conversions.string(r[first]) == null) {
                right = concatenateOther(f, r[first], right, first - from);
                last = first;
                continue;
            }
            long length = end.length();
            while (first >= from && (r[first] instanceof LuaString || r[first] instanceof Double)) {
                LuaString part = Conversions.string(r[first]);
                r[first] = part;
                length += part == null ? 0 : part.length();
                first--;
            }
            right = joined(r, first + 1, last, end, length);
            last = first + 1;
        }
        return right;
    }

    LuaString joined(@Nullable Object[] r, int from, int to, LuaString end, long length) {
        byte[] joined = allocateString(length);
        int at = 0;
        for (int i = from; i < to; i++) {
            if (r[i] instanceof LuaString part) {
                System.arraycopy(part.bytes(), 0, joined, at, part.length());
                at += part.length();
            }
        }
        System.arraycopy(end.bytes(), 0, joined, at, end.length());
        return LuaString.of(joined);
    }

    /** Allocates the bytes for a string, subject to the length and memory limits. */
    byte[] allocateString(long length) {
        copy(length);
        memory.addString(length);
        if (length > Integer.MAX_VALUE - 16) {
            throw error("string length overflow", frame);
        }
        return new byte[(int) length];
    }

    @Nullable
    Object concatenateOther(Frame f, @Nullable Object x, @Nullable Object y, int operand) {
        Object handler = metamethod(x, Names.CONCAT);
        if (handler == null) {
            handler = metamethod(y, Names.CONCAT);
        }
        if (handler != null) {
            return first(handle(handler, x, y));
        }
        boolean isSecond = x instanceof LuaString || x instanceof Double;
        Object names = nameAt(f);
        Object name = names instanceof Object[] each ? each[isSecond ? operand + 1 : operand] : null;
        throw wrongType(isSecond ? y : x, "concatenate", name);
    }

    boolean compare(int operation, @Nullable Object x, @Nullable Object y) {
        if (x instanceof Double m && y instanceof Double n) {
            double left = m;
            double right = n;
            return operation == Code.EQUAL ? left == right : operation == Code.LESS ? left < right : left <= right;
        }
        return operation == Code.EQUAL ? isEqual(x, y) : operation == Code.LESS ? isLess(x, y) : isLessOrEqual(x, y);
    }

    static boolean isSame(@Nullable Object x, @Nullable Object y) {
        if (x instanceof Double m && y instanceof Double n) {
            return m.doubleValue() == n.doubleValue();
        }
        return x == y || (x != null && x.equals(y));
    }

    boolean isEqual(@Nullable Object x, @Nullable Object y) {
        if (isSame(x, y)) {
            return true;
        } else if (!(x instanceof LuaTable && y instanceof LuaTable) && !(x instanceof Proxy && y instanceof Proxy)) {
            return false;
        }
        Object handler = sharedHandler(x, y, Names.EQUAL);
        return handler != null && Conversions.isTrue(first(handle(handler, x, y)));
    }

    @Nullable
    Object sharedHandler(@Nullable Object x, @Nullable Object y, LuaString event) {
        Object handler = metamethod(x, event);
        return handler != null && isSame(handler, metamethod(y, event)) ? handler : null;
    }

    /** Whether one value is less than another. */
    boolean isLess(@Nullable Object x, @Nullable Object y) {
        if (x instanceof Double m && y instanceof Double n) {
            return m < n;
        } else if (x instanceof LuaString m && y instanceof LuaString n) {
            return m.compareTo(n) < 0;
        }
        Object handler = Conversions.type(x).equals(Conversions.type(y)) ? sharedHandler(x, y, Names.LESS) : null;
        if (handler == null) {
            throw incomparable(x, y);
        }
        return Conversions.isTrue(first(handle(handler, x, y)));
    }

    boolean isLessOrEqual(@Nullable Object x, @Nullable Object y) {
        if (x instanceof LuaString m && y instanceof LuaString n) {
            return m.compareTo(n) <= 0;
        }
        boolean isOneType = Conversions.type(x).equals(Conversions.type(y));
        Object handler = isOneType ? sharedHandler(x, y, Names.LESS_OR_EQUAL) : null;
        if (handler != null) {
            return Conversions.isTrue(first(handle(handler, x, y)));
        }
        Object less = isOneType ? sharedHandler(y, x, Names.LESS) : null;
        if (less == null) {
            throw incomparable(x, y);
        }
        return !Conversions.isTrue(first(handle(less, y, x)));
    }

    LuaError incomparable(@Nullable Object x, @Nullable Object y) {
        String first = Conversions.type(x);
        String second = Conversions.type(y);
        return error(
                first.charAt(2) == second.charAt(2)
                        ? "attempt to compare two " + first + " values"
                        : "attempt to compare " + first + " with " + second,
                frame);
    }

    // ---- errors

    /** The error that the script is currently handling, or null. */
    public @Nullable LuaError handled() {
        return handled;
    }

    void handled(@Nullable LuaError error) {
        handled = error;
    }

    /** Runs an operation on behalf of a built-in function, so that errors are not attributed to the calling code. */
    <T> T inJava(java.util.function.Supplier<T> operation) {
        Frame before = frame;
        frame = new Frame(null, before);
        try {
            return operation.get();
        } finally {
            frame = before;
        }
    }

    static @Nullable Object nameAt(Frame f) {
        return f.function == null ? null : f.function.code.names[f.next - 1];
    }

    LuaError wrongType(@Nullable Object value, String action, @Nullable Object name) {
        String what = name instanceof Prototype.Name known
                ? known.kind() + " '" + known.text() + "' (a " + Conversions.type(value) + " value)"
                : "a " + Conversions.type(value) + " value";
        return error("attempt to " + action + " " + what, frame);
    }

    /** An error raised by an instruction. */
    static LuaError error(String message, Frame at) {
        Frame blamed = at.function == null && at.caller != null ? at.caller : at;
        return new LuaError(LuaString.latin(at.position() + message), blamed);
    }

    /**
     * An error raised by a built-in function, at the line that called it. Each character of the message is one byte.
     */
    public LuaError error(String message) {
        return new LuaError(LuaString.latin(where(1) + message), frame);
    }

    /** An error with the given error value. */
    public LuaError raise(@Nullable Object value) {
        return new LuaError(value, frame);
    }

    /** The error message prefix for a stack level. Level 1 is the caller of the running built-in function. */
    String where(int level) {
        Frame at = frame;
        int left = level - 1;
        while (left > 0 && at != null) {
            left -= 1 + at.tailCalls;
            at = at.caller;
        }
        return left < 0 || at == null ? "" : at.position();
    }

    /** The "bad argument" error. Arguments are numbered from 1. */
    public LuaError badArgument(int number, String reason) {
        Object name = frame.isCalling() ? nameAt(frame) : null;
        int index = number;
        String text = "?";
        if (name instanceof Prototype.Name known) {
            text = known.text();
            if (known.kind().equals("method")) {
                index--;
                if (index == 0) {
                    return error("calling '" + text + "' on bad self (" + reason + ")");
                }
            }
        }
        return error("bad argument #" + index + " to '" + text + "' (" + reason + ")");
    }
}
