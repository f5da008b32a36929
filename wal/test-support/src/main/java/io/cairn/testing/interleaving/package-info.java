/**
 * Model checks of concurrent classes. {@link io.cairn.testing.interleaving.ModelCheck} has Lincheck run a few
 * operations in many interleavings.
 */
@NullMarked
package io.cairn.testing.interleaving;

import org.jspecify.annotations.NullMarked;
