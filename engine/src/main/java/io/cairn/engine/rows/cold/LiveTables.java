package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.rocks.LiveFile;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.platform.time.Stopwatch;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The current list of the SST files of META and VALUES, which lookups use as an immutable {@link View}.
 *
 * <p>Only a flush changes the rows of these column families, and its keys stay in the write buffer until it has called
 * {@link #refresh}. A view that is taken after a key was missed in the write buffer therefore has that key's current rows.
 * A compaction changes no row, so a view from before it is still correct, provided that a lookup never skips a file that
 * has been deleted.
 *
 * <p>If RocksDB's open files are limited, the point reader has half of them.
 *
 * <p><i>Thread-safe.</i>
 */
final class LiveTables {
    private static final Logger LOG = LoggerFactory.getLogger(LiveTables.class);

    /** The time for which a refresh reads the metadata of new files before it publishes them. */
    private static final long REFRESH_NANOS = 50_000_000;

    /** The time for which a review reads the metadata that a refresh has left unread. */
    private static final long REVIEW_NANOS = 500_000_000;

    /** The sorted runs of both column families, newest first. Each file of level 0 is a run, and so is each other level. */
    static final class View {
        private final Map<String, LiveTable> tables = new LinkedHashMap<>();
        private LiveTable[][] metaRuns = {};
        private LiveTable[][] valueRuns = {};

        LiveTable[][] runs(Family family) {
            return family == Family.META ? metaRuns : valueRuns;
        }
    }

    private final RocksDatabase database;
    private volatile @Nullable View current;

    // Guarded by this.
    private List<List<LiveFile>> listed = List.of();
    private long nextAddress = 1;

    LiveTables(RocksDatabase database) {
        this.database = database;
    }

    /** Returns the current view, or null if there is none. */
    @Nullable
    View view() {
        return current;
    }

    /** Lists the files again. After a failure there is no view, and never an outdated one. */
    synchronized void refresh() {
        View next = null;
        try {
            List<List<LiveFile>> files = List.of(database.sstFiles(Family.META), database.sstFiles(Family.VALUES));
            View old = current;
            next = old != null && files.equals(listed) ? old : view(files.get(0), files.get(1), old);
            listed = files;
        } catch (RuntimeException | OutOfMemoryError e) { // the flush is durable, and must not fail for this
            next = null;
            LOG.debug("cannot list the files, so lookups are left to RocksDB", e);
        } finally {
            current = next;
        }
    }

    private View view(List<LiveFile> metas, List<LiveFile> values, @Nullable View old) {
        View view = new View();
        view.metaRuns = runs(metas, view, old);
        view.valueRuns = runs(values, view, old);
        List<LiveTable> added = new ArrayList<>();
        view.tables.forEach((name, table) -> {
            if (old == null || !old.tables.containsKey(name)) {
                added.add(table);
            }
        });
        load(added, REFRESH_NANOS);
        return view;
    }

    private LiveTable[][] runs(List<LiveFile> files, View view, @Nullable View old) {
        List<List<LiveTable>> runs = new ArrayList<>();
        int level = 0;
        for (LiveFile file : files) {
            LiveTable table = old == null ? null : old.tables.get(file.name());
            if (table == null) {
                table = new LiveTable(database.path(file), file, nextAddress);
                nextAddress += file.bytes();
            }
            view.tables.put(file.name(), table);
            if (level == 0 || file.level() != level) {
                runs.add(new ArrayList<>());
            }
            level = file.level();
            runs.get(runs.size() - 1).add(table);
        }
        return runs.stream().map(run -> run.toArray(LiveTable[]::new)).toArray(LiveTable[][]::new);
    }

    /** Lists the files again, and reads metadata that is still missing. Returns the size of all filters and indexes. */
    long review() {
        refresh();
        View view = current;
        Collection<LiveTable> tables = view == null ? List.of() : view.tables.values();
        load(tables, REVIEW_NANOS);
        return tables.stream().mapToLong(LiveTable::partitionBytes).sum();
    }

    /** Whether a table is in the current view. */
    boolean contains(LiveTable table) {
        View view = current;
        return view != null
                && table.equals(view.tables.get(table.path().getFileName().toString()));
    }

    private static void load(Collection<LiveTable> tables, long maxNanos) {
        long begunNanos = Stopwatch.nanos();
        for (LiveTable table : tables) {
            if (Stopwatch.nanos() - begunNanos > maxNanos) {
                return;
            }
            table.load();
        }
    }
}
