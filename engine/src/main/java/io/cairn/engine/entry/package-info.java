/**
 * The representation of complete keys and values as they are loaded into or read out of a keyspace.
 * {@link io.cairn.engine.entry.EntrySink} serves both directions: a checkpoint drains into an RDB writer, and an RDB
 * reader drains into a loader.
 */
@NullMarked
package io.cairn.engine.entry;

import org.jspecify.annotations.NullMarked;
