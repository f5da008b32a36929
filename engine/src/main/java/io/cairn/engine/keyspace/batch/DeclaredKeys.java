package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.DiskWait;
import io.cairn.engine.rows.LoadedKeys;
import io.cairn.engine.rows.PointReaderState;
import io.cairn.engine.rows.WantedKey;
import io.cairn.platform.time.Stopwatch;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Loads the keys that some commands declare, without running the commands. Only those whose keys turn out to have rows of
 * their own still need a {@link DryRun}. Like every prefetch, this is only a hint.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class DeclaredKeys {
    private final Keyspace keyspace;
    private final DiskStore store;
    private final ParallelReads parallel;
    private final boolean allowsUnreadOverwrites;
    private final List<WantedKey> cold = new ArrayList<>();
    private final List<DiskWait> owners = new ArrayList<>(); // of the cold keys

    DeclaredKeys(EngineContext context, ParallelReads parallel) {
        this.keyspace = context.keyspace();
        this.allowsUnreadOverwrites = context.allowsUnreadOverwrites(keyspace);
        this.store = keyspace.diskStore();
        this.parallel = parallel;
    }

    /**
     * Adds a key whose reads are charged to {@code owner}, and returns it for {@link #isInMemory}.
     *
     * @param isOverwritten whether the command only {@linkplain CommandBatch#overwrite overwrites} the key
     */
    public WantedKey add(int db, byte[] name, boolean needsValue, boolean isOverwritten, DiskWait owner) {
        int namespace = keyspace.state().namespace(db, name);
        WantedKey key = new WantedKey(namespace, name, needsValue, isOverwritten && allowsUnreadOverwrites);
        if (store.cold().isCold(key)) {
            cold.add(key);
            owners.add(owner);
        }
        return key;
    }

    /** Whether {@link #startLoad} can take the keys. */
    public boolean usesPointReader() {
        return store.cold().pointReaderState() == PointReaderState.RUNNING;
    }

    /** The number of added keys that need a lookup. */
    public int coldCount() {
        return cold.size();
    }

    /**
     * Passes the keys to the point reader, or returns null if that does not take any. The result is completed on a thread
     * that must not block. The wait is divided as in a {@link SharedWait}.
     */
    public @Nullable CompletableFuture<?> startLoad() {
        long begunNanos = Stopwatch.nanos();
        CompletableFuture<LoadedKeys> started =
                cold.isEmpty() ? null : store.cold().startLoad(cold);
        return started == null
                ? null
                : started.thenAccept(loaded -> {
                    long chargedNanos = begunNanos;
                    for (int i = 0; i < owners.size(); i++) {
                        chargedNanos =
                                SharedWait.charge(owners.get(i), loaded.reads(i), loaded.endedNanos(i), chargedNanos);
                    }
                });
    }

    /** Waits for {@link #startLoad}, and leaves only the keys that are still cold to the other methods. */
    public void loadInBatch() {
        CompletableFuture<?> started = startLoad();
        if (started != null) {
            started.join();
            for (int i = cold.size() - 1; i >= 0; i--) {
                if (!store.cold().isCold(cold.get(i))) {
                    cold.remove(i);
                    owners.remove(i);
                }
            }
        }
    }

    /**
     * Loads the keys together on this thread, which takes the least CPU time, but reads one block after another. RocksDB
     * does not report the time of each key, so all are charged equally.
     */
    public void loadTogether() {
        if (cold.isEmpty()) {
            return;
        }
        DiskWait all = new DiskWait();
        all.measure(new Prefetch(() -> store.cold().load(cold))::run);
        int count = owners.size();
        for (int i = 0; i < count; i++) {
            owners.get(i).add(all.reads() * (i + 1) / count - all.reads() * i / count, all.nanos() / count);
        }
    }

    /** Loads the keys in parallel. Those in the block cache wake no other thread. */
    public void loadInParallel() {
        SharedWait reads = new SharedWait();
        for (int i = 0; i < cold.size(); i++) {
            WantedKey key = cold.get(i);
            DiskWait owner = owners.get(i);
            new Prefetch(() -> {
                        if (!store.loadWithoutWaiting(key)) {
                            reads.add(owner, () -> store.cold().load(List.of(key)));
                        }
                    })
                    .run();
        }
        reads.run(parallel::run);
    }

    /** Whether memory has all that a command can need of this key. */
    public boolean isInMemory(WantedKey key) {
        return store.cold().isInMemory(key);
    }

    /** Like {@link #isInMemory}, but it can err for a key that has been written recently. */
    public boolean isProbablyInMemory(WantedKey key) {
        return store.cold().isProbablyInMemory(key);
    }
}
