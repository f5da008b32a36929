/**
 * MIGRATE, which moves keys to another server. {@link io.cairn.server.migration.MigrateCommand} is the command, and
 * {@code MigrateTarget} is a connection to the other server. Large values are sent in chunks by {@code ValueChunks},
 * which has one subclass per kind of value and also resends the rows modified during the transfer.
 *
 * <p>The command runs off the event loop, because it waits for the other server.
 */
@NullMarked
package io.cairn.server.migration;

import org.jspecify.annotations.NullMarked;
