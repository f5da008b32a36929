/**
 * Takes base backups and archives the WAL, to a storage or with a command. {@link io.cairn.server.backup.BackupService}
 * is the entry point. The subpackages, from the bottom up, are {@code storage}, {@code archive} and {@code restore}.
 */
@NullMarked
package io.cairn.server.backup;

import org.jspecify.annotations.NullMarked;
