/**
 * Online backup and point-in-time restore. An {@link io.cairn.server.backup.Archive} holds base backups and the WAL
 * that follows them, in immutable files. {@link io.cairn.server.backup.BackupService} writes it,
 * {@link io.cairn.server.backup.Catalog} arranges its contents in timelines, and
 * {@link io.cairn.server.backup.Restorer} creates a data directory from it.
 */
@NullMarked
package io.cairn.server.backup;

import org.jspecify.annotations.NullMarked;
