package io.cairn.server.persistence;

import io.cairn.server.info.InfoSection;
import java.util.Locale;

/**
 * How far a start is that still has data to load. Clients that come meanwhile are answered, but for what needs data.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Loading {
    private final long startedMillis = System.currentTimeMillis();
    private volatile boolean underWay = true;
    private volatile long loadedBytes;
    private volatile long totalBytes;
    private volatile long expiredKeys;

    /** A start that begins now. */
    public Loading() {}

    /** Whether it still lasts. */
    public boolean isUnderWay() {
        return underWay;
    }

    /** Everything is there. */
    public void end() {
        underWay = false;
    }

    /** Says how much of what it reads now was read. */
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

    /** Bytes that were read. */
    public long loadedBytes() {
        return loadedBytes;
    }

    /** Bytes that there are to read; 0 before any was. */
    public long totalBytes() {
        return totalBytes;
    }

    /** Adds Redis's fields: whether it loads. */
    public void state(InfoSection.Fields fields) {
        fields.add("loading", underWay ? 1 : 0).add("async_loading", 0);
    }

    /** Adds Redis's fields about how far it is, while it loads. */
    public void progress(InfoSection.Fields fields) {
        if (!underWay) {
            return;
        }
        long loaded = loadedBytes;
        long total = Math.max(loaded, totalBytes);
        long seconds = (System.currentTimeMillis() - startedMillis) / 1000;
        fields.add("loading_start_time", startedMillis / 1000)
                .add("loading_total_bytes", total)
                .add("loading_loaded_bytes", loaded)
                .add("loading_loaded_perc", String.format(Locale.ROOT, "%.2f", total == 0 ? 0 : 100.0 * loaded / total))
                .add("loading_eta_seconds", loaded == 0 ? 1 : seconds * (total - loaded) / loaded);
    }
}
