/**
 * The commands on Bloom filters, with the replies and errors of the module {@code bf} of Redis 8. {@link
 * io.cairn.server.command.bloom.BloomCommands} declares them.
 */
@NullMarked
package io.cairn.server.command.bloom;

import org.jspecify.annotations.NullMarked;
