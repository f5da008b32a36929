package io.cairn.engine.rows;

/**
 * A range of keys in one column family.
 *
 * <p><i>Immutable.</i>
 *
 * @param from the start key, inclusive
 * @param to the end key, exclusive
 */
public record RowRange(Family family, byte[] from, byte[] to) {}
