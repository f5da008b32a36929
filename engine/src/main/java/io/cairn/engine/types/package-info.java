/**
 * Operations on values of any type, such as loading, exporting and prefetching, and the stored function libraries.
 *
 * <p>Each of the six value types has a subpackage with its row layouts, both packed into the meta row and spread over
 * element rows, and the operations that commands need. Except for streams, these are static operations on a
 * {@link io.cairn.engine.keyspace.batch.CommandBatch}. Each type can also send a stored value to an
 * {@link io.cairn.engine.entry.EntrySink}, and each collection type has a
 * {@link io.cairn.engine.types.element.CollectionLoader} for bulk loads. The types depend on {@code element}, and not
 * on each other.
 */
@NullMarked
package io.cairn.engine.types;

import org.jspecify.annotations.NullMarked;
