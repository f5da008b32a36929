/**
 * The files of an {@link io.cairn.server.backup.archive.Archive}: base backups and the WAL that follows them.
 * {@link io.cairn.server.backup.archive.Catalog} arranges them in timelines, for verification, pruning and restores.
 */
@NullMarked
package io.cairn.server.backup.archive;

import org.jspecify.annotations.NullMarked;
