package io.cairn.server.script;

import static io.cairn.server.command.Flag.ALLOW_BUSY;
import static io.cairn.server.command.Flag.MAY_REPLICATE;
import static io.cairn.server.command.Flag.MOVABLEKEYS;
import static io.cairn.server.command.Flag.NOSCRIPT;
import static io.cairn.server.command.Flag.NO_MANDATORY_KEYS;
import static io.cairn.server.command.Flag.READONLY;
import static io.cairn.server.command.Flag.RUNS_SCRIPT;
import static io.cairn.server.command.Flag.SKIP_MONITOR;
import static io.cairn.server.command.Flag.STALE;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Help;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.MayWrite;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * EVAL, EVALSHA, EVAL_RO, EVALSHA_RO, FCALL, FCALL_RO, SCRIPT.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ScriptCommands {
    private static final int DIGEST_LENGTH = 40;
    private static final int KEY_COUNT = 2;
    private static final String NO_SCRIPT = "NOSCRIPT No matching script. Please use EVAL.";

    private final Scripts scripts;

    public ScriptCommands(Scripts scripts) {
        this.scripts = scripts;
    }

    /** The command definitions. */
    public List<Command> commands() {
        return List.of(
                writing("eval", call -> eval(call, false))
                        .mayWrite((batch, args) -> Scripts.writes(args[1]))
                        .build(),
                writing("evalsha", call -> evalDigest(call, false))
                        .mayWrite(this::digestWrites)
                        .build(),
                reading("eval_ro", call -> eval(call, true)).build(),
                reading("evalsha_ro", call -> evalDigest(call, true)).build(),
                writing("fcall", call -> function(call, false))
                        .mayWrite(this::functionWrites)
                        .build(),
                reading("fcall_ro", call -> function(call, true)).build(),
                Command.container("script")
                        .group("scripting")
                        .sub(sub("load", 3, this::load, NOSCRIPT, STALE))
                        .sub(sub("exists", -3, this::exists, NOSCRIPT))
                        .sub(sub("flush", -2, this::flush, NOSCRIPT))
                        .sub(sub("kill", 2, this::kill, NOSCRIPT, ALLOW_BUSY))
                        .sub(sub("show", 3, this::show, NOSCRIPT, STALE))
                        .sub(sub("debug", -3, ScriptCommands::debug, NOSCRIPT))
                        .sub(Help.of(
                                        "script",
                                        "scripting",
                                        "DEBUG (YES|SYNC|NO)",
                                        "    Set the debug mode. There is no debugger: only NO is accepted.",
                                        "EXISTS <sha1> [<sha1> ...]",
                                        "    Return for each script whether it is loaded.",
                                        "FLUSH [ASYNC|SYNC]",
                                        "    Forget every loaded script.",
                                        "KILL",
                                        "    Kill scripts that exceed busy-reply-threshold. Their writes are rolled back.",
                                        "LOAD <script>",
                                        "    Load a script without running it.",
                                        "SHOW <sha1>",
                                        "    Return the text of a loaded script.")
                                .categories("scripting"))
                        .build());
    }

    private static Command.Builder running(String name, Handler handler) {
        return Command.of(name, -3, handler)
                .flags(NOSCRIPT, STALE, SKIP_MONITOR, NO_MANDATORY_KEYS, MOVABLEKEYS, RUNS_SCRIPT)
                .categories("scripting")
                .group("scripting");
    }

    private static Command.Builder writing(String name, Handler handler) {
        return running(name, handler)
                .flags(MAY_REPLICATE)
                .keys(KeySpec.count(KEY_COUNT, KeySpec.Access.RW, KeySpec.Access.ACCESS, KeySpec.Access.UPDATE));
    }

    private static Command.Builder reading(String name, Handler handler) {
        return running(name, handler)
                .flags(READONLY)
                .keys(KeySpec.count(KEY_COUNT, KeySpec.Access.RO, KeySpec.Access.ACCESS));
    }

    private static Command.Builder sub(String name, int arity, Handler handler, Flag... flags) {
        return Command.of(name, arity, handler)
                .flags(flags)
                .categories("scripting")
                .group("scripting");
    }

    // ---- running

    private Reply eval(Call call, boolean readOnly) {
        int keys = keyCount(call);
        return run(call, scripts.evaluated(call.arg(1), call.batch().mayWaitForDisk()), keys, readOnly);
    }

    private Reply evalDigest(Call call, boolean readOnly) {
        if (call.arg(1).length != DIGEST_LENGTH) {
            throw new CommandException(NO_SCRIPT);
        }
        int keys = keyCount(call);
        Script script = scripts.find(digest(call.arg(1)));
        if (script == null) {
            throw new CommandException(NO_SCRIPT);
        }
        return run(call, script, keys, readOnly);
    }

    private MayWrite.Answer digestWrites(CommandBatch batch, byte[][] args) {
        Script script = scripts.find(digest(args[1]));
        return script == null ? MayWrite.Answer.PERHAPS : script.flags().writes();
    }

    private MayWrite.Answer functionWrites(CommandBatch batch, byte[][] args) {
        Function function = scripts.function(batch, new String(args[1], StandardCharsets.ISO_8859_1));
        return function == null ? MayWrite.Answer.PERHAPS : function.flags().writes();
    }

    private static String digest(byte[] arg) {
        return new String(arg, StandardCharsets.ISO_8859_1).toLowerCase(Locale.ROOT);
    }

    /** Parses and validates the number of keys. */
    static int keyCount(Call call) {
        long keys = call.integer(KEY_COUNT);
        if (keys > call.count() - KEY_COUNT - 1) {
            throw new CommandException("ERR Number of keys can't be greater than number of args");
        }
        if (keys < 0) {
            throw new CommandException("ERR Number of keys can't be negative");
        }
        return (int) keys;
    }

    private Reply run(Call call, Script script, int keys, boolean readOnly) {
        List<byte[]> all = Arrays.asList(call.args()).subList(KEY_COUNT + 1, call.count());
        return scripts.run(call, script, all.subList(0, keys), all.subList(keys, all.size()), readOnly);
    }

    private Reply function(Call call, boolean readOnly) {
        Function function = scripts.function(call.batch(), new String(call.arg(1), StandardCharsets.ISO_8859_1));
        if (function == null) {
            throw new CommandException("ERR Function not found");
        }
        if (!Numbers.isLong(call.arg(KEY_COUNT))) {
            throw new CommandException("ERR Bad number of keys provided");
        }
        int keys = keyCount(call);
        List<byte[]> all = Arrays.asList(call.args()).subList(KEY_COUNT + 1, call.count());
        return scripts.run(call, function, all.subList(0, keys), all.subList(keys, all.size()), readOnly);
    }

    // ---- SCRIPT

    private Reply load(Call call) {
        return Reply.bulk(
                scripts.load(call.arg(2), call.batch().mayWaitForDisk()).digest());
    }

    private Reply show(Call call) {
        Script script = call.arg(2).length == DIGEST_LENGTH ? scripts.find(digest(call.arg(2))) : null;
        if (script == null) {
            throw new CommandException("NOSCRIPT No matching script.");
        }
        return Reply.bulk(script.text());
    }

    private Reply exists(Call call) {
        List<Reply> found = new ArrayList<>();
        for (int i = 2; i < call.count(); i++) {
            found.add(Reply.integer(scripts.find(digest(call.arg(i))) != null));
        }
        return Reply.array(found);
    }

    private Reply flush(Call call) {
        if (call.count() > 3 || (call.count() == 3 && !call.is(2, "sync") && !call.is(2, "async"))) {
            throw new CommandException("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
        }
        scripts.flush();
        return Reply.OK;
    }

    private Reply kill(Call call) {
        if (!scripts.kill(ScriptRun.Kind.SCRIPT)) {
            throw new CommandException("NOTBUSY No scripts in execution right now.");
        }
        return Reply.OK;
    }

    private static Reply debug(Call call) {
        if (call.count() > 4) {
            throw new CommandException(
                    "ERR unknown subcommand or wrong number of arguments for '" + call.text(1) + "'. Try SCRIPT HELP.");
        }
        if (call.count() == 4 && !call.is(3, "lua")) {
            throw new CommandException(
                    "ERR No scripting engine found with name '" + call.text(3) + "' to enable debug");
        }
        if (call.is(2, "no")) {
            return Reply.OK;
        }
        if (call.is(2, "yes") || call.is(2, "sync")) {
            throw new CommandException("ERR there is no debugger for scripts");
        }
        throw new CommandException("ERR Use SCRIPT DEBUG YES/SYNC/NO");
    }
}
