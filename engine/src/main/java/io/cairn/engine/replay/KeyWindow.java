package io.cairn.engine.replay;

import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.batch.RowPrefetcher;
import io.cairn.engine.keyspace.hint.Hint;
import io.cairn.engine.keyspace.hint.OldRow;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.WantedKey;
import io.cairn.platform.Switch;
import io.cairn.platform.heap.HeapAccount;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.platform.time.Stopwatch;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the keys of thousands of upcoming commands in the order of their rows, before the first of them executes.
 * It reads the commands with a {@linkplain WalCommands#fork second reader}, and keeps only their keys.
 *
 * <p>A window is loaded if the backlog is long and the replay has been waiting for the disk, and for as long as windows
 * find cold keys. The replay waits meanwhile, so its writes never keep a row out of the cache. The rows of elements depend on
 * those of their keys, and are left to the {@link CommandPrefetcher}.
 *
 * <p><i>Confined to the thread that executes the stream.</i>
 */
final class KeyWindow {
    private static final Logger LOG = LoggerFactory.getLogger(KeyWindow.class);

    /** Fewer keys are too far apart to share any work. */
    static final int MIN_KEYS = 1024;

    private static final int MAX_KEYS = 1 << 16;
    private static final int MIN_BACKLOG_BYTES = 128 << 10;
    private static final int MAX_COMMAND_BYTES = 512 << 10;
    private static final int SLICE_KEYS = 64;

    /** The WAL of a window is read twice, and should still be in the page cache the second time. */
    private static final long MAX_WAL_BYTES = 32 << 20;

    /** The heap for keys that needs no reservation. */
    private static final long MIN_HEAP_BYTES = 256 << 10;

    /** The search for cold keys ends early if fewer than one in this many commands has one. */
    private static final int MAX_COMMANDS_PER_KEY = 64;

    /** What a key takes apart from its bytes, both here and in the row cache. */
    private static final int KEY_BYTES = 48;

    /** A window takes at most this share of the row cache, so that its rows are still there when they are needed. */
    private static final int CACHE_SHARE = 4;

    /** The part of the stream that gets no window after even the smallest one was too large for the cache. */
    private static final long PAUSE_BYTES = 32 << 20;

    /** A search that finds too few cold keys is repeated after this many times as much of the stream. */
    private static final int SKIPPED_FACTOR = 8;

    /** The applied offset does not advance while a window is loaded. */
    private static final double MAX_LOAD_NANOS = 1e9;

    private final EngineContext context;
    private final CommandExecutor executor;
    private final WalCommands commands;
    private final RowPrefetcher prefetcher;
    private final @Nullable OldRows oldRows;
    private long end = -1;
    private long loadedEnd = -1; // the same without a pause
    private int maxKeys = 2 * MIN_KEYS;
    private long heapBytes; // of the keys that are being collected
    private boolean wasCold;

    KeyWindow(EngineContext context, CommandExecutor executor, WalCommands commands, @Nullable OldRows oldRows) {
        this.oldRows = oldRows;
        this.context = context;
        this.executor = executor;
        this.commands = commands;
        this.prefetcher = new RowPrefetcher(context);
    }

    /** Returns whether the next window should be loaded at the reader's position. */
    boolean isDue(boolean waitsForDisk) throws IOException {
        return (waitsForDisk || wasCold)
                && Switch.REPLAY_KEY_WINDOW.isOn()
                && commands.position() >= end
                && commands.backlogBytes() >= MIN_BACKLOG_BYTES
                && prefetcher.hasDisk();
    }

    /** Returns whether the keys of the command that ends at a position have been loaded. */
    boolean covers(long commandEnd) {
        return commandEnd <= loadedEnd;
    }

    /**
     * Loads the next window. The caller should hold no locks.
     *
     * @param db the database that the stream has selected
     * @param hasHints whether replay hints replace the reads of plain SETs
     */
    void load(int db, boolean hasHints) throws IOException {
        try (HeapAccount heap = HeapBudget.PROCESS.open(HeapLimit.REPLAY_WINDOW);
                WalCommands ahead = commands.fork()) {
            long maxHeapBytes = heap.tryResize(heap.limitBytes() / 2) ? heap.limitBytes() / 2 : MIN_HEAP_BYTES;
            Keyspace keyspace = context.keyspace();
            load(keyspace, coldKeys(keyspace, ahead, new StreamState(db), hasHints, maxHeapBytes));
        }
    }

    private void load(Keyspace keyspace, List<WantedKey> keys) {
        wasCold = keys.size() >= MIN_KEYS;
        if (!wasCold) {
            end += SKIPPED_FACTOR * (end - commands.position());
            return;
        }
        loadedEnd = end;
        keys.sort(WantedKey.ORDER);
        long beganNanos = Stopwatch.nanos();
        DiskStore store = keyspace.diskStore();
        LongAdder bytes = new LongAdder();
        int step = Math.max(1, Math.min(SLICE_KEYS, keys.size() / prefetcher.concurrency() / 2));
        List<Runnable> slices = new ArrayList<>();
        for (int from = 0; from < keys.size(); from += step) {
            List<WantedKey> slice = keys.subList(from, Math.min(keys.size(), from + step));
            slices.add(() -> bytes.add(store.cold().load(slice) + (long) KEY_BYTES * slice.size()));
        }
        prefetcher.runInParallel(slices);
        double byCache = (double) store.rowCacheCapacityBytes() / CACHE_SHARE / Math.max(1, bytes.sum());
        double byTime = MAX_LOAD_NANOS / Math.max(1, Stopwatch.nanos() - beganNanos);
        maxKeys = (int) Math.max(MIN_KEYS, Math.min(MAX_KEYS, keys.size() * Math.min(byCache, byTime)));
        if (byCache * keys.size() < MIN_KEYS) {
            end += PAUSE_BYTES;
        }
    }

    /** Collects the keys of the next window, and sets its end. */
    private List<WantedKey> coldKeys(
            Keyspace keyspace, WalCommands ahead, StreamState stream, boolean hasHints, long maxHeapBytes) {
        long start = ahead.position();
        long endOfRows = oldRows == null ? 0 : oldRows.end();
        List<WantedKey> keys = new ArrayList<>();
        heapBytes = 0;
        try {
            for (int count = 0; count < MIN_KEYS + MAX_COMMANDS_PER_KEY * keys.size(); count++) {
                boolean isFull = keys.size() >= maxKeys
                        || heapBytes >= maxHeapBytes
                        || ahead.position() - start >= MAX_WAL_BYTES;
                // The old rows of the later commands are probably on their way.
                boolean awaitsRows = keys.size() >= MIN_KEYS && endOfRows > start && endOfRows <= ahead.position();
                byte[][] args = isFull || awaitsRows ? null : ahead.next(MAX_COMMAND_BYTES);
                if (args == null) {
                    break;
                }
                if (stream.advance(args) == ControlCommand.OTHER && !(hasHints && Hint.isPlainSet(args))) {
                    add(keyspace, stream.db(), args, ahead.position(), keys);
                }
            }
        } catch (IOException | RuntimeException e) {
            LOG.trace("the window ends at a long or unreadable command; the replay reports any real error", e);
        }
        end = ahead.position();
        return keys;
    }

    private void add(Keyspace keyspace, int selected, byte[][] args, long commandEnd, List<WantedKey> keys) {
        byte[] only = executor.simpleKey(args);
        OldRow old = only == null || oldRows == null ? null : oldRows.expected(commandEnd, selected, only);
        if (oldRows != null && oldRows.replaceAllReads(executor, commandEnd, selected, args)) {
            return;
        }
        boolean needsValue = old == null && executor.readsValues(args);
        executor.keys(selected, args, (name, db) -> {
            WantedKey key = new WantedKey(keyspace.state().namespace(db, name), name, needsValue);
            if (keyspace.diskStore().cold().isCold(key)) {
                keys.add(key);
                heapBytes += KEY_BYTES + name.length;
            }
        });
    }
}
