package io.cairn.engine.salvage;

import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.replay.CommandExecutor;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.ObjIntConsumer;

/**
 * Replays commands on a keyspace from which keys are missing. A command that depends on a lost key would create a part
 * of a value, or a wrong one. It is left out, and the keys that it writes are deleted and count as lost. An unconditional SET or MSET has the complete value, so it recovers a lost key.
 *
 * <p><i>Confined to the salvaging thread.</i>
 */
final class SalvageExecutor implements CommandExecutor {
    private static final Set<String> EXPIRY_OPTIONS = Set.of("ex", "px", "exat", "pxat");

    private final CommandExecutor commands;
    private final LostKeys lost;

    SalvageExecutor(CommandExecutor commands, LostKeys lost) {
        this.commands = commands;
        this.lost = lost;
    }

    @Override
    public void execute(CommandBatch batch, int db, byte[][] args) {
        String name = word(args[0]);
        List<DbKey> keys = new ArrayList<>();
        commands.keys(db, args, (key, ofDb) -> keys.add(new DbKey(ofDb, key)));
        for (DbKey key : keys) {
            // A lost range can have intact keys from other files.
            if (lost.contains(key.db(), key.key()) && batch.readStored(key.db(), key.key()) != null) {
                lost.recover(key.db(), key.key());
            }
        }
        if (overwrites(name, args)) {
            keys.forEach(key -> lost.recover(key.db(), key.key()));
        } else if (dependsOnLostKey(name, args, keys)) {
            for (DbKey key : written(name, db, args)) {
                lost.add(key.db(), key.key());
                batch.set(key.db(), key.key(), null);
            }
            return;
        }
        commands.execute(batch, db, args);
        switch (name) {
            case "flushall" -> lost.flushAll();
            case "flushdb" -> lost.flush(db);
            case "swapdb" -> lost.swap(Integer.parseInt(word(args[1])), Integer.parseInt(word(args[2])));
            default -> {}
        }
    }

    /** Whether the result is independent of the previous values and TTLs of the keys. */
    private static boolean overwrites(String name, byte[][] args) {
        return name.equals("mset")
                || (name.equals("set")
                        && (args.length == 3 || (args.length == 5 && EXPIRY_OPTIONS.contains(word(args[3])))));
    }

    private List<DbKey> written(String name, int db, byte[][] args) {
        List<DbKey> keys = new ArrayList<>();
        commands.writtenKeys(db, args, (key, ofDb) -> keys.add(new DbKey(ofDb, key)));
        if (name.equals("copy") && keys.stream().anyMatch(key -> key.db() != db)) {
            keys.removeIf(key -> key.db() == db); // the destination is in the other database
        }
        return keys;
    }

    private boolean dependsOnLostKey(String name, byte[][] args, List<DbKey> keys) {
        return switch (name) {
            case "del", "unlink" -> false;
            // The patterns of SORT can name any key.
            case "sort" -> (!lost.isEmpty() && hasPattern(args)) || isAnyLost(keys);
            default -> isAnyLost(keys);
        };
    }

    private boolean isAnyLost(List<DbKey> keys) {
        return keys.stream().anyMatch(key -> lost.contains(key.db(), key.key()));
    }

    private static boolean hasPattern(byte[][] args) {
        return Arrays.stream(args).map(SalvageExecutor::word).anyMatch(word -> word.equals("by") || word.equals("get"));
    }

    private static String word(byte[] arg) {
        return new String(arg, StandardCharsets.ISO_8859_1).toLowerCase(Locale.ROOT);
    }

    @Override
    public boolean isExclusive(byte[][] args) {
        return commands.isExclusive(args);
    }

    @Override
    public void keys(int db, byte[][] args, ObjIntConsumer<byte[]> each) {
        commands.keys(db, args, each);
    }
}
