package io.cairn.engine.rows.disk;

import static io.cairn.engine.rows.rocks.SstIngester.NO_FLUSH_ID;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.Spill;
import io.cairn.engine.rows.buffer.FlushThreads;
import io.cairn.engine.rows.buffer.Table;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Bloom filter of all keys that RocksDB has in META, which proves most other keys absent without a lookup.
 *
 * <p>A false negative would hide a key. These rules prevent one, whatever the origin of the key:
 *
 * <ul>
 *   <li>A key reaches an open store's RocksDB only within {@link #flush}, which first adds it to the filter in use, to a
 *       filter that is being built, and to the files. Until then the write buffer has it, and readers look there first.
 *   <li>A {@link #build} starts between two flushes, and its result is used only if the scan was complete.
 *   <li>Each flush stores a new random ID atomically with its rows, and a {@link KeyFilterFile} is loaded only if it has
 *       the ID that RocksDB has. A file that misses a hash gets no further ID.
 * </ul>
 *
 * <p>{@link KeyFilterKeeper} builds, saves, reloads and releases the filter, one at a time. Readers take no lock.
 *
 * <p>A WAL offset could not take the place of that random ID, because a rollback reuses offsets.
 *
 * <p><i>Thread-safe.</i>
 */
final class KeyFilter {
    private static final Logger LOG = LoggerFactory.getLogger(KeyFilter.class);

    private final Path directory;
    private final int flushThreads;
    private final LongAdder proofs = new LongAdder();

    // Written under the monitor, which a flush holds throughout.
    private volatile @Nullable BloomBits current;
    private volatile @Nullable BloomBits next;
    private final List<KeyFilterFile> files = new ArrayList<>(); // during a save, the second replaces the first
    private long flushId;
    private long deferredMaxBytes = -1; // the argument of a load that has been put off
    private boolean isFlushIncomplete; // a flush has failed, so RocksDB's state may not be the one after a crash

    /** Creates a filter that proves nothing yet, for a store with the given flush ID. */
    KeyFilter(Path directory, long flushId, int flushThreads) {
        this.flushThreads = flushThreads;
        this.directory = directory;
        this.flushId = flushId;
        KeyFilterFile.deletePartial(directory);
    }

    // ---- readers

    /** Whether no flush that ended before this call has left the key in RocksDB. False means that this is unknown. */
    boolean provesAbsent(int namespace, byte[] key) {
        BloomBits bits = current;
        boolean isAbsent = bits != null && !bits.mayContain(RowHash.wide(namespace, key));
        if (isAbsent) {
            proofs.increment();
        }
        return isAbsent;
    }

    /** The number of times that it has proved a key absent. */
    long proofs() {
        return proofs.sum();
    }

    boolean isBeingBuilt() {
        return next != null;
    }

    /** Touches what {@link #provesAbsent} reads for a key with this {@link RowHash}. The result is meaningless. */
    int touch(int hash) {
        BloomBits bits = current;
        return bits == null ? 0 : bits.touch(hash);
    }

    boolean isReady() {
        return current != null;
    }

    /** The memory of the filter in use and of one that is being built. */
    long bytes() {
        return bytes(current) + bytes(next);
    }

    private static long bytes(@Nullable BloomBits bits) {
        return bits == null ? 0 : bits.bytes();
    }

    /** See {@link BloomBits#entries}. */
    long entries() {
        BloomBits bits = current;
        return bits == null ? 0 : bits.entries();
    }

    // ---- flushes

    /** Adds the keys of a frozen table and of its spill, and then runs their flush, which must store the ID that it is given. */
    synchronized void flush(Table keys, @Nullable Spill spill, LongConsumer flush) {
        loadIfDeferred(); // the saved filter must not miss this flush
        isFlushIncomplete = true;
        long id = newId();
        if (current != null || next != null || !files.isEmpty()) {
            try {
                if (spill != null) {
                    add(spill);
                }
                add(keys, id);
            } catch (RuntimeException | Error e) {
                deleteFiles(); // the next attempt would not log the hashes whose bits are already set
                throw e;
            }
        }
        flush.accept(id);
        flushId = id;
        isFlushIncomplete = false;
    }

    private static long newId() {
        return UUID.randomUUID().getLeastSignificantBits(); // the variant bit is set, so this is never NO_FLUSH_ID
    }

    private void add(Table keys, long id) {
        long[][] parts = new long[Math.min(flushThreads, 1 + keys.size() / BloomBits.BATCH_HASHES)][];
        int each = keys.size() / parts.length + 1;
        FlushThreads.run(
                parts.length,
                part -> parts[part] = hashes(keys, part * each, Math.min(keys.size(), (part + 1) * each)));
        long[] hashes = new long[BloomBits.BATCH_HASHES];
        int count = 0;
        for (long[] part : parts) {
            for (long hash : part) {
                hashes[count++] = hash;
                if (count == hashes.length) {
                    add(hashes, count, NO_FLUSH_ID);
                    count = 0;
                }
            }
        }
        add(hashes, count, id);
    }

    private static long[] hashes(Table keys, int from, int to) {
        long[] hashes = new long[to - from];
        int count = 0;
        for (int entry = from; entry < to; entry++) {
            byte[] key = keys.liveKey(entry);
            if (key != null) {
                hashes[count++] = RowHash.wideOfMetaKey(key);
            }
        }
        return count == hashes.length ? hashes : Arrays.copyOf(hashes, count);
    }

    private void add(Spill spill) {
        long[] hashes = new long[BloomBits.BATCH_HASHES];
        try (RowCursor keys = spill.cursor(Family.META)) {
            for (keys.seekToFirst(); keys.valid(); ) {
                int count = 0;
                for (; keys.valid() && count < hashes.length; keys.next()) {
                    hashes[count++] = RowHash.wideOfMetaKey(keys.key());
                }
                add(hashes, count, NO_FLUSH_ID);
            }
        }
    }

    private void add(long[] hashes, int count, long id) {
        BloomBits building = next;
        if (building != null) {
            building.add(hashes.clone(), count);
        }
        BloomBits bits = current;
        int added = bits == null ? count : bits.add(hashes, count);
        if (added > 0 || id != NO_FLUSH_ID) {
            write(file -> file.append(id, hashes, added));
        }
    }

    /** Syncs the files. A flush calls this before it becomes durable, so that the filter survives a power failure. */
    synchronized void sync() {
        write(KeyFilterFile::sync);
    }

    private interface FileWrite {
        void to(KeyFilterFile file) throws IOException;
    }

    private void write(FileWrite write) {
        try {
            for (KeyFilterFile file : files) {
                write.to(file);
            }
        } catch (IOException e) {
            deleteFiles();
            LOG.warn("cannot update the saved key filter; it will be saved again reason=\"{}\"", e.toString());
        }
    }

    // ---- the keeper

    /**
     * Replaces the filter with a new one, unless the scan fails, and returns whether it has.
     *
     * @param scan adds the keys that RocksDB has, and returns whether it has reached their end
     */
    boolean build(long bytes, Predicate<BloomBits> scan) {
        BloomBits built = beginBuild(bytes);
        boolean isComplete = false;
        try {
            isComplete = scan.test(built);
            return isComplete;
        } finally {
            endBuild(isComplete);
        }
    }

    /** Begins a {@link #build}, and returns the filter to which the caller must add the keys that RocksDB has. */
    BloomBits beginBuild(long bytes) {
        BloomBits built = new BloomBits(bytes, 0);
        synchronized (this) {
            next = built;
        }
        return built;
    }

    /** Ends that build, and uses its filter if it has received all keys. */
    synchronized void endBuild(boolean isComplete) {
        BloomBits built = next;
        next = null;
        if (isComplete) {
            deleteFiles(); // their logs would lack the false positives of the new filter
            use(built);
        } else if (built != null) {
            built.free();
        }
    }

    /** Replaces the filter in use, and frees the former one. */
    private synchronized void use(@Nullable BloomBits bits) {
        BloomBits former = current;
        current = bits;
        if (former != null) {
            former.free();
        }
    }

    /** Puts off a {@link #load} until {@link #loadIfDeferred} or the first flush. */
    synchronized void deferLoad(long maxBytes) {
        deferredMaxBytes = maxBytes;
    }

    synchronized void loadIfDeferred() {
        long maxBytes = deferredMaxBytes;
        deferredMaxBytes = -1;
        if (maxBytes >= 0) {
            load(maxBytes);
        }
    }

    /** Uses the saved filter if it is valid, and otherwise deletes it. */
    synchronized void load(long maxBytes) {
        closeFiles();
        if (!Files.exists(directory.resolve(KeyFilterFile.NAME))) {
            return;
        }
        try {
            KeyFilterFile.Loaded loaded = KeyFilterFile.load(directory, flushId, maxBytes);
            files.add(loaded.file());
            use(loaded.bits());
        } catch (IOException | OutOfMemoryError e) {
            deleteFiles();
            LOG.info("ignoring the saved key filter reason=\"{}\"", e.getMessage());
        }
    }

    /**
     * Writes the filter in use to a new file, while flushes continue.
     *
     * @param storeId durably gives RocksDB a flush ID; it is called only if RocksDB has none
     */
    void save(LongConsumer storeId) throws IOException {
        try {
            BloomBits bits = current;
            KeyFilterFile file = bits == null ? null : beginSave(bits, storeId);
            if (bits != null && file != null) {
                file.complete(bits);
                endSave();
            }
        } catch (IOException | RuntimeException | Error e) {
            deleteFiles();
            throw e;
        }
    }

    private synchronized @Nullable KeyFilterFile beginSave(BloomBits bits, LongConsumer storeId) throws IOException {
        if (isFlushIncomplete) {
            return null; // a scan may have skipped keys whose deletions a crash would undo
        }
        if (flushId == NO_FLUSH_ID) {
            long id = newId();
            storeId.accept(id);
            flushId = id;
        }
        KeyFilterFile file = KeyFilterFile.create(directory, bits, newId());
        files.add(file);
        file.append(flushId, new long[0], 0);
        return file;
    }

    private synchronized void endSave() {
        if (files.size() > 1) {
            files.remove(0).close();
        }
    }

    /** The size of the saved filter without its log, or 0 if there is none. */
    synchronized long savedBytes() {
        return files.isEmpty() ? 0 : files.get(0).filterBytes();
    }

    /** The size of the saved filter's log. */
    synchronized long logBytes() {
        return files.isEmpty() ? 0 : files.get(0).logBytes();
    }

    /** Waits until no flush is in progress, and evaluates a condition. */
    synchronized boolean betweenFlushes(BooleanSupplier condition) {
        return condition.getAsBoolean();
    }

    /** Frees the filter. Flushes keep its file valid, so that it can be loaded again. */
    synchronized void release() {
        use(null);
    }

    synchronized void deleteFiles() {
        closeFiles();
        KeyFilterFile.deletePartial(directory);
        KeyFilterFile.delete(directory);
    }

    synchronized void closeFiles() {
        while (!files.isEmpty()) {
            files.remove(0).close();
        }
    }
}
