/**
 * Differential tests: one seeded stream of commands goes to Cairn and to a real {@code redis-server}; replies and final
 * state must be the same.
 *
 * <p>{@link io.cairn.server.differential.Differential} runs the commands and compares the results. To include a command
 * family, write a {@link io.cairn.server.differential.CommandGenerator} and register it in
 * {@link io.cairn.server.differential.Families}.
 */
@NullMarked
package io.cairn.server.differential;

import org.jspecify.annotations.NullMarked;
