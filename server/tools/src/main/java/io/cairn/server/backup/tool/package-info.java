/**
 * {@code cairn backup}: the command-line tool for backups. The entry point is
 * {@link io.cairn.server.backup.tool.BackupTool}; each subcommand is a class.
 */
@NullMarked
package io.cairn.server.backup.tool;

import org.jspecify.annotations.NullMarked;
