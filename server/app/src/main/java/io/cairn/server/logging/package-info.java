/**
 * The server log and the standard error of a process. {@link io.cairn.server.logging.ConsoleLog} is the initial
 * configuration of every program, and {@link io.cairn.server.logging.Logging} applies {@code logfile} and {@code loglevel}.
 * A server writes through an {@link io.cairn.server.logging.OutputQueue}, so that a blocked output blocks no client.
 */
@NullMarked
package io.cairn.server.logging;

import org.jspecify.annotations.NullMarked;
