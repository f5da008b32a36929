/**
 * Point-in-time restore. {@link io.cairn.server.backup.restore.Restorer} creates a data directory from an archive, up to a
 * {@link io.cairn.server.backup.restore.Target}.
 */
@NullMarked
package io.cairn.server.backup.restore;

import org.jspecify.annotations.NullMarked;
