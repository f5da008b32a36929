/**
 * Reads and writes the RDB format. {@link io.cairn.snapshot.RdbFile} saves and loads files, {@code rdb} is the codec,
 * and {@code digest} compares datasets.
 *
 * <p>This module does not know what a snapshot is used for (a full resync, SAVE or DUMP).
 */
@NullMarked
package io.cairn.snapshot;

import org.jspecify.annotations.NullMarked;
