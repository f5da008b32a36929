package io.cairn.server.search.index;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.SlotControlRecord;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.replay.ControlCommand;
import io.cairn.engine.replay.StreamState;
import io.cairn.engine.replay.WalCommands;
import io.cairn.server.command.Call;
import io.cairn.server.command.Numbers;
import io.cairn.server.search.schema.Schema;
import io.cairn.wal.Wal;
import java.io.EOFException;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads the keys of an index that the WAL names between two offsets. Its reader keeps retention from deleting them. */
final class WalScan implements KeySource {
    private static final int STEP_COMMANDS = 1024;

    /** The WAL does not say what has changed, so the index must be rebuilt. */
    static final class CannotCatchUpException extends IOException {
        private static final long serialVersionUID = 1;

        CannotCatchUpException(String reason, @Nullable Throwable cause) {
            super("cannot catch up from the WAL: " + reason, cause);
        }
    }

    private final Schema schema;
    private final CommandExecutor executor;
    private final WalCommands commands;
    private final long from;
    private final long to;
    private final long maxCommandBytes;
    private final StreamState stream;
    private volatile double progress;

    WalScan(Schema schema, CommandExecutor executor, Wal wal, long from, long to, long maxCommandBytes)
            throws IOException {
        this.schema = schema;
        this.executor = executor;
        this.to = to;
        this.maxCommandBytes = maxCommandBytes;
        try {
            this.from = wal.boundaryBefore(from);
            this.stream = new StreamState(wal.streamDbAt(this.from));
            this.commands = WalCommands.of(wal.reader(this.from));
        } catch (IOException e) {
            throw new CannotCatchUpException(e.toString(), e);
        }
    }

    @Override
    public @Nullable List<String> next(CommandBatch batch) throws IOException {
        if (commands.position() >= to) {
            return null;
        }
        Set<String> keys = new LinkedHashSet<>();
        for (int count = 0; count < STEP_COMMANDS && keys.size() < STEP_COMMANDS && commands.position() < to; count++) {
            byte[][] args = read();
            if (args == null) {
                continue;
            }
            if (changesUnnamedKeys(args, batch.hasSlots())) {
                throw new CannotCatchUpException("it contains " + ByteText.of(args[0]), null);
            }
            executor.keys(stream.db(), args, (key, ofDb) -> {
                // A stream that has not selected a database yet is applied to database 0.
                if (ofDb <= 0 && schema.covers(key)) {
                    keys.add(ByteText.of(key));
                }
            });
        }
        progress = Math.min(0.99, (commands.position() - from) / (double) (to - from));
        return List.copyOf(keys);
    }

    /** Reads the next command. Returns null if it is a control command, which has no keys. */
    private byte @Nullable [][] read() throws CannotCatchUpException {
        try {
            byte[][] args = commands.next(maxCommandBytes);
            if (args == null) {
                throw new EOFException("it ends before offset " + to);
            }
            return stream.advance(args) == ControlCommand.OTHER ? args : null;
        } catch (IOException | RuntimeException e) {
            throw new CannotCatchUpException(e.toString(), e);
        }
    }

    /** The layout in the commit reveals a flush and dropped slots, but not two swaps that cancel out. */
    private static boolean changesUnnamedKeys(byte[][] args, boolean hasSlots) {
        if (Call.is(args[0], "swapdb")) {
            return Arrays.stream(args).skip(1).anyMatch(index -> Numbers.parseLongOr(index, 0) == 0);
        }
        return !hasSlots
                && (Call.is(args[0], "cluster") || Call.is(args[0], "trimslots") || SlotControlRecord.isOne(args));
    }

    @Override
    public double progress() {
        return progress;
    }

    @Override
    public void close() throws IOException {
        commands.close();
    }
}
