package io.cairn.server.command.search;

import static io.cairn.server.command.Flag.DENYOOM;
import static io.cairn.server.command.Flag.OFF_LOOP;
import static io.cairn.server.command.Flag.READONLY;
import static io.cairn.server.command.Flag.WHOLE_KEYSPACE;
import static io.cairn.server.command.Flag.WRITE;
import static io.cairn.server.command.search.ReplayedIndexCommands.text;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.entry.IndexSchema;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.types.IndexDefinitions;
import io.cairn.server.command.Call;
import io.cairn.server.command.Caller;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Reply;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The FT commands of clients. The errors are those of Redis Stack, the only ones that all client libraries recognize.
 *
 * <p>A change asks for the exclusive lock only after its checks, because some frameworks send FT.CREATE before every
 * operation. It is then retried from the start, and has the effect of the {@linkplain ReplayedIndexCommands command
 * that it logs}.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SearchCommands {
    private static final String GROUP = "search";
    private static final String UNKNOWN = "Unknown index name";

    /** Clients test for an index with FT.INFO. Some look for the words of Redis Stack, others for those of Redis 8. */
    private static final String UNKNOWN_IN_INFO = UNKNOWN + ": no such index";

    private static final String NO_PERMISSION = "NOPERM User does not have the required permissions to query the index";
    private static final int MAX_DEFINITION_BYTES = 1 << 20;
    private static final int MAX_NAME_BYTES = 1024;
    private static final int MAX_INDEXES = 1024;

    private final Supplier<SearchEngine> engine;
    private final BooleanSupplier hasAllKeys;

    /**
     * Creates the commands.
     *
     * @param engine is asked only once there is an index, or one is about to be created
     * @param hasAllKeys whether this node is standalone, or its shard owns all slots
     */
    public SearchCommands(Supplier<SearchEngine> engine, BooleanSupplier hasAllKeys) {
        this.engine = engine;
        this.hasAllKeys = hasAllKeys;
    }

    /** The command definitions. */
    public List<Command> commands() {
        return Stream.of(
                        write("ft.create", -5, this::create, ReplayedIndexCommands.CREATE + " index ...")
                                .flags(DENYOOM),
                        write("ft.alter", -6, this::alter, ReplayedIndexCommands.ALTER + " index ...")
                                .flags(DENYOOM),
                        write(
                                        "ft.dropindex",
                                        -2,
                                        this::drop,
                                        "DEL key",
                                        ReplayedIndexCommands.DROP + " index _FORCEKEEPDOCS")
                                .categories("dangerous"),
                        write(
                                        "ft.aliasadd",
                                        3,
                                        call -> alias(call, false),
                                        ReplayedIndexCommands.ADD_ALIAS + " alias index")
                                .flags(DENYOOM),
                        write(
                                        "ft.aliasupdate",
                                        3,
                                        call -> alias(call, true),
                                        ReplayedIndexCommands.UPDATE_ALIAS + " alias index")
                                .flags(DENYOOM),
                        write("ft.aliasdel", 2, this::deleteAlias, ReplayedIndexCommands.DELETE_ALIAS + " alias"),
                        Command.of("ft._list", 1, SearchCommands::list).flags(READONLY),
                        query("ft.search", -3, call -> answer(call, queried(call, 1), SearchEngine::search)),
                        query("ft.aggregate", -3, call -> answer(call, queried(call, 1), SearchEngine::aggregate)),
                        query("ft.info", 2, call -> answer(call, index(call, 1, UNKNOWN_IN_INFO), SearchEngine::info)),
                        query("ft.tagvals", 3, call -> answer(call, index(call, 1, UNKNOWN), SearchEngine::tagValues)),
                        query("ft.cursor", -4, this::cursor))
                .map(command -> command.group(GROUP).build())
                .toList();
    }

    private static Command.Builder write(String name, int arity, Handler handler, String... logged) {
        return Command.of(name, arity, handler).flags(WRITE).logs(logged);
    }

    private static Command.Builder query(String name, int arity, Handler handler) {
        return Command.of(name, arity, handler).flags(READONLY, WHOLE_KEYSPACE, OFF_LOOP);
    }

    /** A method of the engine. */
    private interface Answer {
        Reply of(SearchEngine engine, Call call, IndexDefinition index);
    }

    private Reply answer(Call call, IndexDefinition index, Answer answer) {
        requireAllKeys();
        return answer.of(engine.get(), call, index);
    }

    private Reply cursor(Call call) {
        if (!call.is(1, "read") && !call.is(1, "del")) {
            throw new CommandException("Unknown subcommand `" + call.text(1) + "`");
        }
        return answer(
                call, queried(call, 2), call.is(1, "read") ? SearchEngine::readCursor : SearchEngine::deleteCursor);
    }

    private static Reply list(Call call) {
        return new Reply.Members(IndexDefinitions.all(call.batch()).stream()
                .filter(index -> isPermitted(call, index, false))
                .map(index -> status(index.name()))
                .toList());
    }

    /** Returns a byte string as a status, as Redis does, unless it needs the binary-safe form. */
    public static Reply status(String text) {
        return text.chars().allMatch(c -> c >= ' ' && c <= '~') ? Reply.simple(text) : Reply.bulk(ByteText.bytes(text));
    }

    private Reply create(Call call) {
        if (call.db() != 0) {
            throw new CommandException("Cannot create index on db != 0");
        }
        if (IndexDefinitions.find(call.batch(), name(call, 1)) != null) {
            throw new CommandException("Index already exists");
        }
        if (IndexDefinitions.all(call.batch()).size() >= MAX_INDEXES) {
            throw new CommandException("Maximum number of indexes (" + MAX_INDEXES + ") reached");
        }
        IndexDefinition index = ReplayedIndexCommands.created(call);
        check(call, index);
        call.batch().needs().requireExclusive();
        // Once the option is known to skip nothing it is removed, so a stored one marks an index that was not checked.
        List<String> arguments = IndexSchema.withoutFlag(index.arguments(), IndexSchema.SKIP_INITIAL_SCAN);
        if (!arguments.equals(index.arguments())) {
            engine.get().requireNothingToSkip(call, null, index);
        }
        IndexDefinitions.put(call.batch(), new IndexDefinition(index.name(), arguments, List.of()));
        call.propagate(
                0,
                Stream.concat(Stream.of(ReplayedIndexCommands.CREATE, index.name()), arguments.stream())
                        .map(ByteText::bytes)
                        .toArray(byte[][]::new));
        return Reply.OK;
    }

    private Reply alter(Call call) {
        IndexDefinition index = index(call, 1, UNKNOWN);
        boolean skipsScan = call.is(2, "skipinitialscan");
        int at = skipsScan ? 3 : 2;
        if (!call.is(at, "schema")) {
            throw new CommandException("ALTER must be followed by SCHEMA");
        }
        if (!call.is(at + 1, "add")) {
            throw new CommandException("Unknown action passed to ALTER SCHEMA");
        }
        IndexDefinition altered = ReplayedIndexCommands.altered(call, index);
        check(call, altered);
        if (skipsScan) {
            call.batch().needs().requireExclusive();
            engine.get().requireNothingToSkip(call, index, altered);
        }
        return change(call, ReplayedIndexCommands.ALTER, ReplayedIndexCommands::alter);
    }

    private void check(Call call, IndexDefinition index) {
        requireAllKeys();
        if (Call.heapBytes(call.args()) > MAX_DEFINITION_BYTES || index.encode().length > MAX_DEFINITION_BYTES) {
            throw new CommandException("The definition of an index is limited to " + MAX_DEFINITION_BYTES + " bytes");
        }
        if (!call.batch().mayWaitForDisk()) {
            throw WouldBlockException.INSTANCE; // the first check loads many classes
        }
        engine.get().check(index);
        requirePermission(call, index, false);
    }

    private Reply drop(Call call) {
        if (call.count() > 3) {
            throw CommandException.arity("ft.dropindex");
        }
        IndexDefinition index = index(call, 1, "Unknown Index name");
        boolean deletes = call.count() == 3;
        if (deletes && !call.is(2, "dd")) {
            throw new CommandException("Unknown argument");
        }
        byte[][] effect = {
            ByteText.bytes(ReplayedIndexCommands.DROP), ByteText.bytes(index.name()), ByteText.bytes("_FORCEKEEPDOCS")
        };
        call.batch().needs().requireExclusive();
        if (deletes) {
            requirePermission(call, index, true);
            requireAllKeys();
            engine.get().deleteDocuments(call, index);
        }
        IndexDefinitions.delete(call.batch(), index.name());
        call.propagate(0, effect);
        return Reply.OK;
    }

    private Reply alias(Call call, boolean replaces) {
        String alias = name(call, 1);
        IndexDefinition index = IndexDefinitions.find(call.batch(), text(call, 2));
        if (index == null) {
            throw new CommandException("Unknown index name (or name is an alias itself)");
        }
        requirePermission(call, index, false);
        IndexDefinition holder = IndexDefinitions.withAlias(call.batch(), alias);
        if (holder != null && !replaces) {
            throw new CommandException("Alias already exists");
        }
        if (holder != null) {
            requirePermission(call, holder, false);
        }
        if (IndexDefinitions.find(call.batch(), alias) != null) {
            throw new CommandException("Alias conflicts with an existing index name");
        }
        return replaces
                ? change(call, ReplayedIndexCommands.UPDATE_ALIAS, ReplayedIndexCommands::updateAlias)
                : change(call, ReplayedIndexCommands.ADD_ALIAS, ReplayedIndexCommands::addAlias);
    }

    private Reply deleteAlias(Call call) {
        IndexDefinition index = IndexDefinitions.withAlias(call.batch(), text(call, 1));
        if (index == null) {
            throw new CommandException("Alias does not exist");
        }
        requirePermission(call, index, false);
        return change(call, ReplayedIndexCommands.DELETE_ALIAS, ReplayedIndexCommands::deleteAlias);
    }

    private static Reply change(Call call, String loggedName, Consumer<Call> effect) {
        call.batch().needs().requireExclusive();
        effect.accept(call);
        byte[][] logged = call.args().clone();
        logged[0] = ByteText.bytes(loggedName);
        call.propagate(0, logged);
        return Reply.OK;
    }

    private static String name(Call call, int at) {
        if (call.arg(at).length > MAX_NAME_BYTES) {
            throw new CommandException("The name of an index or alias is limited to " + MAX_NAME_BYTES + " bytes");
        }
        return text(call, at);
    }

    private static IndexDefinition queried(Call call, int at) {
        return index(call, at, "No such index " + ByteText.display(name(call, at)));
    }

    private static IndexDefinition index(Call call, int at, String unknown) {
        IndexDefinition index = IndexDefinitions.resolve(call.batch(), name(call, at));
        if (index == null) {
            throw new CommandException(unknown);
        }
        requirePermission(call, index, false);
        return index;
    }

    private void requireAllKeys() {
        if (!hasAllKeys.getAsBoolean()) {
            throw new CommandException("ERR search is supported in a cluster only if one shard owns all slots");
        }
    }

    private static void requirePermission(Call call, IndexDefinition index, boolean writes) {
        if (!isPermitted(call, index, writes)) {
            throw new CommandException(NO_PERMISSION);
        }
    }

    private static boolean isPermitted(Call call, IndexDefinition index, boolean writes) {
        Caller caller = call.caller();
        if (caller == null || caller.accessesPrefix(call.args(), new byte[0], writes)) {
            return true;
        }
        try {
            return IndexSchema.parse(index.arguments()).prefixes().stream()
                    .allMatch(prefix -> caller.accessesPrefix(call.args(), ByteText.bytes(prefix), writes));
        } catch (IllegalArgumentException e) {
            return false; // A definition of Redis whose prefixes are unknown needs access to all keys.
        }
    }
}
