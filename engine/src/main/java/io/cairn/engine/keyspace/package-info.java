/**
 * Keys and their meta rows: hashes, cluster slots, encodings and the limits of the packed encodings.
 *
 * <p>The subpackages build on these. {@code state} has the committed data, and {@code batch} reads and changes it,
 * using {@code lock}, {@code event} and {@code ack}. Start at {@link io.cairn.engine.keyspace.batch.CommandBatch}.
 */
@NullMarked
package io.cairn.engine.keyspace;

import org.jspecify.annotations.NullMarked;
