package io.cairn.engine.salvage;

import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.types.Libraries;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.ObjIntConsumer;

/**
 * Replays commands on a keyspace from which keys are missing. A command that depends on a lost key would create a part
 * of a value, or a wrong one. It is left out, and the keys that it writes are deleted and count as lost. An unconditional SET
 * or MSET has the complete value, so it recovers a lost key, and so does a deletion.
 *
 * <p>Function libraries do not depend on each other, so only the deletion of a lost one is left out.
 *
 * <p><i>Confined to the salvaging thread.</i>
 */
final class SalvageExecutor implements CommandExecutor {
    private static final Set<String> EXPIRY_OPTIONS = Set.of("ex", "px", "exat", "pxat");
    private static final Set<String> OVERWRITING = Set.of("mset", "del", "unlink");

    private final CommandExecutor commands;
    private final Losses losses;
    private final LostKeys lost;

    SalvageExecutor(CommandExecutor commands, Losses losses) {
        this.commands = commands;
        this.losses = losses;
        this.lost = losses.keys();
    }

    @Override
    public void execute(CommandBatch batch, int db, byte[][] logged) {
        byte[][] args = commands.withOriginalName(logged);
        String name = word(args[0]);
        if (name.equals("function") && args.length > 1) {
            changeLibraries(batch, db, args);
            return;
        }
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

    private void changeLibraries(CommandBatch batch, int db, byte[][] args) {
        String subcommand = word(args[1]);
        boolean deletesLostLibrary = losses.lacksLibraries()
                && subcommand.equals("delete")
                && args.length == 3
                && Libraries.find(batch, new String(args[2], StandardCharsets.ISO_8859_1)) == null;
        if (!deletesLostLibrary) {
            commands.execute(batch, db, args);
        }
        if (subcommand.equals("flush")
                || (subcommand.equals("restore")
                        && args.length == 4
                        && word(args[3]).equals("flush"))) {
            losses.lacksLibraries(false);
        }
    }

    /** Whether the result is independent of the previous values and TTLs of the keys. */
    private static boolean overwrites(String name, byte[][] args) {
        return OVERWRITING.contains(name)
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
        // The patterns of SORT can name any key.
        return (name.equals("sort") && !lost.isEmpty() && hasPattern(args)) || isAnyLost(keys);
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
