/**
 * Operations on values of any type, such as loading, exporting and prefetching, and the stored function libraries.
 *
 * <p>Each value type has a subpackage with its row layouts, both packed into the meta row and spread over element rows,
 * the operations that commands need, and one implementation of {@link io.cairn.engine.types.spi.DataType} for generic
 * code. {@link io.cairn.engine.types.DataTypes} lists them. The types depend on {@code element} and {@code spi}, and not
 * on each other.
 */
@NullMarked
package io.cairn.engine.types;

import org.jspecify.annotations.NullMarked;
