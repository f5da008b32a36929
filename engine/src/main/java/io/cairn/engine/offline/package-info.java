/**
 * Fills a data directory that no server is using: {@link io.cairn.engine.offline.DirectoryLoad} for a bulk load, and
 * {@link io.cairn.engine.offline.DirectoryRestore} for a restore from a backup.
 */
@NullMarked
package io.cairn.engine.offline;

import org.jspecify.annotations.NullMarked;
