package io.cairn.server.script;

import io.cairn.platform.time.Stopwatch;
import io.cairn.server.command.CommandException;
import io.cairn.server.lua.LuaFunction;
import io.cairn.server.lua.LuaString;
import io.cairn.server.lua.LuaTable;
import io.cairn.server.script.CompiledLibraries.Compiled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The functions that a library registered with {@code redis.register_function} in one interpreter.
 *
 * <p><i>Confined to the thread that has borrowed the interpreter.</i>
 */
final class Registration {
    private static final String CALL = "redis.register_function";
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_]+");

    private final Compiled compiled;
    private final long deadlineNanos;
    private final Map<String, Function> functions = new TreeMap<>();
    private final Map<String, LuaFunction> callbacks = new TreeMap<>();
    private final List<Object> values = new ArrayList<>();
    private boolean over;

    Registration(Compiled compiled, long deadlineNanos) {
        this.compiled = compiled;
        this.deadlineNanos = deadlineNanos;
    }

    /** Checks the load deadline. After it has passed, the library's code must be aborted. */
    boolean isLate() {
        over |= Stopwatch.nanos() - deadlineNanos > 0;
        return over;
    }

    Compiled compiled() {
        return compiled;
    }

    List<Function> functions() {
        return List.copyOf(functions.values());
    }

    /** The Lua values to keep alive: the callbacks, names and descriptions of the functions. */
    List<Object> values() {
        return values;
    }

    /** Returns the callback of a function. */
    LuaFunction callback(String function) {
        LuaFunction callback = callbacks.get(function);
        if (callback == null) {
            // The library registered different functions in another interpreter.
            throw new CommandException("ERR Function not found");
        }
        return callback;
    }

    /**
     * Registers the function described by the arguments of a call.
     *
     * @throws CommandException if the arguments are invalid
     */
    void add(@Nullable Object[] args) {
        if (args.length < 1 || args.length > 2) {
            throw new CommandException("ERR wrong number of arguments to " + CALL);
        }
        if (args.length == 2) {
            byte[] name = LuaConversions.argument(args[0]);
            if (name == null) {
                throw new CommandException("ERR first argument to " + CALL + " must be a string");
            }
            if (!(args[1] instanceof LuaFunction callback)) {
                throw new CommandException("ERR second argument to " + CALL + " must be a function");
            }
            add(callback, name, null, Set.of());
            return;
        }
        if (!(args[0] instanceof LuaTable named)) {
            throw new CommandException("ERR calling " + CALL + " with a single argument is only applicable to Lua"
                    + " table (representing named arguments).");
        }
        addNamed(named);
    }

    private void addNamed(LuaTable named) {
        Map<String, Object> given = new LinkedHashMap<>();
        named.forEach((key, value) -> {
            String name = key instanceof LuaString string ? LuaConversions.text(string) : "";
            switch (name) {
                case "function_name", "description" -> given.put(name, text(value, name));
                case "callback" -> {
                    if (!(value instanceof LuaFunction)) {
                        throw new CommandException("ERR callback argument given to " + CALL + " must be a function");
                    }
                    given.put(name, value);
                }
                case "flags" -> {
                    if (!(value instanceof LuaTable list)) {
                        throw new CommandException(
                                "ERR flags argument to " + CALL + " must be a table representing function flags");
                    }
                    given.put(name, flags(list));
                }
                default -> throw new CommandException("ERR unknown argument given to " + CALL);
            }
        });
        if (!(given.get("function_name") instanceof byte[] name)) {
            throw new CommandException("ERR " + CALL + " must get a function name argument");
        }
        if (!(given.get("callback") instanceof LuaFunction callback)) {
            throw new CommandException("ERR " + CALL + " must get a callback argument");
        }
        Set<ScriptFlags.Flag> flags = EnumSet.noneOf(ScriptFlags.Flag.class);
        if (given.get("flags") instanceof Set<?> known) {
            known.forEach(flag -> flags.add((ScriptFlags.Flag) flag));
        }
        add(callback, name, given.get("description") instanceof byte[] text ? text : null, flags);
    }

    private static byte[] text(Object value, String key) {
        byte[] text = LuaConversions.argument(value);
        if (text == null) {
            throw new CommandException("ERR " + key + " argument given to " + CALL + " must be a string");
        }
        return text;
    }

    private static Set<ScriptFlags.Flag> flags(LuaTable list) {
        Set<ScriptFlags.Flag> flags = EnumSet.noneOf(ScriptFlags.Flag.class);
        for (int i = 1; list.get(i) != null; i++) {
            byte[] name = LuaConversions.argument(list.get(i));
            flags.add(ScriptFlags.named(name == null ? "" : new String(name, StandardCharsets.UTF_8))
                    .orElseThrow(() -> new CommandException("ERR unknown flag given")));
        }
        return flags;
    }

    private void add(
            LuaFunction callback, byte[] nameBytes, byte @Nullable [] description, Set<ScriptFlags.Flag> flags) {
        String name = new String(nameBytes, StandardCharsets.ISO_8859_1);
        if (!NAME.matcher(name).matches()) {
            throw new CommandException("ERR Library names can only contain letters, numbers, or underscores(_) and must"
                    + " be at least one character long");
        }
        if (functions.containsKey(name)) {
            throw new CommandException("ERR Function already exists in the library");
        }
        callbacks.put(name, callback);
        values.add(callback);
        values.add(LuaString.of(nameBytes));
        if (description != null) {
            values.add(LuaString.of(description));
        }
        functions.put(name, new Function(name, description, new ScriptFlags(true, flags), compiled.library()));
    }
}
