/**
 * The stream type: entries, consumer groups and idempotent producers. A stream is accessed through an object,
 * {@link io.cairn.engine.types.stream.StoredStream}, because one command performs several operations on it.
 */
@NullMarked
package io.cairn.engine.types.stream;

import org.jspecify.annotations.NullMarked;
