/**
 * MIGRATE, which moves keys to another server. {@link io.cairn.server.keytransfer.MigrateCommand} is the command, and
 * {@code MigrateTarget} is a connection to the other server. Large values are sent in chunks by the
 * {@link io.cairn.engine.types.spi.ValueChunks} of their type, which also resend the rows modified during the transfer.
 *
 * <p>The command runs off the event loop, because it waits for the other server.
 */
@NullMarked
package io.cairn.server.keytransfer;

import org.jspecify.annotations.NullMarked;
