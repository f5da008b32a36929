package io.cairn.engine;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.hint.Hint;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.types.string.Strings;
import java.util.Arrays;
import java.util.Locale;
import java.util.function.ObjIntConsumer;

/**
 * A command table of five: SET key value [PXAT|PX ms], DEL key .., UNLINK key .., FLUSHALL, and PUBLISH that does nothing; and a way to run them as a client would.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SimpleCommands implements CommandExecutor {
    private static String name(byte[][] args) {
        return new String(args[0], US_ASCII).toUpperCase(Locale.ROOT);
    }

    @Override
    public void execute(CommandBatch batch, int db, byte[][] args) {
        switch (name(args)) {
            case "SET" -> {
                long due = args.length > 4 ? Long.parseLong(new String(args[4], US_ASCII)) : MetaRow.NO_EXPIRY;
                if (args.length > 4 && new String(args[3], US_ASCII).equals("PX")) {
                    due += batch.nowMillis();
                }
                batch.write(db, args[1]);
                Strings.set(batch, db, args[1], args[2], due);
            }
            case "DEL", "UNLINK" -> Arrays.stream(args).skip(1).forEach(key -> batch.set(db, key, null));
            case "FLUSHALL" -> batch.whole().flushAll();
            case "PUBLISH" -> {}
            default -> throw new IllegalStateException("no command " + name(args));
        }
    }

    @Override
    public byte[] simpleKey(byte[][] args) {
        return name(args).equals("SET") ? args[1] : null;
    }

    @Override
    public boolean readsValues(byte[][] args) {
        return !Hint.isPlainSet(args);
    }

    @Override
    public boolean isExclusive(byte[][] args) {
        return name(args).equals("FLUSHALL");
    }

    @Override
    public void keys(int db, byte[][] args, ObjIntConsumer<byte[]> each) {
        switch (name(args)) {
            case "SET", "APPEND" -> each.accept(args[1], db);
            case "DEL", "UNLINK" -> Arrays.stream(args).skip(1).forEach(key -> each.accept(key, db));
            default -> {}
        }
    }

    /** Runs a command in the batch as a client's: executed and logged, not committed. */
    public void run(CommittableBatch batch, long nowMillis, int db, String... words) {
        byte[][] args = new byte[words.length][];
        for (int i = 0; i < words.length; i++) {
            args[i] = words[i].getBytes(US_ASCII);
        }
        batch.begin(nowMillis);
        if (isExclusive(args)) {
            batch.exclusively(nowMillis, () -> unit(batch, db, args));
        } else {
            if (!batch.tryLock(db, args[1])) {
                throw new IllegalStateException("key is locked");
            }
            unit(batch, db, args);
        }
    }

    private void unit(CommittableBatch batch, int db, byte[][] args) {
        batch.beginUnit(true);
        execute(batch, db, args);
        batch.effect(db, args);
        batch.endUnit();
    }
}
