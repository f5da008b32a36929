package io.cairn.server.lua;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@code struct} library, which converts values to and from C structures.
 *
 * <p>A format is a sequence of options: b B h H l L T iN IN (integers, signed in lower case), f d (floating point), x
 * (a zero byte), s (a zero-terminated string), cN (a string of N bytes; c0 is the entire string when packing, and takes
 * the previous number as its length when unpacking), &lt; &gt; (little or big endian), !N (maximum alignment), and
 * spaces, which are ignored.
 *
 * <p><i>Thread-safe.</i>
 */
public final class StructLibrary {
    private static final int MAX_INTEGER_BYTES = 32;
    private static final int MAX_ALIGNMENT = 8;
    private static final int MAX_VALUES = 8000;

    private final Lua lua;
    private final LuaString format;
    private int at; // index in the format
    private boolean isBigEndian;
    private int alignment = 1;
    private int option;
    private long size; // bytes of the current option's value

    private StructLibrary(Lua lua, LuaString format) {
        this.lua = lua;
        this.format = format;
    }

    /** Registers the library's functions in a table. */
    public static void addTo(LuaTable table) {
        StandardFunctions.add(
                table, "pack", (lua, args) -> new StructLibrary(lua, Arguments.string(lua, args, 1)).pack(args));
        StandardFunctions.add(
                table, "unpack", (lua, args) -> new StructLibrary(lua, Arguments.string(lua, args, 1)).unpack(args));
        StandardFunctions.add(
                table, "size", (lua, args) -> new StructLibrary(lua, Arguments.string(lua, args, 1)).size());
    }

    // ---- formats

    /** Advances to the next option. Returns false at the end of the format or at a zero byte. */
    private boolean next() {
        lua.work(4);
        if (at >= format.length() || format.at(at) == 0) {
            return false;
        }
        option = format.at(at++);
        switch (option) {
            case 'b', 'B', 'x' -> size = 1;
            case 'h', 'H' -> size = 2;
            case 'f' -> size = 4;
            case 'l', 'L', 'T', 'd' -> size = 8;
            case 'c' -> size = count(1);
            case 'i', 'I' -> {
                size = count(4);
                if (size > MAX_INTEGER_BYTES) {
                    throw lua.error("integral size " + size + " is larger than limit of " + MAX_INTEGER_BYTES);
                }
            }
            default -> size = 0;
        }
        return true;
    }

    private long count(long otherwise) {
        if (at >= format.length() || format.at(at) < '0' || format.at(at) > '9') {
            return otherwise;
        }
        long count = 0;
        while (at < format.length() && format.at(at) >= '0' && format.at(at) <= '9') {
            count = count * 10 + format.at(at++) - '0';
            if (count > Integer.MAX_VALUE) {
                throw lua.error("integral size overflow");
            }
        }
        return count;
    }

    private boolean isInteger() {
        return "bBhHlLTiI".indexOf(option) >= 0;
    }

    /** The number of padding bytes before a value at the given position. */
    private long padding(long position) {
        if (alignment == 1 || size == 0 || option == 'c') {
            return 0;
        }
        long step = Math.min(size, alignment);
        return step - (position & step - 1) & step - 1;
    }

    /** Applies an option that does not represent a value. */
    private void control() {
        switch (option) {
            case '>' -> isBigEndian = true;
            case '<' -> isBigEndian = false;
            case ' ' -> {}
            case '!' -> {
                long next = count(MAX_ALIGNMENT);
                if (next == 0 || (next & next - 1) != 0) {
                    throw lua.error("alignment " + next + " is not a power of 2");
                }
                alignment = (int) next;
            }
            default ->
                throw lua.badArgument(
                        1,
                        "invalid format option '"
                                + LuaString.of(new byte[] {(byte) option}).latin() + "'");
        }
    }

    private Object size() {
        long position = 0;
        while (next()) {
            position += padding(position);
            if (option == 's' || (option == 'c' && size == 0)) {
                throw lua.badArgument(1, "option '" + (option == 's' ? "s" : "c0") + "' has no fixed size");
            } else if (!Character.isLetterOrDigit(option)) {
                control();
            }
            position += size;
        }
        return (double) position;
    }

    // ---- packing

    /** The C implementation sees a missing argument as nil. */
    private @Nullable Object[] given(@Nullable Object[] args, int number) {
        return number > args.length ? Arrays.copyOf(args, number) : args;
    }

    private double number(@Nullable Object[] args, int number) {
        return Arguments.number(lua, given(args, number), number);
    }

    private Object pack(@Nullable Object[] args) {
        LuaBuffer out = new LuaBuffer(lua);
        int argument = 1;
        while (next()) {
            long gap = padding(out.size());
            for (long i = 0; i < gap; i++) {
                out.add(0);
            }
            if (isInteger()) {
                write(out, Conversions.unsigned(number(args, ++argument)), (int) size);
            } else if (option == 'd') {
                write(out, Double.doubleToRawLongBits(number(args, ++argument)), 8);
            } else if (option == 'f') {
                write(out, Float.floatToRawIntBits((float) number(args, ++argument)), 4);
            } else if (option == 'x') {
                out.add(0);
            } else if (option == 'c' || option == 's') {
                LuaString text = Arguments.string(lua, given(args, ++argument), argument);
                if (size == 0) {
                    size = text.length();
                } else if (size > text.length()) {
                    throw lua.badArgument(argument + 1, "string too short");
                }
                out.add(text.bytes(), 0, (int) size);
                if (option == 's') {
                    out.add(0);
                }
            } else {
                control();
            }
        }
        return out.string();
    }

    private void write(LuaBuffer out, long value, int bytes) {
        for (int i = 0; i < bytes; i++) {
            int byteIndex = isBigEndian ? bytes - 1 - i : i;
            out.add(byteIndex < 8 ? (int) (value >>> (8 * byteIndex)) : 0);
        }
    }

    // ---- unpacking

    private Object unpack(@Nullable Object[] args) {
        LuaString data = Arguments.string(lua, args, 2);
        long first = Arguments.integer(lua, args, 3, 1);
        if (first == 0) {
            throw lua.badArgument(3, "offset must be 1 or greater");
        }
        long position = first - 1;
        List<@Nullable Object> values = new ArrayList<>();
        while (next()) {
            position += padding(position);
            need(data, position, size);
            if (args.length + values.size() + 2 > MAX_VALUES) {
                throw lua.error("stack overflow (too many results)");
            }
            if (isInteger()) {
                values.add(integer(data, (int) position, (int) size));
            } else if (option == 'd') {
                values.add(Double.longBitsToDouble(read(data, (int) position, 8)));
            } else if (option == 'f') {
                values.add((double) Float.intBitsToFloat((int) read(data, (int) position, 4)));
            } else if (option == 'c') {
                if (size == 0) {
                    Double count = values.isEmpty() ? null : Conversions.number(values.remove(values.size() - 1));
                    if (count == null) {
                        throw lua.error("format 'c0' needs a previous size");
                    }
                    size = Conversions.unsigned(count);
                    need(data, position, size);
                }
                values.add(text(data, position, position + size));
            } else if (option == 's') {
                long end = position;
                while (end < data.length() && data.at((int) end) != 0) {
                    end++;
                }
                if (end >= data.length()) {
                    throw lua.error("unfinished string in data");
                }
                values.add(text(data, position, end));
                size = end - position + 1;
            } else if (option != 'x') {
                control();
            }
            position += size;
        }
        values.add((double) (position + 1));
        return values.toArray();
    }

    private LuaString text(LuaString data, long from, long to) {
        lua.copy(to - from);
        lua.memory.addString(to - from);
        return data.part((int) from, (int) to);
    }

    private void need(LuaString data, long position, long bytes) {
        if (position < 0 || bytes < 0 || bytes > data.length() || position > data.length() - bytes) {
            throw lua.badArgument(2, "data string too short");
        }
    }

    /** Reads the low eight bytes of an integer. */
    private long read(LuaString data, int from, int bytes) {
        long value = 0;
        for (int i = 0; i < Math.min(bytes, 8); i++) {
            value |= (long) data.at(isBigEndian ? from + bytes - 1 - i : from + i) << (8 * i);
        }
        return value;
    }

    private double integer(LuaString data, int from, int bytes) {
        long value = read(data, from, bytes);
        if ("bhli".indexOf(option) < 0) {
            return value >= 0 ? value : (double) (value >>> 1 | (value & 1)) * 2;
        }
        long sign = 1L << (bytes * 8 - 1); // the shift count is modulo 64, as on the CPU
        return (value & -1L << (bytes * 8 - 1)) == 0 ? value : value | -sign;
    }
}
