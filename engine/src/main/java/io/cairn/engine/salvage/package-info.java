/**
 * Copies what can still be read from a corrupt data directory into a new one. {@link io.cairn.engine.salvage.Salvage}
 * is the entry point, and only the command line tool uses it.
 */
@NullMarked
package io.cairn.engine.salvage;

import org.jspecify.annotations.NullMarked;
