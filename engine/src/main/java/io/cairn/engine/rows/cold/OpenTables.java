package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.aio.DirectFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The descriptors of the point reader. Files are opened on demand, and the least recently used one makes room. No file is
 * opened or closed under the lock, because both can wait for the disk.
 *
 * <p><i>Thread-safe.</i>
 */
final class OpenTables {
    private static final Logger LOG = LoggerFactory.getLogger(OpenTables.class);

    /** An open file, which stays open while it is pinned. */
    static final class Pin {
        final DirectFile file;
        private int users = 1;

        private Pin(DirectFile file) {
            this.file = file;
        }
    }

    private final int limit;

    // Guarded by this.
    private final Map<LiveTable, Pin> open = new LinkedHashMap<>(16, 0.75f, true);
    private int opening;

    OpenTables(int limit) {
        this.limit = limit;
    }

    /** Returns the open file, or null if it has vanished, cannot be opened, or all descriptors are pinned. */
    @Nullable
    Pin pin(LiveTable table) {
        List<Pin> evicted = List.of();
        synchronized (this) {
            Pin known = open.get(table);
            if (known != null) {
                known.users++;
                return known;
            }
            if (open.size() + opening >= limit) {
                evicted = remove(any -> true, 1);
                if (evicted.isEmpty()) {
                    return null;
                }
            }
            opening++;
        }
        evicted.forEach(each -> each.file.close());
        Pin opened = open(table);
        Pin known;
        synchronized (this) {
            opening--;
            known = opened == null ? null : open.putIfAbsent(table, opened);
            if (opened == null || known == null) {
                return opened;
            }
            known.users++;
        }
        opened.file.close(); // another thread was faster
        return known;
    }

    private static @Nullable Pin open(LiveTable table) {
        try {
            return new Pin(DirectFile.open(table.path()));
        } catch (IOException e) {
            LOG.debug("a lookup is left to RocksDB file={} reason=\"{}\"", table.path(), e.getMessage());
            return null;
        }
    }

    synchronized void unpin(List<Pin> pins) {
        pins.forEach(pin -> pin.users--);
    }

    /** Closes the matching files unless they are pinned. That releases the disk space of deleted ones. */
    void close(Predicate<LiveTable> matches) {
        remove(matches, Integer.MAX_VALUE).forEach(each -> each.file.close());
    }

    private synchronized List<Pin> remove(Predicate<LiveTable> matches, int max) {
        List<Pin> removed = new ArrayList<>();
        for (Iterator<Map.Entry<LiveTable, Pin>> all = open.entrySet().iterator();
                removed.size() < max && all.hasNext(); ) {
            Map.Entry<LiveTable, Pin> each = all.next();
            if (each.getValue().users == 0 && matches.test(each.getKey())) {
                removed.add(each.getValue());
                all.remove();
            }
        }
        return removed;
    }

    synchronized int size() {
        return open.size();
    }
}
