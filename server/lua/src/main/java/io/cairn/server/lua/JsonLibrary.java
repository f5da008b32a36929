package io.cairn.server.lua;

import org.jspecify.annotations.Nullable;

/**
 * The {@code cjson} library. Each instance that {@code new} returns has its own settings.
 *
 * <p><i>Confined to the thread that runs the state.</i>
 */
public final class JsonLibrary {
    private static final String[] OFF_ON = {"off", "on"};
    private static final String[] OFF_ON_NULL = {"off", "on", "null"};

    /** The metatable field that marks a table as an array, also when it is empty. */
    static final LuaString IS_ARRAY = LuaString.latin("__is_cjson_array");

    /** The settings that a script may change. */
    static final class Settings {
        int convertsSparse;
        int sparseRatio = 2;
        int sparseSafe = 10;
        int encodeDepth = 1000;
        int decodeDepth = 1000;
        int encodesInvalid;
        int decodesInvalid = 1;
        int marksArrays;
        int precision = 14;
        int keepsBuffer = 1; // has no observable effect
    }

    private interface Get {
        int of(Settings settings);
    }

    private interface Set {
        void in(Settings settings, int value);
    }

    private JsonLibrary() {}

    /** Registers the library's functions in a table. */
    public static void addTo(LuaTable table) {
        Settings settings = new Settings();
        table.put(LuaString.latin("_NAME"), LuaString.latin("cjson"));
        table.put(LuaString.latin("_VERSION"), LuaString.latin("2.1.0"));
        table.put(LuaString.latin("null"), LightData.NULL);
        StandardFunctions.add(table, "new", (lua, args) -> {
            LuaTable next = lua.table();
            addTo(next);
            return next;
        });
        StandardFunctions.add(table, "encode", (lua, args) -> {
            if (args.length != 1) {
                throw lua.badArgument(1, "expected 1 argument");
            }
            return new JsonEncoder(lua, settings).encode(args[0]);
        });
        StandardFunctions.add(table, "decode", (lua, args) -> {
            if (args.length != 1) {
                throw lua.badArgument(1, "expected 1 argument");
            }
            return new JsonDecoder(lua, settings, Arguments.string(lua, args, 1)).decode();
        });
        StandardFunctions.add(table, "encode_sparse_array", (lua, args) -> sparse(lua, args, settings));
        intSetting(
                table,
                settings,
                "encode_max_depth",
                Integer.MAX_VALUE,
                s -> s.encodeDepth,
                (s, v) -> s.encodeDepth = v);
        intSetting(
                table,
                settings,
                "decode_max_depth",
                Integer.MAX_VALUE,
                s -> s.decodeDepth,
                (s, v) -> s.decodeDepth = v);
        intSetting(table, settings, "encode_number_precision", 14, s -> s.precision, (s, v) -> s.precision = v);
        choice(table, settings, "encode_keep_buffer", OFF_ON, s -> s.keepsBuffer, (s, v) -> s.keepsBuffer = v);
        choice(
                table,
                settings,
                "encode_invalid_numbers",
                OFF_ON_NULL,
                s -> s.encodesInvalid,
                (s, v) -> s.encodesInvalid = v);
        choice(
                table,
                settings,
                "decode_invalid_numbers",
                OFF_ON,
                s -> s.decodesInvalid,
                (s, v) -> s.decodesInvalid = v);
        choice(table, settings, "decode_array_with_array_mt", OFF_ON, s -> s.marksArrays, (s, v) -> s.marksArrays = v);
    }

    private static void atMost(Lua lua, @Nullable Object[] args, int max) {
        if (args.length > max) {
            throw lua.badArgument(max + 1, "found too many arguments");
        }
    }

    private static void intSetting(LuaTable table, Settings settings, String name, int max, Get get, Set set) {
        StandardFunctions.add(table, name, (lua, args) -> {
            atMost(lua, args, 1);
            if (Arguments.optional(args, 1) != null) {
                set.in(settings, within(lua, args, 1, 1, max));
            }
            return (double) get.of(settings);
        });
    }

    /** An integer argument within a range. The error always names the first argument, regardless of its position. */
    private static int within(Lua lua, @Nullable Object[] args, int number, int min, int max) {
        int value = Arguments.small(lua, args, number);
        if (value < min || value > max) {
            throw lua.badArgument(1, "expected integer between " + min + " and " + max);
        }
        return value;
    }

    private static void choice(LuaTable table, Settings settings, String name, String[] options, Get get, Set set) {
        StandardFunctions.add(table, name, (lua, args) -> {
            atMost(lua, args, 1);
            if (Arguments.optional(args, 1) != null) {
                set.in(settings, chosen(lua, args, options));
            }
            int now = get.of(settings);
            return now < 2 ? (Object) (now == 1) : LuaString.latin(options[now]);
        });
    }

    private static int chosen(Lua lua, @Nullable Object[] args, String[] options) {
        if (args[0] instanceof Boolean truth) {
            return truth ? 1 : 0;
        }
        String text = Arguments.string(lua, args, 1).latin();
        for (int i = 0; i < options.length; i++) {
            if (options[i].equals(text)) {
                return i;
            }
        }
        throw lua.badArgument(1, "invalid option '" + text + "'");
    }

    /**
     * {@code encode_sparse_array}: whether overly sparse arrays become objects, the ratio of highest key to entries
     * above which an array is too sparse, and the highest key up to which the ratio is ignored.
     */
    private static Object sparse(Lua lua, @Nullable Object[] args, Settings settings) {
        atMost(lua, args, 3);
        if (Arguments.optional(args, 1) != null) {
            settings.convertsSparse = chosen(lua, args, OFF_ON);
        }
        if (Arguments.optional(args, 2) != null) {
            settings.sparseRatio = within(lua, args, 2, 0, Integer.MAX_VALUE);
        }
        if (Arguments.optional(args, 3) != null) {
            settings.sparseSafe = within(lua, args, 3, 0, Integer.MAX_VALUE);
        }
        return new Object[] {settings.convertsSparse == 1, (double) settings.sparseRatio, (double) settings.sparseSafe};
    }
}
