package io.cairn.engine.rows.compaction;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.buffer.WriteBuffer;
import io.cairn.engine.rows.rocks.FamilyFiles.Sst;
import io.cairn.engine.rows.rocks.GarbageSampler;
import io.cairn.engine.rows.rocks.RocksDatabase;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Keeps a recent listing of the files of each column family, and the {@link GarbageEstimates} for them. Times are
 * monotonic.
 *
 * <p><i>Confined to the {@code compaction} thread</i>, except for {@link #stats}.
 */
final class FileInventory {
    /** The files are listed less often the more there are. */
    private static final long LISTING_MILLIS_PER_FILE = 10;

    final List<FamilyState> families =
            Stream.of(Family.values()).map(FamilyState::new).toList();
    final GarbageEstimates estimates;
    private final RocksDatabase database;
    private final WriteBuffer buffer;
    private long nextListingMillis = Long.MIN_VALUE;
    private volatile long blobGarbageBytes;

    FileInventory(RocksDatabase database, WriteBuffer buffer, Path directory) {
        this.database = database;
        this.buffer = buffer;
        this.estimates = new GarbageEstimates(new GarbageSampler(database, buffer, directory), families);
    }

    FamilyState of(Family family) {
        return families.get(family.ordinal());
    }

    /** Lists all files if that is due, and returns whether it was. */
    boolean listIfDue(long nowMillis) {
        if (nowMillis < nextListingMillis) {
            return false;
        }
        for (FamilyState state : families) {
            long changes = buffer.changes(state.family);
            state.changedMillis = changes == state.changes ? state.changedMillis : nowMillis;
            state.changes = changes;
            list(state, nowMillis);
            state.schedule.listed(nowMillis, database.isCompactionDue(state.family));
        }
        nextListingMillis = nowMillis + LISTING_MILLIS_PER_FILE * sum(file -> 1);
        return true;
    }

    void list(FamilyState state, long nowMillis) {
        long version = state.files.version();
        state.files = state.files.updated(database, state.family);
        if (state.files.version() != version) {
            estimates.listed(nowMillis);
            blobGarbageBytes = database.blobGarbageBytes(Family.ROWS);
        }
    }

    long blobGarbageBytes() {
        return blobGarbageBytes;
    }

    /** Sums a quantity over the SST files of all column families. */
    long sum(ToLongFunction<Sst> quantity) {
        return families.stream().mapToLong(state -> state.files.sum(quantity)).sum();
    }

    /** Adds statistics under their INFO names, as of the last listing. */
    void stats(Map<String, Long> stats) {
        stats.put("reclaimable_bytes", estimates.bytes() + blobGarbageBytes);
        stats.put("uncompressed_bytes", sum(Sst::rawBytes));
        stats.put("compressed_bytes", sum(Sst::dataBytes));
        stats.put("pending_conversion_files", sum(file -> file.hasOldLayout() ? 1 : 0));
        stats.put("pending_conversion_bytes", sum(file -> file.hasOldLayout() ? file.bytes() : 0));
    }
}
