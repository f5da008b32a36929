package io.cairn.engine.rows.rocks;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.cairn.engine.budget.OpenFiles;
import io.cairn.engine.rows.StorageException;
import io.cairn.platform.CFunction;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.util.Objects;
import org.rocksdb.Cache;
import org.rocksdb.MutableDBOptions;
import org.rocksdb.TickerType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of an open database's block cache and open files that the point reader has instead, on Linux.
 *
 * <p>RocksDB's Java API cannot change the capacity of a cache. Its library also has the C API, and both represent a cache as
 * a pointer to a {@code shared_ptr}.
 *
 * <p><i>Thread-safe.</i>
 */
public final class LentResources {
    private static final Logger LOG = LoggerFactory.getLogger(LentResources.class);

    /** The size of {@code Dl_info}, whose first field is the path of a library. */
    private static final int LIBRARY_INFO_BYTES = 32;

    private final RocksDatabase database;
    private final CFunction setCapacity;

    /** @throws LinkageError if the function cannot be found */
    @SuppressWarnings("restricted")
    public LentResources(RocksDatabase database) {
        this.database = database;
        String[] library = new String[1];
        database.whileOpen(() -> library[0] = library(database.tuning().cache()));
        this.setCapacity = new CFunction(
                SymbolLookup.libraryLookup(library[0], Arena.global()),
                "rocksdb_cache_set_capacity",
                FunctionDescriptor.ofVoid(ADDRESS, JAVA_LONG));
    }

    /** A program that embeds the server may have loaded another RocksDB. The right one has the cache's virtual methods. */
    @SuppressWarnings("restricted")
    private static String library(Cache cache) {
        MemorySegment methods = target(target(MemorySegment.ofAddress(cache.getNativeHandle())));
        CFunction dladdr = new CFunction("dladdr", FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS));
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment info = arena.allocate(LIBRARY_INFO_BYTES, ADDRESS.byteAlignment());
            if (Objects.equals(dladdr.call(methods, info), 0)) {
                throw new UnsatisfiedLinkError("cannot find RocksDB's library");
            }
            return target(info).reinterpret(Integer.MAX_VALUE).getString(0);
        }
    }

    /** Follows the pointer that is stored at an address. */
    @SuppressWarnings("restricted")
    private static MemorySegment target(MemorySegment address) {
        return address.reinterpret(ADDRESS.byteSize()).get(ADDRESS, 0);
    }

    /** Sets whether the caller reports the {@link #cacheBytes} to the memory pool, instead of the database. */
    public void lendCache(boolean isLent) {
        database.tuning().lendCache(isLent);
    }

    /** The memory that the cache holds. The database must be open, as for the next two methods. */
    public long cacheBytes() {
        return database.tuning().cache().getUsage();
    }

    /** The part of that memory which the cache cannot evict. */
    public long pinnedBytes() {
        return database.tuning().cache().getPinnedUsage();
    }

    /** The number of data blocks that have been found in the cache. */
    public long cacheHits() {
        return database.tuning().statistics().getTickerCount(TickerType.BLOCK_CACHE_DATA_HIT);
    }

    /** Sets the capacity of the cache, unless a repair holds it. */
    public void limitCache(long bytes) {
        if (!database.isCacheHeld()) {
            set(bytes);
        }
    }

    /** The number of files that the point reader may keep open. Without a limit of its own, the database loses none. */
    public int openFiles() {
        int limit = database.tuning().options().maxOpenFiles();
        return limit == -1 ? OpenFiles.ofProcess().forStore() : limit / 2;
    }

    /** Makes the database leave those {@link #openFiles} unused. */
    public void takeOpenFiles() {
        limitOpenFiles(database.tuning().options().maxOpenFiles() - openFiles());
    }

    /** Gives the database the limits with which it was opened. */
    public void giveBack() {
        set(database.tuning().options().blockCacheBytes());
        limitOpenFiles(database.tuning().options().maxOpenFiles());
    }

    private void limitOpenFiles(int files) {
        if (database.tuning().options().maxOpenFiles() == -1) {
            return;
        }
        try {
            database.work(
                    "set its options",
                    open -> open.setDBOptions(
                            MutableDBOptions.builder().setMaxOpenFiles(files).build()));
        } catch (StorageException e) {
            LOG.debug("cannot save the limit on open files, which applies nevertheless", e);
        }
    }

    private void set(long bytes) {
        database.whileOpen(() -> setCapacity.call(
                MemorySegment.ofAddress(database.tuning().cache().getNativeHandle()), bytes));
    }
}
