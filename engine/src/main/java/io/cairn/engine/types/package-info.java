/**
 * The six value types: their row layouts, both packed into the meta row and spread over element rows, and the
 * operations that commands need.
 *
 * <p>Each type has one class (Strings, Hashes, Lists, Sets, SortedSets) with static operations on a
 * {@link io.cairn.engine.keyspace.CommandBatch}, a {@code drain} method that sends a stored value to an
 * {@link io.cairn.engine.entry.EntrySink}, and a {@link io.cairn.engine.types.CollectionLoader} for bulk loads.
 * {@link io.cairn.engine.types.Packed} is the layout shared by small collections. A stream is instead an object,
 * {@link io.cairn.engine.types.StoredStream}, because one command performs several operations on it.
 */
@NullMarked
package io.cairn.engine.types;

import org.jspecify.annotations.NullMarked;
