/**
 * The parts that several value types share: the packed encodings of small collections
 * ({@link io.cairn.engine.types.element.Packed}), the element rows of large ones
 * ({@link io.cairn.engine.types.element.ElementRows}), and {@link io.cairn.engine.types.element.ElementCursor}, which
 * reads hashes, sets and sorted sets in either encoding.
 */
@NullMarked
package io.cairn.engine.types.element;

import org.jspecify.annotations.NullMarked;
