/**
 * A directory for tests of the WAL that simulates power losses, torn writes and a full disk.
 */
@NullMarked
package io.cairn.wal.simulation;

import org.jspecify.annotations.NullMarked;
