/**
 * Executes requests. {@link io.cairn.server.execution.Admission} decides whether a request may run, and
 * {@link io.cairn.server.execution.Requirements} what it needs. A {@link io.cairn.server.execution.Worker} locks its
 * keys, calls its handler through {@link io.cairn.server.execution.CommandRunner}, and commits.
 * {@link io.cairn.server.execution.Scheduler} takes the requests that cannot run immediately, and
 * {@link io.cairn.server.execution.Transactions} implements MULTI and EXEC.
 *
 * <p>This package depends on sessions and commands, but not on sockets.
 */
@NullMarked
package io.cairn.server.execution;

import org.jspecify.annotations.NullMarked;
