/**
 * The hash type, including the expiry of fields. {@link io.cairn.engine.types.hash.Hashes} reads hashes, and
 * {@link io.cairn.engine.types.hash.HashEdit} modifies them.
 */
@NullMarked
package io.cairn.engine.types.hash;

import org.jspecify.annotations.NullMarked;
