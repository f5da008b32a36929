package io.cairn.engine.keyspace.hint;

/**
 * The numbers of keys that the primary had at a position of the WAL, which is between two units.
 *
 * <p><i>Immutable.</i>
 *
 * @param keys the keys in all databases
 * @param expires how many of them have an expiry time
 */
public record KeyCounts(long position, long keys, long expires) implements OldState {}
