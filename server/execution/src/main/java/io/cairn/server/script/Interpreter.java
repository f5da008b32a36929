package io.cairn.server.script;

import io.cairn.engine.entry.FunctionLibrary;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Reply;
import io.cairn.server.lua.Builtin;
import io.cairn.server.lua.Lua;
import io.cairn.server.lua.LuaError;
import io.cairn.server.lua.LuaFunction;
import io.cairn.server.lua.LuaTable;
import io.cairn.server.lua.MathLibrary;
import io.cairn.server.lua.Prototype;
import io.cairn.server.lua.Watch;
import io.cairn.server.script.CompiledLibraries.Compiled;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One sandboxed Lua state, which runs one script at a time.
 *
 * <p>A script is aborted with an exception that no Lua function can catch.
 *
 * <p><i>Confined to the thread that has borrowed it</i>, unless a method says otherwise.
 */
final class Interpreter implements Watch {
    private static final String BAD_ARGUMENTS = "ERR Lua redis lib command arguments must be strings or integers";

    /** The time that the code of a client's new library may take, as in Redis. */
    private static final long NEW_LIBRARY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** An accepted library must also load in a JVM that is cold or stalls. This limit only ends an endless loop. */
    private static final long ACCEPTED_LIBRARY_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** Bytes that a script may allocate or process on an event loop before it is moved to the worker pool. */
    private static final long MAX_BYTES_ON_LOOP = 1 << 20;

    private static final int VALUE_BYTES = 40;

    private static final String WARM_UP_SCRIPT = """
            local seen = {}
            for name, value in pairs(cjson.decode('{"a": [1, 2.5], "b": "c"}')) do
              seen[#seen + 1] = name .. type(value)
            end
            for i, text in ipairs(seen) do seen[i] = string.gsub(text, '%a', { a = 'b' }) end
            table.sort(seen)
            local ok, reason = pcall(function() return nosuch end)
            return string.format('%d %s', #seen, table.concat(seen, ' ')), tonumber('12') + 1 > 2, reason
            """;

    private final Lua lua = new Lua(this);
    private final Sandbox sandbox;
    private final CompiledLibraries compiled;
    private final LuaMemory memory = new LuaMemory();
    private final Map<String, Registration> libraries = new HashMap<>();
    private long measured;
    private long workBytes; // bytes allocated or processed in this run
    private volatile @Nullable ScriptRun current;
    private @Nullable Registration loading;

    Interpreter(CompiledLibraries compiled, boolean hasDeprecatedApi) {
        this.compiled = compiled;
        this.sandbox = new Sandbox(lua, hasDeprecatedApi, this::api);
    }

    /** The functions of {@code redis} that need this interpreter. */
    private void api(LuaTable api) {
        Sandbox.add(api, "call", (state, args) -> call(args, true));
        Sandbox.add(api, "pcall", (state, args) -> call(args, false));
        Sandbox.add(api, "setresp", (state, args) -> {
            current().protocol(ApiFunctions.protocol(args));
            return Builtin.NOTHING;
        });
        Sandbox.add(api, "acl_check_cmd", (state, args) -> current().mayCall(arguments(args)));
        Sandbox.add(api, "register_function", (state, args) -> {
            Registration registration = loading;
            if (registration == null) {
                throw new CommandException("ERR redis.register_function can only be called on FUNCTION LOAD command");
            }
            registration.add(args);
            return Builtin.NOTHING;
        });
    }

    // ---- called by the server

    /** Runs a warm-up script that uses most features; returns the memory used, in KiB. */
    int prepare() {
        byte[] text = WARM_UP_SCRIPT.getBytes(StandardCharsets.US_ASCII);
        lua.call(sandbox.script(Script.compile(text, "@rehearsal", "", this)));
        lua.reset();
        return kibibytes();
    }

    /** The current run, or null; may be called from any thread. */
    @Nullable
    ScriptRun running() {
        return current;
    }

    /**
     * Runs a script. If it fails, its earlier writes remain, as in Redis.
     *
     * @throws RuntimeException the reason from {@link ScriptRun#abandoned} if the script was aborted
     */
    Reply run(ScriptRun script, Prototype code, List<byte[]> keys, List<byte[]> args) {
        if (script.isReplayed()) {
            MathLibrary.seed(lua, 0); // like the server that logged the script instead of its effects
        }
        sandbox.give(LuaConversions.list(lua, keys), LuaConversions.list(lua, args));
        try {
            return outcome(script, sandbox.script(code));
        } finally {
            sandbox.dropArguments();
        }
    }

    /** Like {@link #run(ScriptRun, Prototype, List, List)}, for a function. */
    Reply run(ScriptRun script, Function function, List<byte[]> keys, List<byte[]> args) {
        LuaFunction callback = loaded(function.library(), true).callback(function.name());
        sandbox.enterFunction();
        return outcome(script, callback, LuaConversions.list(lua, keys), LuaConversions.list(lua, args));
    }

    private Reply outcome(ScriptRun script, LuaFunction function, LuaTable... args) {
        workBytes = 0;
        current = script; // not earlier: a script may only be aborted while Lua code runs
        try {
            @Nullable Object[] results = lua.call(function, (Object[]) args);
            current = null;
            return LuaConversions.reply(results.length == 0 ? null : results[0], script.protocol(), script.gather());
        } catch (LuaError e) {
            current = null;
            return error(script, e);
        } catch (Ended e) {
            throw Objects.requireNonNull(script.abandoned(), "script was aborted without a reason");
        } catch (LuaConversions.ConversionException e) {
            return Reply.error(String.valueOf(e.getMessage()));
        } catch (StackOverflowError e) {
            throw new CommandException("ERR stack overflow script: " + script.name());
        } finally {
            current = null;
            lua.reset();
        }
    }

    private Reply error(ScriptRun script, LuaError error) {
        Sandbox.Failure failure = sandbox.failure(error);
        String where = failure.source() == null ? "" : ", on " + failure.source() + ":" + failure.line() + ".";
        return new Reply.Error(failure.text() + " script: " + script.name() + where, failure.isCounted());
    }

    /**
     * Returns the functions that a library registers.
     *
     * @param isAccepted whether this server or another one has already accepted the library
     * @throws CommandException if its code fails
     */
    List<Function> functions(FunctionLibrary library, boolean isAccepted) {
        return loaded(library, isAccepted).functions();
    }

    private Registration loaded(FunctionLibrary library, boolean isAccepted) {
        Compiled code = compiled.of(library);
        Registration known = libraries.get(library.name());
        if (known == null || known.compiled().code() != code.code()) {
            Registration now = register(code, isAccepted ? ACCEPTED_LIBRARY_NANOS : NEW_LIBRARY_NANOS);
            if (known != null) {
                known.values().forEach(lua::release);
            }
            now.values().forEach(lua::hold);
            libraries.put(library.name(), now);
            known = now;
        }
        return known;
    }

    /** Releases the libraries that were deleted or replaced. */
    void dropStaleLibraries() {
        for (Iterator<Registration> all = libraries.values().iterator(); all.hasNext(); ) {
            Registration registration = all.next();
            if (!compiled.isCurrent(registration.compiled())) {
                registration.values().forEach(lua::release);
                all.remove();
                collect();
            }
        }
    }

    private Registration register(Compiled library, long maxNanos) {
        Registration registration = new Registration(library, Stopwatch.nanos() + maxNanos);
        loading = registration;
        try {
            sandbox.load(library.code());
            return registration;
        } catch (LuaError e) {
            throw new CommandException(
                    "ERR Error registering functions: " + sandbox.failure(e).text());
        } finally {
            loading = null;
            lua.reset();
        }
    }

    // ---- memory accounting

    /** Releases unreachable values. */
    void collect() {
        lua.measure();
    }

    /** Heap used by the Lua values, including garbage, in KiB. */
    int kibibytes() {
        return (int) (lua.bytes() >> 10);
    }

    /** Growth of {@link #kibibytes} since the previous call. */
    int growth() {
        long now = kibibytes();
        int growth = (int) (now - measured);
        measured = now;
        memory.settle(now);
        return growth;
    }

    /** Removes this interpreter from the memory accounting. */
    void close() {
        memory.settle(0);
    }

    // ---- periodic callbacks from Lua

    @Override
    public void check() {
        ScriptRun script = current;
        if (script != null && script.mustEnd()) {
            throw new Ended();
        }
        Registration registration = loading;
        if (registration != null && registration.isLate()) {
            throw new CommandException("ERR Error registering functions: ERR FUNCTION LOAD timeout");
        }
    }

    @Override
    public void checkAllocation(long bytes) {
        ScriptRun script = current;
        workBytes += bytes;
        if (script != null && workBytes > MAX_BYTES_ON_LOOP && script.leave()) {
            throw new Ended();
        }
        check();
    }

    @Override
    public long holds(long bytes) {
        String reason = memory.refuses(bytes >> 10);
        ScriptRun script = current;
        if (reason != null && script != null) {
            script.abandon(CommandException.abortingTransaction(reason + " script: " + script.name()));
            throw new Ended();
        } else if (reason != null) {
            throw new CommandException(reason);
        }
        if (!memory.tryReserve()) {
            if (script != null && script.leaveForHeap()) {
                throw new Ended();
            }
            memory.reserve();
        }
        return LuaMemory.next(bytes);
    }

    /** Unwinds an aborted script, bypassing all Lua error handlers. */
    private static final class Ended extends RuntimeException {
        private static final long serialVersionUID = 1;

        private Ended() {
            super("script aborted", null, false, false);
        }
    }

    // ---- called by scripts

    private ScriptRun current() {
        return Objects.requireNonNull(current, "script API called while no script is running");
    }

    private @Nullable Object call(@Nullable Object[] args, boolean raises) {
        ScriptRun script = current();
        byte[][] command;
        try {
            command = arguments(args);
        } catch (CommandException e) { // no command has failed, so nothing has counted this error yet
            if (raises) {
                throw e;
            }
            return LuaConversions.error(lua, e.reply());
        }
        Reply reply;
        try {
            reply = script.call(command);
        } catch (CommandException e) {
            reply = Reply.error(e.reply());
        } catch (RuntimeException | Error e) {
            // The command may have failed halfway, and only the entire script can be rolled back.
            script.abandon(e instanceof RuntimeException known ? known : new IllegalStateException(e));
            reply = null;
        }
        if (reply == null) {
            throw new Ended();
        } else if (raises && reply instanceof Reply.Error error) {
            throw lua.raise(LuaConversions.commandError(lua, error.text()));
        }
        return converted(reply, script);
    }

    private @Nullable Object converted(Reply reply, ScriptRun script) {
        if (reply instanceof Reply.Bulk bulk) {
            workBytes += bulk.to() - bulk.from() + VALUE_BYTES;
        } else if (reply instanceof Reply.Array array) {
            workBytes += (long) array.items().size() * VALUE_BYTES;
        }
        if (workBytes > MAX_BYTES_ON_LOOP && script.leave()) {
            throw new Ended();
        }
        return LuaConversions.of(lua, reply, script.protocol());
    }

    private static byte[][] arguments(@Nullable Object[] given) {
        if (given.length == 0) {
            throw new CommandException("ERR Please specify at least one argument for this redis lib call");
        }
        byte[][] args = new byte[given.length][];
        for (int i = 0; i < args.length; i++) {
            byte[] arg = LuaConversions.argument(given[i]);
            if (arg == null) {
                throw new CommandException(BAD_ARGUMENTS);
            }
            args[i] = arg;
        }
        return args;
    }
}
