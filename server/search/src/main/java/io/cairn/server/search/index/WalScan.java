package io.cairn.server.search.index;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.keyspace.batch.SlotControlRecord;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.replay.ControlCommand;
import io.cairn.engine.replay.StreamState;
import io.cairn.engine.replay.WalCommands;
import io.cairn.platform.heap.HeapAccount;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.server.command.Call;
import io.cairn.server.command.Numbers;
import io.cairn.wal.Wal;
import java.io.EOFException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the WAL once for all indexes that have a {@linkplain PendingWrites.Gap gap}, and gives each the keys that it has
 * missed. It takes the next step when they have indexed those of the last one, which bounds the heap.
 *
 * <p><i>Confined to the indexer thread.</i>
 */
final class WalScan implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(WalScan.class);
    private static final int STEP_WAL_BYTES = 8 << 20;

    /** The WAL does not say what has changed, so the index must be rebuilt. */
    static final class CannotCatchUpException extends IOException {
        private static final long serialVersionUID = 1;

        CannotCatchUpException(String reason, @Nullable Throwable cause) {
            super("cannot catch up from the WAL: " + reason, cause);
        }
    }

    /** An index during one step. */
    private record Follower(Index index, OpenIndex open, PendingWrites.Gap gap, Set<String> keys) {
        boolean hasMissed(long commandOffset) {
            return commandOffset >= gap.from() && commandOffset < gap.to();
        }
    }

    /** An open WAL, whose reader keeps retention from deleting the rest. */
    private record Source(Keyspace keyspace, StreamState stream, WalCommands commands) {}

    private final CommandExecutor executor;
    private final HeapAccount heap = HeapBudget.PROCESS.open(HeapLimit.SEARCH_CATCH_UP);
    private @Nullable Source source;
    private long position; // where the next command starts
    private long keyBytes;
    private volatile long readBytes;

    WalScan(CommandExecutor executor) {
        this.executor = executor;
    }

    /** Returns how much of the WAL has been read. Any thread may call this. */
    long readBytes() {
        return readBytes;
    }

    /** Takes a step if one is due, and returns whether it was. */
    boolean advance(Keyspace keyspace, List<Index> indexes) {
        List<Follower> followers = new ArrayList<>();
        for (Index index : indexes) {
            OpenIndex open = index.open();
            PendingWrites.Gap gap = open == null ? null : open.pending().gap();
            if (open != null && gap != null && open.pending().keyspace() == keyspace) {
                if (open.hasMissedKeys()) {
                    return false;
                }
                followers.add(new Follower(index, open, gap, new LinkedHashSet<>()));
            }
        }
        if (followers.isEmpty()) {
            close();
            return false;
        }
        followers.sort(Comparator.comparingLong(follower -> follower.gap().from()));
        try {
            step(keyspace, followers);
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            close();
            rebuild(followers, position, new CannotCatchUpException(e.toString(), e));
        }
        for (Follower follower : followers) {
            if (position > follower.gap().from()) {
                follower.open()
                        .missed(
                                follower.keys(),
                                Math.min(position, follower.gap().to()));
            }
        }
        return true;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // There is one writer.
    private void step(Keyspace keyspace, List<Follower> followers) throws IOException {
        long from = followers.get(0).gap().from();
        long to = from;
        ByPrefix<Follower> byPrefix = new ByPrefix<>();
        for (Follower follower : followers) {
            to = follower.gap().from() <= to ? Math.max(to, follower.gap().to()) : to;
            follower.index().schema().prefixes().forEach(prefix -> byPrefix.add(prefix, follower));
        }
        Source wal = seek(keyspace, from);
        keyBytes = 0;
        while (position < Math.min(to, from + STEP_WAL_BYTES) && keyBytes < heap.limitBytes() / 2) {
            byte[][] args = wal.commands().next(heap.limitBytes());
            if (args == null) {
                throw new EOFException("it ends before offset " + to);
            }
            long end = wal.commands().position();
            if (wal.stream().advance(args) == ControlCommand.OTHER) {
                if (changesUnnamedKeys(
                        executor.withOriginalName(args), keyspace.state().hasSlots())) {
                    rebuild(
                            followers,
                            end - 1,
                            new CannotCatchUpException("it contains " + ByteText.of(args[0]), null));
                }
                collect(wal.stream().db(), args, end - 1, byPrefix);
            }
            position = Math.max(position, end);
        }
        readBytes += position - from;
        heap.resize(keyBytes);
    }

    private Source seek(Keyspace keyspace, long offset) throws IOException {
        Source current = source;
        if (current == null || current.keyspace() != keyspace || position != offset) {
            close();
            position = offset;
            Wal wal = Wal.require(keyspace.wal());
            long boundary = wal.boundaryBefore(offset);
            current = new Source(
                    keyspace, new StreamState(wal.streamDbAt(boundary)), WalCommands.of(wal.reader(boundary)));
            source = current;
        }
        return current;
    }

    private void collect(int db, byte[][] args, long offset, ByPrefix<Follower> followers) {
        executor.keys(db, args, (key, ofDb) -> {
            if (ofDb <= 0) { // A stream that has not selected a database yet is applied to database 0.
                followers.forEach(key, follower -> {
                    String name = ByteText.of(key);
                    if (follower.hasMissed(offset) && follower.keys().add(name)) {
                        keyBytes += Backlog.heapBytes(name);
                    }
                });
            }
        });
    }

    private static void rebuild(List<Follower> followers, long offset, CannotCatchUpException cause) {
        followers.stream()
                .filter(follower -> follower.hasMissed(offset))
                .forEach(follower -> follower.index().report(follower.open(), cause));
    }

    /** The layout in the commit reveals a flush and dropped slots, but not two swaps that cancel out. */
    private static boolean changesUnnamedKeys(byte[][] args, boolean hasSlots) {
        if (Call.is(args[0], "swapdb")) {
            return Arrays.stream(args).skip(1).anyMatch(index -> Numbers.parseLongOr(index, 0) == 0);
        }
        return !hasSlots
                && (Call.is(args[0], "cluster") || Call.is(args[0], "trimslots") || SlotControlRecord.isOne(args));
    }

    /** Releases the WAL and the heap until the next step. */
    @Override
    public void close() {
        Source closing = source;
        source = null;
        heap.resize(0);
        try {
            if (closing != null) {
                closing.commands().close();
            }
        } catch (IOException e) {
            LOG.warn("cannot close the WAL reader of the search indexes reason=\"{}\"", e.toString());
        }
    }
}
