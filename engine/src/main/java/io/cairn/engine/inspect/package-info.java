/**
 * Reads a data directory without changing it: {@link io.cairn.engine.inspect.DirectoryCheck} verifies a stopped one, and
 * {@link io.cairn.engine.inspect.WalFollower} reads the commands in the WAL, also while a server writes it. Both use
 * bounded memory.
 */
@NullMarked
package io.cairn.engine.inspect;

import org.jspecify.annotations.NullMarked;
