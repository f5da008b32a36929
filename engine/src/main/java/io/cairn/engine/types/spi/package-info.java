/**
 * What a data type implements: {@link io.cairn.engine.types.spi.DataType} and its subinterfaces, and the base classes
 * for copying a value to another server with commands.
 */
@NullMarked
package io.cairn.engine.types.spi;

import org.jspecify.annotations.NullMarked;
