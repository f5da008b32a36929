/**
 * The string type. {@link io.cairn.engine.types.string.Strings} has its encodings and operations.
 */
@NullMarked
package io.cairn.engine.types.string;

import org.jspecify.annotations.NullMarked;
