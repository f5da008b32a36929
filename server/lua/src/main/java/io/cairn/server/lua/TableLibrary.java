package io.cairn.server.lua;

import org.jspecify.annotations.Nullable;

/**
 * The {@code table} library.
 *
 * <p><i>Thread-safe.</i>
 */
public final class TableLibrary {
    private TableLibrary() {}

    /** Registers the library's functions in a table. */
    public static void addTo(LuaTable table) {
        StandardFunctions.add(table, "concat", TableLibrary::concat);
        StandardFunctions.add(table, "foreach", TableLibrary::forEach);
        StandardFunctions.add(table, "foreachi", TableLibrary::forEachItem);
        StandardFunctions.add(table, "getn", (lua, args) ->
                (double) Arguments.table(lua, args, 1).length());
        StandardFunctions.add(table, "insert", TableLibrary::insert);
        StandardFunctions.add(table, "maxn", TableLibrary::highest);
        StandardFunctions.add(table, "remove", TableLibrary::remove);
        StandardFunctions.add(table, "setn", (lua, args) -> {
            Arguments.table(lua, args, 1);
            throw lua.error("'setn' is obsolete");
        });
        StandardFunctions.add(table, "sort", TableLibrary::sort);
    }

    private static Object concat(Lua lua, @Nullable Object[] args) {
        LuaString between = Arguments.optional(args, 2) == null ? LuaString.EMPTY : Arguments.string(lua, args, 2);
        LuaTable table = Arguments.table(lua, args, 1);
        int from = Arguments.small(lua, args, 3, 1);
        int to = Arguments.optional(args, 4) == null ? table.length() : Arguments.small(lua, args, 4);
        LuaBuffer joined = new LuaBuffer(lua);
        for (long i = from; i <= to; i++) {
            lua.work(1);
            Object value = table.get((int) i);
            LuaString part = Conversions.string(value);
            if (part == null) {
                throw lua.error(
                        "invalid value (" + Conversions.type(value) + ") at index " + i + " in table for 'concat'");
            }
            joined.add(part);
            if (i < to) {
                joined.add(between);
            }
        }
        return joined.string();
    }

    private static @Nullable Object forEach(Lua lua, @Nullable Object[] args) {
        LuaTable table = Arguments.table(lua, args, 1);
        LuaFunction function = Arguments.function(lua, args, 2);
        Object key = null;
        for (int position = table.after(null); position >= 0; position = table.after(key)) {
            key = table.keyAt(position);
            Object result = lua.first(lua.call(function, key, table.valueAt(position)));
            if (result != null) {
                return result;
            }
        }
        return Builtin.NOTHING;
    }

    private static @Nullable Object forEachItem(Lua lua, @Nullable Object[] args) {
        LuaTable table = Arguments.table(lua, args, 1);
        LuaFunction function = Arguments.function(lua, args, 2);
        int count = table.length();
        for (int i = 1; i <= count; i++) {
            Object result = lua.first(lua.call(function, (double) i, table.get(i)));
            if (result != null) {
                return result;
            }
        }
        return Builtin.NOTHING;
    }

    private static Object insert(Lua lua, @Nullable Object[] args) {
        LuaTable table = Arguments.table(lua, args, 1);
        int end = table.length() + 1;
        int at = end;
        if (args.length == 3) {
            at = Arguments.small(lua, args, 2);
            end = Math.max(at, end);
            for (int i = end; i > at; i--) {
                lua.work(1);
                StandardFunctions.changeable(lua, table).put(i, table.get(i - 1));
            }
        } else if (args.length != 2) {
            throw lua.error("wrong number of arguments to 'insert'");
        }
        StandardFunctions.changeable(lua, table).put(at, args[args.length - 1]);
        return Builtin.NOTHING;
    }

    private static @Nullable Object remove(Lua lua, @Nullable Object[] args) {
        LuaTable table = Arguments.table(lua, args, 1);
        int end = table.length();
        int at = Arguments.small(lua, args, 2, end);
        if (at < 1 || at > end) {
            return Builtin.NOTHING;
        }
        StandardFunctions.changeable(lua, table);
        Object removed = table.get(at);
        for (int i = at; i < end; i++) {
            lua.work(1);
            table.put(i, table.get(i + 1));
        }
        table.put(end, null);
        return removed;
    }

    private static Object highest(Lua lua, @Nullable Object[] args) {
        LuaTable table = Arguments.table(lua, args, 1);
        double highest = 0;
        Object key = null;
        for (int position = table.after(null); position >= 0; position = table.after(key)) {
            lua.work(1);
            key = table.keyAt(position);
            if (key instanceof Double number) {
                highest = Math.max(highest, number);
            }
        }
        return highest;
    }

    // ---- sorting

    private static Object sort(Lua lua, @Nullable Object[] args) {
        LuaTable table = Arguments.table(lua, args, 1);
        int count = table.length();
        LuaFunction before = Arguments.optional(args, 2) == null ? null : Arguments.function(lua, args, 2);
        new Sorting(lua, table, before).sort(1, count);
        return Builtin.NOTHING;
    }

    /**
     * An unstable quicksort that compares and swaps in the same order as Lua, because scripts can observe that order.
     */
    private record Sorting(
            Lua lua, LuaTable table, @Nullable LuaFunction before) {
        private boolean isLess(@Nullable Object a, @Nullable Object b) {
            lua.work(1);
            if (before != null) {
                return Conversions.isTrue(lua.first(lua.call(before, a, b)));
            } else if (a instanceof Double m && b instanceof Double n) {
                return m < n;
            } else if (a instanceof LuaString m && b instanceof LuaString n) {
                return m.compareTo(n) < 0;
            }
            return lua.inJava(() -> lua.isLess(a, b));
        }

        private void put(int i, @Nullable Object one, int j, @Nullable Object other) {
            StandardFunctions.changeable(lua, table).put(i, one);
            table.put(j, other);
        }

        /** Swaps two elements if the second one is less. */
        private void order(int i, int j) {
            Object first = table.get(i);
            Object second = table.get(j);
            if (isLess(second, first)) {
                put(i, second, j, first);
            }
        }

        void sort(int first, int last) {
            int from = first;
            int to = last;
            while (from < to) {
                order(from, to);
                if (to - from == 1) {
                    return;
                }
                int middle = (from + to) >>> 1;
                Object value = table.get(middle);
                Object low = table.get(from);
                if (isLess(value, low)) {
                    put(middle, low, from, value);
                } else {
                    order(middle, to);
                }
                if (to - from == 2) {
                    return;
                }
                int end = partition(from, to, middle);
                if (end - from < to - end) {
                    sort(from, end - 1);
                    from = end + 1;
                } else {
                    sort(end + 1, to);
                    to = end - 1;
                }
            }
        }

        /** Partitions the range around the middle element and returns the final index of that pivot. */
        private int partition(int from, int to, int middle) {
            Object pivot = table.get(middle);
            put(middle, table.get(to - 1), to - 1, pivot);
            int i = from;
            int j = to - 1;
            while (true) {
                Object left = table.get(++i);
                while (isLess(left, pivot)) {
                    if (i > to) {
                        throw lua.error("invalid order function for sorting");
                    }
                    left = table.get(++i);
                }
                Object right = table.get(--j);
                while (isLess(pivot, right)) {
                    if (j < from) {
                        throw lua.error("invalid order function for sorting");
                    }
                    right = table.get(--j);
                }
                if (j < i) {
                    put(to - 1, table.get(i), i, table.get(to - 1));
                    return i;
                }
                put(i, right, j, left);
            }
        }
    }
}
