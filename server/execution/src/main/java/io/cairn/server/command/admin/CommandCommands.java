package io.cairn.server.command.admin;

import static io.cairn.server.command.Flag.LOADING;
import static io.cairn.server.command.Flag.MOVABLEKEYS;
import static io.cairn.server.command.Flag.NO_MANDATORY_KEYS;
import static io.cairn.server.command.Flag.STALE;
import static io.cairn.server.command.Flag.WRITE;

import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Glob;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Help;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.KeyUse;
import io.cairn.server.command.Modules;
import io.cairn.server.command.OtherKeys;
import io.cairn.server.command.Reply;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * COMMAND: introspection of the command table.
 *
 * <p><i>Thread-safe.</i>
 */
public final class CommandCommands {

    private final Supplier<CommandTable> table;

    /** {@code table} is a supplier because the command table is built later. */
    public CommandCommands(Supplier<CommandTable> table) {
        this.table = table;
    }

    /** The command definition. */
    public List<Command> commands() {
        return List.of(declare(Command.container("command", -1, call -> all()))
                .sub(sub(
                        "count", 2, call -> Reply.integer(table.get().commands().size())))
                .sub(sub("info", -2, this::info))
                .sub(sub("docs", -2, this::docs))
                .sub(sub("list", -2, this::list))
                .sub(sub("getkeys", -3, call -> keys(call, false)))
                .sub(sub("getkeysandflags", -3, call -> keys(call, true)))
                .sub(Help.of("command", "server", HELP).categories("connection"))
                .build());
    }

    private static final String[] HELP = {
        "(no subcommand)",
        "    Describe all commands.",
        "COUNT",
        "    Return the number of commands.",
        "LIST [FILTERBY (ACLCAT <category>|PATTERN <pattern>|MODULE <module>)]",
        "    Return the names of commands.",
        "INFO [<command-name> ...]",
        "    Describe the given commands, or all commands.",
        "DOCS [<command-name> ...]",
        "    Return the documentation of the given commands, or of all commands.",
        "GETKEYS <full-command>",
        "    Tell which arguments of a call are key names.",
        "GETKEYSANDFLAGS <full-command>",
        "    Like GETKEYS, and tell how the call accesses each key.",
    };

    private static Command.Builder sub(String name, int arity, Handler handler) {
        return declare(Command.of(name, arity, handler));
    }

    private static Command.Builder declare(Command.Builder builder) {
        return builder.flags(LOADING, STALE).group("server").categories("connection");
    }

    private Reply all() {
        return Reply.array(table.get().commands().stream()
                .map(entry -> CommandDescription.info(entry.command()))
                .toList());
    }

    private Reply info(Call call) {
        if (call.count() == 2) {
            return all();
        }
        List<Reply> replies = new ArrayList<>();
        for (int i = 2; i < call.count(); i++) {
            CommandTable.Entry entry = table.get().named(call.arg(i));
            replies.add(entry == null ? Reply.NULL : CommandDescription.info(entry.command()));
        }
        return Reply.array(replies);
    }

    private Reply docs(Call call) {
        List<Reply> pairs = new ArrayList<>();
        if (call.count() == 2) {
            for (CommandTable.Entry entry : table.get().commands()) {
                pairs.add(Reply.bulk(entry.command().name()));
                pairs.add(CommandDescription.docs(entry.command()));
            }
        }
        for (int i = 2; i < call.count(); i++) {
            CommandTable.Entry entry = table.get().named(call.arg(i));
            if (entry != null) {
                pairs.add(Reply.bulk(entry.command().name()));
                pairs.add(CommandDescription.docs(entry.command()));
            }
        }
        return new Reply.Pairs(pairs);
    }

    private Reply list(Call call) {
        Predicate<Command> wanted = command -> true;
        if (call.count() > 2) {
            wanted = filter(call);
        }
        List<Reply> names = new ArrayList<>();
        for (CommandTable.Entry entry : table.get().commands()) {
            if (wanted.test(entry.command())) {
                names.add(Reply.bulk(entry.command().name()));
            }
            for (Command sub : entry.command().subcommands()) {
                if (wanted.test(sub)) {
                    names.add(Reply.bulk(sub.name()));
                }
            }
        }
        return Reply.array(names);
    }

    private static Predicate<Command> filter(Call call) {
        if (call.count() != 5 || !call.is(2, "filterby")) {
            throw CommandException.syntax();
        }
        if (call.is(3, "aclcat")) {
            String category = call.text(4).toLowerCase(Locale.ROOT);
            return command -> command.categories().contains(category);
        }
        if (call.is(3, "pattern")) {
            Glob pattern = new Glob(call.arg(4));
            return command -> pattern.matchesIgnoringCase(command.name().getBytes(StandardCharsets.US_ASCII));
        }
        if (call.is(3, "module")) {
            String module = call.text(4);
            return command -> !module.isEmpty() && Modules.of(command.name()).equals(module);
        }
        throw CommandException.syntax();
    }

    private Reply keys(Call call, boolean withFlags) {
        byte[][] args = Arrays.copyOfRange(call.args(), 2, call.count());
        CommandTable.Entry entry = table.get().find(args);
        if (entry == null || (entry.isContainer() && args.length > 1)) {
            throw new CommandException("ERR Invalid command specified");
        }
        Command command = entry.command();
        if (command.keys().stream().allMatch(spec -> spec.access().contains(KeySpec.Access.NOT_KEY))) {
            throw new CommandException("ERR The command has no key arguments");
        }
        if (!command.accepts(args.length)) {
            throw new CommandException("ERR Invalid number of arguments specified for command");
        }
        List<Reply> replies = new ArrayList<>();
        for (KeySpec spec : command.keys()) {
            List<Integer> indices = spec.keyPositions(args);
            boolean only = spec.isRest() && !indices.isEmpty(); // MIGRATE: an empty key means that the keys follow KEYS
            if (only ? args[command.keys().get(0).begin()].length > 0 : indices.isEmpty() && isNeeded(entry, spec)) {
                throw new CommandException("ERR Invalid arguments specified for command");
            }
            if (only) {
                replies.clear();
            }
            KeyUse use = command.keyUse();
            Set<KeySpec.Access> access = use == null ? (only ? command.keys().get(0) : spec).access() : use.by(args);
            indices.forEach(index -> replies.add(key(args[index], access, withFlags)));
        }
        OtherKeys others = command.otherKeys();
        if (others != null && entry.is(MOVABLEKEYS) && entry.is(WRITE)) { // SORT: the last STORE counts
            byte[][] stored = new byte[1][];
            others.collect(0, args, (key, db) -> stored[0] = key);
            if (stored[0] != null) {
                replies.add(key(stored[0], Set.of(KeySpec.Access.OW, KeySpec.Access.UPDATE), withFlags));
            }
        }
        return Reply.array(replies);
    }

    private static boolean isNeeded(CommandTable.Entry entry, KeySpec spec) {
        return (!spec.isKeyword() || spec.find() == KeySpec.Find.HALF) && !entry.is(NO_MANDATORY_KEYS);
    }

    private static Reply key(byte[] key, Set<KeySpec.Access> access, boolean withFlags) {
        Reply name = Reply.bulk(key);
        return withFlags ? Reply.array(List.of(name, CommandDescription.access(access))) : name;
    }
}
