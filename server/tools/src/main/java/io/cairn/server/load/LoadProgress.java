package io.cairn.server.load;

import io.cairn.engine.offline.DirectoryLoad;
import io.cairn.platform.text.Units;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.persistence.Loading;
import io.cairn.server.tool.ProgressLine;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * Formats the progress of a load since it started or resumed.
 *
 * <p><i>Thread-safe.</i>
 */
final class LoadProgress {
    private final DirectoryLoad load;
    private final Loading loading;
    private final long startedNanos = Stopwatch.nanos();
    private final long startedBytes;
    private final long startedKeys;

    LoadProgress(DirectoryLoad load, Loading loading) {
        this.load = load;
        this.loading = loading;
        this.startedBytes = load.position();
        this.startedKeys = load.keys();
    }

    /** Returns the progress line, or an empty string if nothing has been read yet. */
    String text() {
        long total = loading.totalBytes();
        if (total == 0) {
            return "";
        }
        long bytes = loading.loadedBytes();
        long keys = load.keys();
        double seconds = (Stopwatch.nanos() - startedNanos) / (double) TimeUnit.SECONDS.toNanos(1);
        long read = Math.max(1, bytes - startedBytes);
        String left = bytes >= total ? "compacting" : ProgressLine.duration(seconds * (total - bytes) / read) + " left";
        return String.format(
                Locale.ROOT,
                "%s  %s  %s of %s  %,d keys  %,.0f/s",
                ProgressLine.share(Math.min(1, bytes / (double) total)),
                left,
                Units.size(bytes),
                Units.size(total),
                keys,
                Math.max(0, keys - startedKeys) / seconds);
    }
}
