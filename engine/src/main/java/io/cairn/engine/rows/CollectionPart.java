package io.cairn.engine.rows;

/**
 * What a command reads of a whole collection. A store may cache each part as one record.
 *
 * <p><i>Immutable.</i>
 */
public enum CollectionPart {
    /** The rows of a hash, set or sorted set by element. */
    ELEMENTS(Family.ROWS),
    /** The same rows for a reader that needs only the names, which may fit into a record when the values do not. */
    NAMES(Family.ROWS),
    /** The rows of a sorted set by score. */
    SCORES(Family.SCORES);

    /** The name in a longer key may continue in the row's value. */
    private static final int SHORT_KEY_BYTES = 1024;

    private final Family family;

    CollectionPart(Family family) {
        this.family = family;
    }

    /** The column family of the rows. */
    public Family family() {
        return family;
    }

    /** Whether the part includes the value of a row. Otherwise a cursor may return an empty one. */
    public boolean hasValue(byte[] key) {
        return this != NAMES || key.length > SHORT_KEY_BYTES;
    }
}
