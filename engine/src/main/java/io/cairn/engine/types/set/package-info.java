/**
 * The set type. {@link io.cairn.engine.types.set.Sets} reads sets, and {@link io.cairn.engine.types.set.SetEdit}
 * modifies them.
 */
@NullMarked
package io.cairn.engine.types.set;

import org.jspecify.annotations.NullMarked;
