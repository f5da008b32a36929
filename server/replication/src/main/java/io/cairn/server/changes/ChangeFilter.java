package io.cairn.server.changes;

import io.cairn.server.command.Glob;
import org.jspecify.annotations.Nullable;

/**
 * Selects changes by their keys.
 *
 * <p><i>Immutable.</i>
 *
 * @param pattern the pattern that a key must match, or null for any
 * @param db the database that the key must be in, or {@link #ANY_DB}
 */
public record ChangeFilter(@Nullable Glob pattern, int db) {
    /** Selects all databases. */
    public static final int ANY_DB = -1;

    /** Makes {@code *} select the empty key too. */
    public ChangeFilter {
        pattern = pattern != null && pattern.matchesAll() ? null : pattern;
    }

    /** Whether a key is selected. */
    public boolean accepts(int ofDb, byte[] key) {
        return (db == ANY_DB || db == ofDb) && (pattern == null || pattern.matches(key));
    }

    /** Whether a command without keys, such as FUNCTION LOAD, is selected. */
    public boolean acceptsKeyless(int ofDb) {
        return pattern == null && (db == ANY_DB || db == ofDb);
    }

    boolean acceptsAll() {
        return pattern == null && db == ANY_DB;
    }
}
