package io.cairn.server.lua;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@code cmsgpack} library: <a href="https://github.com/msgpack/msgpack/blob/master/spec.md">MessagePack</a>.
 *
 * <p>Packing uses the shortest form of each value: integers for integral numbers, four-byte floats where that is
 * lossless, and an array for a table whose keys are exactly 1 .. n. Only the old specification is supported, without
 * the binary and extension types.
 *
 * <p><i>Thread-safe.</i>
 */
public final class MessagePackLibrary {
    private static final int MAX_LEVELS = 16; // more deeply nested tables are packed as nil
    private static final int MAX_SLOTS = 8000; // stack slots of a C function; limits results and depth

    private MessagePackLibrary() {}

    /** Registers the library's functions in a table. */
    public static void addTo(LuaTable table) {
        table.put(LuaString.latin("_NAME"), LuaString.latin("cmsgpack"));
        table.put(LuaString.latin("_VERSION"), LuaString.latin("lua-cmsgpack 0.4.0"));
        table.put(LuaString.latin("_COPYRIGHT"), LuaString.latin("Copyright (C) 2012, Salvatore Sanfilippo"));
        table.put(LuaString.latin("_DESCRIPTION"), LuaString.latin("MessagePack C implementation for Lua"));
        StandardFunctions.add(table, "pack", (lua, args) -> {
            if (args.length == 0) {
                throw lua.badArgument(0, "MessagePack pack needs input.");
            }
            return new Packer(lua).pack(args);
        });
        StandardFunctions.add(
                table,
                "unpack",
                (lua, args) -> new Unpacker(lua, Arguments.string(lua, args, 1))
                        .values(Integer.MAX_VALUE, 0, args.length)
                        .toArray());
        StandardFunctions.add(table, "unpack_one", (lua, args) -> {
            long offset = Arguments.integer(lua, args, 2, 0);
            return part(lua, Arguments.string(lua, args, 1), 1, offset);
        });
        StandardFunctions.add(table, "unpack_limit", (lua, args) -> {
            long limit = Arguments.integer(lua, args, 2);
            long offset = Arguments.integer(lua, args, 3, 0);
            return part(lua, Arguments.string(lua, args, 1), limit, offset);
        });
    }

    /** Unpacks up to {@code limit} values at an offset. The first result is the next offset, or -1 at the end. */
    private static Object part(Lua lua, LuaString text, long limit, long offset) {
        if (offset < 0 || limit < 0) {
            throw lua.error("Invalid request to unpack with offset of " + (int) offset + " and limit of "
                    + text.length() + ".");
        } else if (offset > text.length()) {
            throw lua.error("Start offset " + (int) offset + " greater than input length " + text.length() + ".");
        }
        Unpacker unpacker = new Unpacker(lua, text);
        boolean isAll = limit == 0 && offset == 0;
        List<@Nullable Object> values = unpacker.values(isAll ? Long.MAX_VALUE : limit, (int) offset, 1);
        if (!isAll) {
            if (values.size() + 2 > MAX_SLOTS) {
                throw lua.error("stack overflow (in function mp_unpack_full)");
            }
            values.add(0, (double) (unpacker.at >= text.length() ? -1 : unpacker.at));
        }
        return values.toArray();
    }

    /** Packs consecutive values. */
    private static final class Packer {
        private final Lua lua;
        private final LuaBuffer out;

        Packer(Lua lua) {
            this.lua = lua;
            this.out = new LuaBuffer(lua);
        }

        LuaString pack(@Nullable Object[] values) {
            for (Object value : values) {
                append(value, 0);
            }
            return out.string();
        }

        private void number(int first, long value, int bytes) {
            out.add(first);
            for (int i = bytes - 1; i >= 0; i--) {
                out.add((int) (value >>> (8 * i)));
            }
        }

        /**
         * Writes a length in its shortest form: within the type byte, or as one, two or four bytes after the type byte
         * given for that size. A type byte of 0 means that the form does not exist.
         */
        private void length(int length, int first, int max, int one, int two, int four) {
            if (length <= max) {
                out.add(first + length);
            } else if (length < 256 && one > 0) {
                number(one, length, 1);
            } else if (length < 65536) {
                number(two, length, 2);
            } else {
                number(four, length, 4);
            }
        }

        private void append(@Nullable Object value, int level) {
            lua.work(1);
            if (value instanceof LuaString string) {
                length(string.length(), 0xA0, 31, 0xD9, 0xDA, 0xDB);
                out.add(string);
            } else if (value instanceof Double number) {
                append(number);
            } else if (value instanceof Boolean truth) {
                out.add(truth ? 0xC3 : 0xC2);
            } else if (value instanceof LuaTable table && level < MAX_LEVELS) {
                append(table, level);
            } else {
                out.add(0xC0);
            }
        }

        private void append(double number) {
            long integer = Conversions.integer(number);
            if (integer == number && number < 0x1p63) {
                integer(integer);
            } else if ((float) number == number) {
                number(0xCA, Float.floatToRawIntBits((float) number), 4);
            } else {
                number(0xCB, Double.doubleToRawLongBits(number), 8);
            }
        }

        private void integer(long value) {
            if (value >= 0) {
                if (value < 128) {
                    out.add((int) value);
                } else if (value < 256) {
                    number(0xCC, value, 1);
                } else if (value < 65536) {
                    number(0xCD, value, 2);
                } else if (value < 1L << 32) {
                    number(0xCE, value, 4);
                } else {
                    number(0xCF, value, 8);
                }
            } else if (value >= -32) {
                out.add((int) value);
            } else if (value >= -128) {
                number(0xD0, value, 1);
            } else if (value >= -32768) {
                number(0xD1, value, 2);
            } else if (value >= Integer.MIN_VALUE) {
                number(0xD2, value, 4);
            } else {
                number(0xD3, value, 8);
            }
        }

        private void append(LuaTable table, int level) {
            int count = 0;
            double max = 0;
            boolean isList = true;
            for (int position = table.following(0); position >= 0; position = table.following(position + 1)) {
                lua.work(1);
                count++;
                if (isList && table.keyAt(position) instanceof Double key && key > 0 && key % 1 == 0) {
                    max = Math.max(max, key);
                } else {
                    isList = false;
                }
            }
            if (isList && max == count) {
                length(count, 0x90, 15, 0, 0xDC, 0xDD);
                for (int i = 1; i <= count; i++) {
                    append(table.get(i), level + 1);
                }
                return;
            }
            length(count, 0x80, 15, 0, 0xDE, 0xDF);
            for (int position = table.following(0); position >= 0; position = table.following(position + 1)) {
                append(table.keyAt(position), level + 1);
                append(table.valueAt(position), level + 1);
            }
        }
    }

    /** Unpacks consecutive values. */
    private static final class Unpacker {
        private final Lua lua;
        private final LuaString text;
        private int at;

        Unpacker(Lua lua, LuaString text) {
            this.lua = lua;
            this.text = text;
        }

        /** Unpacks up to {@code limit} values at an offset, given that {@code slots} stack slots are in use. */
        List<@Nullable Object> values(long limit, int offset, int slots) {
            at = offset;
            List<@Nullable Object> values = new ArrayList<>();
            while (at < text.length() && values.size() < limit) {
                values.add(value(slots + values.size()));
            }
            return values;
        }

        private void need(long bytes) {
            if (bytes > text.length() - at) {
                throw lua.error("Missing bytes in input.");
            }
        }

        private long number(int bytes) {
            need(bytes);
            long value = 0;
            for (int i = 0; i < bytes; i++) {
                value = value << 8 | text.at(at++);
            }
            return value;
        }

        private @Nullable Object value(int slots) {
            lua.work(1);
            need(1);
            if (slots + 1 > MAX_SLOTS) {
                throw lua.error(
                        "stack overflow (too many return values at once; use unpack_one or unpack_limit instead.)");
            }
            int first = text.at(at++);
            if (first < 0x80 || first >= 0xE0) {
                return (double) (byte) first;
            } else if (first < 0x90) {
                return map(first - 0x80, slots);
            } else if (first < 0xA0) {
                return list(first - 0x90, slots);
            } else if (first < 0xC0) {
                return string(first - 0xA0);
            }
            return switch (first) {
                case 0xC0 -> null;
                case 0xC2 -> false;
                case 0xC3 -> true;
                case 0xCA -> (double) Float.intBitsToFloat((int) number(4));
                case 0xCB -> Double.longBitsToDouble(number(8));
                case 0xCC -> (double) number(1);
                case 0xCD -> (double) number(2);
                case 0xCE -> (double) number(4);
                case 0xCF, 0xD3 -> (double) number(8);
                case 0xD0 -> (double) (byte) number(1);
                case 0xD1 -> (double) (short) number(2);
                case 0xD2 -> (double) (int) number(4);
                case 0xD9 -> string(number(1));
                case 0xDA -> string(number(2));
                case 0xDB -> string(number(4));
                case 0xDC -> list(number(2), slots);
                case 0xDD -> list(number(4), slots);
                case 0xDE -> map(number(2), slots);
                case 0xDF -> map(number(4), slots);
                default -> throw lua.error("Bad data format in input.");
            };
        }

        private LuaString string(long length) {
            need(length);
            lua.copy(length);
            lua.memory.addString(length);
            at += (int) length;
            return text.part(at - (int) length, at);
        }

        private LuaTable list(long count, int slots) {
            if (slots + 2 > MAX_SLOTS) {
                throw lua.error("stack overflow (in function mp_decode_to_lua_array)");
            }
            LuaTable list = lua.table();
            for (int i = 1; i <= count; i++) {
                list.put(i, value(slots + 2));
            }
            return list;
        }

        private LuaTable map(long count, int slots) {
            LuaTable map = lua.table();
            for (long i = 0; i < count; i++) {
                Object key = value(slots + 1);
                Object value = value(slots + 2);
                if (key == null || (key instanceof Double number && number.isNaN())) {
                    throw lua.raise(LuaString.latin(key == null ? "table index is nil" : "table index is NaN"));
                }
                map.put(key, value);
            }
            return map;
        }
    }
}
