/**
 * Recovery at startup: validates a data directory, opens its current generation and replays the tail of the WAL.
 *
 * <p>Start with {@link io.cairn.engine.recovery.DirectoryOpener}.
 */
@NullMarked
package io.cairn.engine.recovery;

import org.jspecify.annotations.NullMarked;
