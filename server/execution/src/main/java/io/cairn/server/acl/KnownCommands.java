package io.cairn.server.acl;

import io.cairn.server.command.Command;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.KeyUse;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The commands that ACL rules can name, by their original names even if renamed, and how each accesses its keys.
 *
 * <p><i>Immutable.</i>
 */
final class KnownCommands {
    /** Access bits of a key. */
    static final int READS = 1;

    static final int WRITES = 2;

    private static final int NO_KEY = -1;
    private static final int DEPENDS = -2;

    private final Map<String, CommandTable.Entry> byName = new HashMap<>();
    private final Map<String, List<CommandTable.Entry>> subcommands = new HashMap<>();
    private final Map<String, BitSet> categories = new HashMap<>(); // by command index, with all subcommands
    private final int[] uses; // access to the only key, by command index

    KnownCommands(CommandTable table) {
        uses = new int[table.all().size()];
        for (CommandTable.Entry entry : table.all()) {
            String name = entry.command().name();
            byName.put(name, entry);
            int bar = name.indexOf('|');
            if (bar > 0) {
                subcommands
                        .computeIfAbsent(name.substring(0, bar), container -> new ArrayList<>())
                        .add(entry);
            }
            uses[entry.index()] = useOfOnlyKey(entry);
        }
        for (CommandTable.Entry entry : table.all()) {
            for (String category : entry.command().categories()) {
                BitSet members = categories.computeIfAbsent(category, name -> new BitSet());
                members.set(entry.index());
                subcommands(entry).forEach(sub -> members.set(sub.index()));
            }
        }
    }

    private static int useOfOnlyKey(CommandTable.Entry entry) {
        if (entry.onlyKey() <= 0 || entry.command().keyUse() != null) {
            return DEPENDS;
        }
        Set<KeySpec.Access> access = entry.command().keys().get(0).access();
        return access.contains(KeySpec.Access.NOT_KEY) ? NO_KEY : use(access);
    }

    /** A permission is required only to return or modify a value. */
    static int use(Set<KeySpec.Access> access) {
        boolean writes = access.contains(KeySpec.Access.INSERT)
                || access.contains(KeySpec.Access.DELETE)
                || access.contains(KeySpec.Access.UPDATE);
        return (access.contains(KeySpec.Access.ACCESS) ? READS : 0) | (writes ? WRITES : 0);
    }

    int count() {
        return uses.length;
    }

    /** Returns the command or subcommand ({@code config|get}) with the given lowercase name, or null. */
    CommandTable.@Nullable Entry find(String name) {
        return byName.get(name);
    }

    List<CommandTable.Entry> subcommands(CommandTable.Entry container) {
        return subcommands.getOrDefault(container.command().name(), List.of());
    }

    /** The indexes of the commands in a category, which the caller must not change, or null if there is no such category. */
    @Nullable
    BitSet category(String name) {
        return categories.get(name);
    }

    /** Checks one key of a call. */
    interface KeyTest {
        /** Whether the given access to the key is allowed. */
        boolean may(byte[] key, int use);
    }

    /** Returns the index of the first denied key, or 0 if all are allowed. */
    int firstDenied(CommandTable.Entry entry, byte[][] args, KeyTest test) {
        int use = uses[entry.index()];
        if (use == NO_KEY || entry.onlyKey() == 0) {
            return 0;
        }
        int only = entry.onlyKey();
        if (only > 0) {
            if (only >= args.length) {
                return 0; // the handler rejects the call
            }
            KeyUse varies = entry.command().keyUse();
            return test.may(args[only], varies == null ? use : use(varies.by(args))) ? 0 : only;
        }
        return firstOfSeveral(entry.command(), args, test);
    }

    /** Checks every argument that might be used as a key, including all occurrences of a repeated option like STORE. */
    private static int firstOfSeveral(Command command, byte[][] args, KeyTest test) {
        for (KeySpec spec : command.keys()) {
            if (spec.access().contains(KeySpec.Access.NOT_KEY) || !spec.isCountRight(args)) {
                continue;
            }
            List<Integer> indices = new ArrayList<>();
            spec.collect(args, indices);
            int use = use(spec.access());
            for (int index : indices) {
                // In MIGRATE "" .. KEYS the first empty argument is a placeholder, but one after KEYS is a key.
                boolean isPlaceholder = !spec.isRest() && args[index].length == 0 && isReplaced(command, args);
                if (!isPlaceholder && !test.may(args[index], use)) {
                    return index;
                }
            }
        }
        return storedElsewhere(command, args, test);
    }

    private static boolean isReplaced(Command command, byte[][] args) {
        return command.keys().stream().anyMatch(spec -> {
            List<Integer> rest = new ArrayList<>();
            if (spec.isRest()) {
                spec.collect(args, rest);
            }
            return !rest.isEmpty();
        });
    }

    /**
     * Checks the STORE key of SORT. All other keys without a key specification are the same names in other databases.
     */
    private static int storedElsewhere(Command command, byte[][] args, KeyTest test) {
        if (command.otherKeys() == null || !command.is(Flag.MOVABLEKEYS)) {
            return 0;
        }
        int[] denied = new int[1];
        command.otherKeys().collect(0, args, (key, db) -> {
            if (denied[0] == 0 && !test.may(key, WRITES)) {
                denied[0] = indexOf(args, key);
            }
        });
        return denied[0];
    }

    private static int indexOf(byte[][] args, byte[] key) {
        int index = args.length - 1;
        while (args[index] != key) {
            index--;
        }
        return index;
    }
}
