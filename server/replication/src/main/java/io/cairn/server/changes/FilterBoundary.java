package io.cairn.server.changes;

import io.cairn.engine.keyspace.DbKey;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.OtherKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Finds the changes that a consumer cannot repeat on a copy of the selected keys, because their effect on those keys depends
 * on others that its filter excludes.
 *
 * <p><i>Immutable.</i>
 */
public final class FilterBoundary {
    /** These have no effect if a target exists, and an earlier change may have left an excluded one in the copy. */
    private static final Set<String> NEED_NEW_TARGETS = Set.of("move", "renamenx", "msetnx");

    private FilterBoundary() {}

    /** Whether a change swaps the filter's database with another one. */
    public static boolean isSwapAcross(Change change, ChangeFilter filter) {
        List<byte[]> args = change.args();
        return filter.db() != ChangeFilter.ANY_DB
                && args.size() == 3
                && Call.is(args.getFirst(), "swapdb")
                && (Numbers.parseLongOr(args.get(1), -1) == filter.db())
                        != (Numbers.parseLongOr(args.get(2), -1) == filter.db());
    }

    /** Whether a change writes a selected key, and depends on an excluded one. */
    public static boolean dependsOnExcludedKey(Change change, ChangeFilter filter) {
        if (filter.acceptsAll()) {
            return false;
        }
        byte[][] args = change.args().toArray(byte[][]::new);
        CommandTable.Entry entry = ChangeCursor.TABLE.find(args);
        if (entry == null
                || entry.isContainer()
                || entry.onlyKey() > 0
                || !entry.command().accepts(args.length)) {
            return false;
        }
        Command command = entry.command();
        List<DbKey> read = new ArrayList<>();
        List<DbKey> written = new ArrayList<>();
        OtherKeys others = command.otherKeys();
        boolean namesAllKeys =
                others == null || others.collect(change.db(), args, (key, db) -> written.add(new DbKey(db, key)));
        boolean hasOtherTarget = !written.isEmpty(); // It replaces the target that COPY declares in its own database.
        for (KeySpec spec : command.keys()) {
            boolean isRead = spec.access().contains(KeySpec.Access.ACCESS);
            for (int index : KeySpec.keys(List.of(spec), args)) {
                DbKey key = new DbKey(change.db(), args[index]);
                if (isRead) {
                    read.add(key);
                }
                if (!spec.access().contains(KeySpec.Access.RO) && (isRead || !hasOtherTarget)) {
                    written.add(key);
                }
            }
        }
        if (NEED_NEW_TARGETS.contains(command.name())) {
            read.addAll(written);
        }
        return written.stream().anyMatch(key -> filter.accepts(key.db(), key.key()))
                && ((!namesAllKeys && filter.patterns() != null)
                        || read.stream().anyMatch(key -> !filter.accepts(key.db(), key.key())));
    }
}
