package io.cairn.server.command.functions;

import static io.cairn.server.command.Flag.ALLOW_BUSY;
import static io.cairn.server.command.Flag.DENYOOM;
import static io.cairn.server.command.Flag.EXCLUSIVE;
import static io.cairn.server.command.Flag.LOADING;
import static io.cairn.server.command.Flag.NOSCRIPT;
import static io.cairn.server.command.Flag.STALE;
import static io.cairn.server.command.Flag.WHOLE_KEYSPACE;
import static io.cairn.server.command.Flag.WRITE;
import static io.cairn.server.command.Flag.WRITES_ALL_KEYS;

import io.cairn.engine.entry.FunctionLibrary;
import io.cairn.engine.types.Libraries;
import io.cairn.server.command.Call;
import io.cairn.server.command.Caller;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Glob;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Help;
import io.cairn.server.command.Reply;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The FUNCTION command.
 *
 * <p>Libraries are received through FUNCTION LOAD and RESTORE, the replication stream and snapshots. They are stored as
 * unmodified source code.
 *
 * <p><i>Thread-safe.</i>
 */
public final class FunctionCommands {
    private static final Reply HELP = Help.reply(
            "function",
            "LOAD [REPLACE] <FUNCTION CODE>",
            "    Create a library of functions.",
            "DELETE <LIBRARY NAME>",
            "    Delete a library.",
            "LIST [LIBRARYNAME PATTERN] [WITHCODE]",
            "    Return the libraries: name, engine, functions and, with WITHCODE, code.",
            "STATS",
            "    Return the running function and the number of libraries and functions per engine.",
            "KILL",
            "    Kill functions that have run longer than busy-reply-threshold and roll back their writes.",
            "FLUSH [ASYNC|SYNC]",
            "    Unload every library with its functions.",
            "DUMP",
            "    Return all libraries as a payload for FUNCTION RESTORE.",
            "RESTORE <PAYLOAD> [FLUSH|APPEND|REPLACE]",
            "    Load what FUNCTION DUMP returned. APPEND, the default, fails if a name already exists.");

    private final FunctionEngine engine;

    /** Creates the commands for the given function engine. */
    public FunctionCommands(FunctionEngine engine) {
        this.engine = engine;
    }

    /** The declaration of FUNCTION. */
    public List<Command> commands() {
        return List.of(Command.container("function")
                .group("scripting")
                .sub(change("load", -3, this::load, DENYOOM))
                .sub(change("delete", 3, FunctionCommands::delete))
                .sub(change("flush", -2, FunctionCommands::flush))
                .sub(change("restore", -3, this::restore, DENYOOM))
                .sub(lookup("list", -2, this::list, NOSCRIPT))
                .sub(lookup("dump", 2, call -> Reply.bulk(LibraryPayload.of(Libraries.all(call.batch()))), NOSCRIPT))
                .sub(lookup("stats", 2, this::stats, NOSCRIPT, ALLOW_BUSY))
                .sub(lookup("kill", 2, this::kill, NOSCRIPT, ALLOW_BUSY))
                .sub(lookup("help", 2, call -> HELP, LOADING, STALE))
                .build());
    }

    private static Command.Builder change(String name, int arity, Handler handler, Flag... more) {
        return Command.of(name, arity, handler)
                .flags(
                        WRITE,
                        NOSCRIPT,
                        EXCLUSIVE,
                        WRITES_ALL_KEYS) // Its code runs with the permissions of each caller.
                .flags(more)
                .categories("scripting")
                .group("scripting");
    }

    private static Command.Builder lookup(String name, int arity, Handler handler, Flag... flags) {
        return Command.of(name, arity, handler)
                .flags(flags)
                .flags(WHOLE_KEYSPACE)
                .categories("scripting")
                .group("scripting");
    }

    // ---- changes

    private Reply load(Call call) {
        boolean replace = false;
        int at = 2;
        for (; at < call.count() - 1; at++) {
            if (!call.is(at, "replace")) {
                throw new CommandException("ERR Unknown option given: " + call.text(at));
            }
            replace = true;
        }
        FunctionLibrary library = library(call.arg(at));
        if (!replace && Libraries.find(call.batch(), library.name()) != null) {
            throw new CommandException("ERR Library '" + library.name() + "' already exists");
        }
        List<FunctionLibrary> others = Libraries.all(call.batch());
        others.removeIf(other -> other.name().equals(library.name()));
        check(call, library, others);
        Libraries.put(call.batch(), library);
        call.changed();
        return Reply.bulk(library.name());
    }

    private void check(Call call, FunctionLibrary library, Collection<FunctionLibrary> others) {
        boolean isAccepted = call.batch().mode().isStreaming(); // by the server that wrote the stream
        engine.check(library, others, isAccepted);
        if (!isAccepted) {
            engine.checkMemory();
        }
    }

    private static FunctionLibrary library(byte[] code) {
        try {
            return FunctionLibrary.of(code);
        } catch (IllegalArgumentException e) {
            throw new CommandException("ERR " + e.getMessage());
        }
    }

    private static Reply delete(Call call) {
        String name = new String(call.arg(2), StandardCharsets.ISO_8859_1);
        if (Libraries.find(call.batch(), name) == null) {
            throw new CommandException("ERR Library not found");
        }
        Libraries.delete(call.batch(), name);
        call.changed();
        return Reply.OK;
    }

    private static Reply flush(Call call) {
        if (call.count() > 3) {
            throw wrongArguments("FLUSH");
        }
        if (call.count() == 3 && !call.is(2, "sync") && !call.is(2, "async")) {
            throw new CommandException("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
        }
        deleteAll(call);
        call.changed();
        return Reply.OK;
    }

    private static void deleteAll(Call call) {
        for (FunctionLibrary library : Libraries.all(call.batch())) {
            Libraries.delete(call.batch(), library.name());
        }
    }

    private static CommandException wrongArguments(String subcommand) {
        return new CommandException(
                "ERR unknown subcommand or wrong number of arguments for '" + subcommand + "'. Try FUNCTION HELP.");
    }

    private Reply restore(Call call) {
        if (call.count() > 4) {
            throw wrongArguments("RESTORE");
        }
        boolean flush = call.count() == 4 && call.is(3, "flush");
        boolean replace = call.count() == 4 && call.is(3, "replace");
        if (call.count() == 4 && !flush && !replace && !call.is(3, "append")) {
            throw new CommandException(
                    "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
        }
        List<FunctionLibrary> restored = LibraryPayload.read(call.arg(2));
        if (flush) {
            deleteAll(call);
        }
        Map<String, FunctionLibrary> kept = new TreeMap<>();
        Libraries.all(call.batch()).forEach(library -> kept.put(library.name(), library));
        for (FunctionLibrary library : restored) {
            if (kept.remove(library.name()) != null && !replace) {
                throw new CommandException("ERR Library " + library.name() + " already exists");
            }
        }
        for (FunctionLibrary library : restored) {
            check(call, library, kept.values());
            kept.put(library.name(), library);
            Libraries.put(call.batch(), library);
        }
        // A replica would reject a payload of a newer RDB version or of the other fork.
        byte[][] effect = call.args().clone();
        effect[2] = LibraryPayload.of(restored);
        call.propagate(effect);
        return Reply.OK;
    }

    // ---- reads

    private Reply list(Call call) {
        byte[] pattern = null;
        boolean withCode = false;
        for (int at = 2; at < call.count(); at++) {
            if (!withCode && call.is(at, "withcode")) {
                withCode = true;
            } else if (pattern == null && call.is(at, "libraryname")) {
                if (at + 1 == call.count()) {
                    throw new CommandException("ERR library name argument was not given");
                }
                pattern = call.arg(++at);
            } else {
                throw new CommandException("ERR Unknown argument " + call.text(at));
            }
        }
        List<Reply> libraries = new ArrayList<>();
        for (FunctionLibrary library : Libraries.all(call.batch())) {
            if (pattern == null
                    || new Glob(pattern).matchesIgnoringCase(library.name().getBytes(StandardCharsets.US_ASCII))) {
                libraries.add(describe(library, withCode));
            }
        }
        return Reply.array(libraries);
    }

    private Reply describe(FunctionLibrary library, boolean withCode) {
        List<Reply> fields = new ArrayList<>(List.of(
                Reply.bulk("library_name"),
                Reply.bulk(library.name()),
                Reply.bulk("engine"),
                Reply.bulk(library.engine()),
                Reply.bulk("functions"),
                functions(library)));
        if (withCode) {
            fields.add(Reply.bulk("library_code"));
            fields.add(Reply.bulk(library.code()));
        }
        return new Reply.Pairs(fields);
    }

    private Reply functions(FunctionLibrary library) {
        List<Reply> functions = new ArrayList<>();
        for (FunctionEngine.Described function : engine.functions(library)) {
            functions.add(new Reply.Pairs(List.of(
                    Reply.bulk("name"),
                    Reply.bulk(function.name()),
                    Reply.bulk("description"),
                    function.description(),
                    Reply.bulk("flags"),
                    function.flags())));
        }
        return Reply.array(functions);
    }

    private Reply stats(Call call) {
        List<FunctionLibrary> libraries = Libraries.all(call.batch());
        int functions = libraries.stream()
                .mapToInt(library -> engine.functions(library).size())
                .sum();
        Reply lua = new Reply.Pairs(List.of(
                Reply.bulk("libraries_count"),
                Reply.integer(libraries.size()),
                Reply.bulk("functions_count"),
                Reply.integer(functions)));
        return new Reply.Pairs(List.of(
                Reply.bulk("running_script"),
                engine.running().stream()
                        .findFirst()
                        .map(function -> running(call, function))
                        .orElse(Reply.NULL),
                Reply.bulk("engines"),
                new Reply.Pairs(List.of(Reply.bulk("LUA"), lua))));
    }

    /** The keys and arguments of the call are another client's, so only a user that may read all keys sees them. */
    private static Reply running(Call call, FunctionEngine.Running function) {
        Caller caller = call.caller();
        long shown = caller == null || caller.readsAllKeys("function|stats", call.args()) ? Long.MAX_VALUE : 2;
        return new Reply.Pairs(List.of(
                Reply.bulk("name"),
                Reply.bulk(function.name()),
                Reply.bulk("command"),
                Reply.array(function.command().stream()
                        .limit(shown)
                        .map(Reply::bulk)
                        .toList()),
                Reply.bulk("duration_ms"),
                Reply.integer(function.millis())));
    }

    private Reply kill(Call call) {
        if (!engine.kill()) {
            throw new CommandException("NOTBUSY No scripts in execution right now.");
        }
        return Reply.OK;
    }
}
