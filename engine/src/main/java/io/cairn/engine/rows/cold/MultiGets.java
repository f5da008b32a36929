package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.rocks.RocksDatabase;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Performs lookups through RocksDB, with one MultiGet for each step. That takes less CPU time than single lookups, and
 * less than half for neighbouring keys, which share index blocks.
 *
 * <p>A pipeline also loads its keys in this way, instead of in parallel, while other connections keep the disk busy.
 *
 * <p><i>Thread-safe.</i>
 */
final class MultiGets {
    private final RocksDatabase database;

    MultiGets(RocksDatabase database) {
        this.database = database;
    }

    /** Runs the lookups on the calling thread. The three searches are the three states of a {@link KeyLookup}. */
    void run(List<KeyLookup> lookups) {
        search(Family.VALUES, lookups);
        search(Family.META, lookups);
        search(Family.VALUES, lookups);
    }

    private void search(Family family, List<KeyLookup> all) {
        List<KeyLookup> lookups =
                all.stream().filter(lookup -> lookup.family() == family).toList();
        List<byte @Nullable []> rows = lookups.isEmpty()
                ? List.of()
                : database.prefetchAll(
                        family, lookups.stream().map(KeyLookup::fullKey).toList());
        for (int i = 0; i < rows.size(); i++) {
            KeyLookup lookup = lookups.get(i);
            if (rows.get(i) != null) {
                lookup.found(rows.get(i));
            } else if (family == Family.META) { // MultiGet reports a failure like an absent row
                lookup.found(database.get(family, lookup.fullKey(), ReadMode.PREFETCH));
            } else {
                lookup.unanswered();
            }
        }
    }
}
