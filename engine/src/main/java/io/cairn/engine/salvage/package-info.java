/**
 * Copies what can still be read from a corrupt data directory into a new one. {@link io.cairn.engine.salvage.Salvage}
 * does that for a stopped directory. The repair of a running engine uses only
 * {@link io.cairn.engine.salvage.ReadableKeys}.
 */
@NullMarked
package io.cairn.engine.salvage;

import org.jspecify.annotations.NullMarked;
