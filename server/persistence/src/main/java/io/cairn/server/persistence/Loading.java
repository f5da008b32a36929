package io.cairn.server.persistence;

import io.cairn.platform.time.Clock;
import io.cairn.server.info.InfoSection;
import java.util.Locale;

/**
 * The progress of loading data at startup. Meanwhile, clients are served except for commands that need the data.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Loading {
    private final Clock clock;
    private final long startedMillis;
    private volatile boolean inProgress = true;
    private volatile long loadedBytes;
    private volatile long totalBytes;
    private volatile long expiredKeys;

    /** Creates the state of a load that starts now. */
    public Loading(Clock clock) {
        this.clock = clock;
        this.startedMillis = clock.monotonicMillis();
    }

    /** Returns whether loading is in progress. */
    public boolean isInProgress() {
        return inProgress;
    }

    /** Marks loading as complete. */
    public void end() {
        inProgress = false;
    }

    /** Records the progress through the current input. */
    public void reached(long loaded, long total) {
        loadedBytes = loaded;
        totalBytes = total;
    }

    /** Records how many keys of a dump file were skipped because they had expired. */
    void expired(long keys) {
        expiredKeys = keys;
    }

    /** See {@link #expired}. */
    public long expiredKeys() {
        return expiredKeys;
    }

    /** Returns the number of bytes read. */
    public long loadedBytes() {
        return loadedBytes;
    }

    /** Returns the total number of bytes to read, or 0 before reading has started. */
    public long totalBytes() {
        return totalBytes;
    }

    /** Adds Redis's INFO fields that show whether the server is loading. */
    public void state(InfoSection.Fields fields) {
        fields.add("loading", inProgress ? 1 : 0).add("async_loading", 0);
    }

    /** Adds Redis's INFO fields that show the progress, while loading. */
    public void progress(InfoSection.Fields fields) {
        if (!inProgress) {
            return;
        }
        long loaded = loadedBytes;
        long total = Math.max(loaded, totalBytes);
        long seconds = (clock.monotonicMillis() - startedMillis) / 1000;
        fields.add("loading_start_time", clock.toWallMillis(startedMillis) / 1000)
                .add("loading_total_bytes", total)
                .add("loading_loaded_bytes", loaded)
                .add("loading_loaded_perc", String.format(Locale.ROOT, "%.2f", total == 0 ? 0 : 100.0 * loaded / total))
                .add("loading_eta_seconds", loaded == 0 ? 1 : seconds * (total - loaded) / loaded);
    }
}
