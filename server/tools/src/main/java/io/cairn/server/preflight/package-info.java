/**
 * The command {@code cairn config check}. {@link io.cairn.server.preflight.ConfigCheck} runs the parser and the
 * {@link io.cairn.server.StartupRules} of the server, and attributes each finding to a line.
 */
@NullMarked
package io.cairn.server.preflight;

import org.jspecify.annotations.NullMarked;
