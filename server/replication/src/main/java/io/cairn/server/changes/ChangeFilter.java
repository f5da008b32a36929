package io.cairn.server.changes;

import io.cairn.server.command.GlobSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Selects changes by their keys.
 *
 * <p><i>Immutable.</i>
 *
 * @param patterns the patterns of which a key must match one, or null for any key
 * @param db the database that the key must be in, or {@link #ANY_DB}
 */
public record ChangeFilter(@Nullable GlobSet patterns, int db) {
    /** Selects all databases. */
    public static final int ANY_DB = -1;

    /** Returns a filter, which selects any name if there are no patterns. */
    public static ChangeFilter of(List<byte[]> patterns, int db) {
        GlobSet set = new GlobSet(patterns);
        return new ChangeFilter(patterns.isEmpty() || set.matchesAll() ? null : set, db);
    }

    /** Whether a key is selected. */
    public boolean accepts(int ofDb, byte[] key) {
        return (db == ANY_DB || db == ofDb) && (patterns == null || patterns.matches(key));
    }

    /** Whether a command without keys, such as FUNCTION LOAD, is selected. */
    public boolean acceptsKeyless(int ofDb) {
        return patterns == null && (db == ANY_DB || db == ofDb);
    }

    boolean acceptsAll() {
        return patterns == null && db == ANY_DB;
    }
}
