package io.cairn.server.command.search;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.types.IndexDefinitions;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * The commands that change index definitions in the WAL, a replication stream or an append-only file. Cairn logs the
 * forms of Redis 8, Redis Stack omits their first underscore, and Valkey logs the client's command. None of them
 * validates a schema or fails, so a replica never stops at one.
 *
 * <p><i>Immutable.</i>
 */
public final class ReplayedIndexCommands {
    static final String CREATE = "_FT._CREATEIFNX";
    static final String ALTER = "_FT._ALTERIFNX";
    static final String DROP = "_FT._DROPINDEXIFX";
    static final String ADD_ALIAS = "_FT._ALIASADDIFNX";
    static final String UPDATE_ALIAS = "_FT.ALIASUPDATE";
    static final String DELETE_ALIAS = "_FT._ALIASDELIFX";

    private ReplayedIndexCommands() {}

    /** The command definitions. */
    public static List<Command> commands() {
        List<Command> all = new ArrayList<>();
        declare(all, -3, ReplayedIndexCommands::create, "create", "_createifnx");
        declare(all, -3, ReplayedIndexCommands::alter, "alter", "_alterifnx");
        declare(all, -2, ReplayedIndexCommands::drop, "dropindex", "_dropindexifx", "drop", "_dropifx");
        declare(all, 3, ReplayedIndexCommands::addAlias, "aliasadd", "_aliasaddifnx");
        declare(all, 3, ReplayedIndexCommands::updateAlias, "aliasupdate");
        declare(all, 2, ReplayedIndexCommands::deleteAlias, "aliasdel", "_aliasdelifx");
        declare(all, -3, call -> change(call, 1, IndexDefinition::withSynonyms), "synupdate");
        return all;
    }

    private static void declare(List<Command> all, int arity, Consumer<Call> effect, String... names) {
        Handler handler = call -> {
            effect.accept(call);
            call.changed();
            return Reply.OK;
        };
        for (String name : names) {
            for (String prefix : List.of("ft.", "_ft.")) {
                all.add(Command.of(prefix + name, arity, handler)
                        .flags(Flag.WRITE, Flag.EXCLUSIVE)
                        .group("search")
                        .build());
            }
        }
    }

    static String text(Call call, int index) {
        return ByteText.of(call.arg(index));
    }

    /** Returns the definition of FT.CREATE. */
    static IndexDefinition created(Call call) {
        return new IndexDefinition(text(call, 1), texts(call, 2), List.of());
    }

    /** Returns the definition after FT.ALTER. */
    static IndexDefinition altered(Call call, IndexDefinition index) {
        return index.altered(texts(call, call.is(2, "skipinitialscan") ? 3 : 2));
    }

    private static List<String> texts(Call call, int first) {
        return Arrays.stream(call.args()).skip(first).map(ByteText::of).toList();
    }

    private static void create(Call call) {
        if (IndexDefinitions.find(call.batch(), text(call, 1)) == null) {
            IndexDefinitions.put(call.batch(), created(call));
        }
    }

    static void alter(Call call) {
        change(call, 1, index -> altered(call, index));
    }

    /** The deletions of the option DD are logged separately. */
    private static void drop(Call call) {
        IndexDefinition index = IndexDefinitions.resolve(call.batch(), text(call, 1));
        if (index != null) {
            IndexDefinitions.delete(call.batch(), index.name());
        }
    }

    static void addAlias(Call call) {
        if (IndexDefinitions.withAlias(call.batch(), text(call, 1)) == null) {
            change(call, 2, index -> index.withAlias(text(call, 1)));
        }
    }

    static void updateAlias(Call call) {
        deleteAlias(call);
        addAlias(call);
    }

    static void deleteAlias(Call call) {
        IndexDefinition index = IndexDefinitions.withAlias(call.batch(), text(call, 1));
        if (index != null) {
            IndexDefinitions.put(call.batch(), index.withoutAlias(text(call, 1)));
        }
    }

    private static void change(Call call, int nameAt, UnaryOperator<IndexDefinition> change) {
        IndexDefinition index = IndexDefinitions.resolve(call.batch(), text(call, nameAt));
        if (index != null) {
            IndexDefinitions.put(call.batch(), change.apply(index));
        }
    }
}
