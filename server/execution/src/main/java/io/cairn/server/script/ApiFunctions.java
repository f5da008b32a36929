package io.cairn.server.script;

import io.cairn.server.command.CommandException;
import io.cairn.server.command.Compatibility;
import io.cairn.server.lua.Builtin;
import io.cairn.server.lua.Lua;
import io.cairn.server.lua.LuaString;
import io.cairn.server.lua.LuaTable;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The functions of the {@code redis} table that run no command. They report failures by throwing.
 *
 * <p><i>Thread-safe.</i>
 */
final class ApiFunctions {
    private static final Logger LOG = LoggerFactory.getLogger("io.cairn.server.script.log");
    private static final int REPLICATION_FLAGS = 3;

    private ApiFunctions() {}

    /** Adds the API that is also available while a library registers its functions. */
    static void addEarly(LuaTable api) {
        Sandbox.add(api, "log", ApiFunctions::log);
        String[] levels = {"LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING"};
        for (int i = 0; i < levels.length; i++) {
            api.put(LuaString.of(levels[i]), (double) i);
        }
        api.put(LuaString.of("REDIS_VERSION"), LuaString.of(Compatibility.VERSION));
        api.put(LuaString.of("REDIS_VERSION_NUM"), (double) Compatibility.VERSION_NUMBER);
    }

    static void add(LuaTable api) {
        addEarly(api);
        Sandbox.add(api, "sha1hex", ApiFunctions::sha1);
        Sandbox.add(api, "set_repl", ApiFunctions::setReplication);
        Sandbox.add(api, "status_reply", (lua, args) -> reply(lua, args, LuaString.of("ok")));
        Sandbox.add(api, "error_reply", ApiFunctions::errorReply);
        api.put(LuaString.of("REPL_NONE"), 0.0);
        api.put(LuaString.of("REPL_AOF"), 1.0);
        api.put(LuaString.of("REPL_SLAVE"), 2.0);
        api.put(LuaString.of("REPL_REPLICA"), 2.0);
        api.put(LuaString.of("REPL_ALL"), 3.0);
    }

    /**
     * Adds the API that scripts have but functions do not. There is no debugger, and replication is always by effects.
     */
    static void addForScripts(LuaTable api) {
        Sandbox.add(api, "replicate_commands", (lua, args) -> true);
        Sandbox.add(api, "breakpoint", (lua, args) -> false);
        Sandbox.add(api, "debug", (lua, args) -> Builtin.NOTHING);
    }

    private static LuaTable reply(Lua lua, @Nullable Object[] args, LuaString field) {
        if (args.length != 1 || !(args[0] instanceof LuaString text)) {
            return LuaConversions.error(lua, "ERR wrong number or type of arguments");
        }
        LuaTable reply = lua.table(0, 1);
        reply.put(field, text);
        return reply;
    }

    private static Object errorReply(Lua lua, @Nullable Object[] args) {
        LuaTable reply = reply(lua, args, LuaConversions.ERR);
        if (reply.get(LuaConversions.ERR) instanceof LuaString given) {
            String text = new String(given.bytes(), StandardCharsets.ISO_8859_1);
            text = text.startsWith("-") ? text.substring(1) : text;
            text = text.indexOf(' ') < 0 ? "ERR " + text : text;
            reply.put(LuaConversions.ERR, LuaString.of(text.getBytes(StandardCharsets.ISO_8859_1)));
        }
        return reply;
    }

    private static Object log(Lua lua, @Nullable Object[] args) {
        if (args.length < 2) {
            throw new CommandException("ERR redis.log() requires two arguments or more.");
        }
        Double first = Lua.number(args[0]);
        if (first == null) {
            throw new CommandException("ERR First argument must be a number (log level).");
        }
        int level = cut(first);
        if (level < 0 || level > 3) {
            throw new CommandException("ERR Invalid log level.");
        }
        StringBuilder text = new StringBuilder();
        for (int i = 1; i < args.length; i++) {
            LuaString word = Lua.string(args[i]);
            if (word != null) {
                text.append(i > 1 ? " " : "").append(new String(word.bytes(), StandardCharsets.UTF_8));
            }
        }
        switch (level) {
            case 0 -> LOG.trace("{}", text);
            case 1 -> LOG.debug("{}", text);
            case 2 -> LOG.info("{}", text);
            default -> LOG.warn("{}", text);
        }
        return Builtin.NOTHING;
    }

    /** Converts like a C cast on x86-64, where a value out of range becomes the minimum. */
    private static int cut(double number) {
        return number > Integer.MIN_VALUE - 1.0 && number < Integer.MAX_VALUE + 1.0 ? (int) number : Integer.MIN_VALUE;
    }

    private static Object sha1(Lua lua, @Nullable Object[] args) {
        if (args.length != 1) {
            throw new CommandException("ERR wrong number of arguments");
        }
        LuaString text = Lua.string(args[0]);
        return LuaString.of(Script.digest(text == null ? new byte[0] : text.bytes()));
    }

    /** Parses the argument of {@code redis.setresp}. */
    static int protocol(@Nullable Object[] args) {
        if (args.length != 1) {
            throw new CommandException("ERR redis.setresp() requires one argument.");
        }
        Double version = Lua.number(args[0]);
        if (version == null || (version != 2 && version != 3)) {
            throw new CommandException("ERR RESP version must be 2 or 3.");
        }
        return (int) (double) version;
    }

    /**
     * Only validates the flags. Effects are always replicated, because the WAL is the authoritative copy of the data.
     */
    private static Object setReplication(Lua lua, @Nullable Object[] args) {
        if (args.length != 1) {
            throw new CommandException("ERR redis.set_repl() requires one argument.");
        }
        Double flags = Lua.number(args[0]);
        if (flags != null && (cut(flags) & ~REPLICATION_FLAGS) != 0) {
            throw new CommandException(
                    "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
        }
        return Builtin.NOTHING;
    }
}
