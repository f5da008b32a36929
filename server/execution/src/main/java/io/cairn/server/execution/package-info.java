/**
 * From a request to its reply: {@link io.cairn.server.execution.Admission} says whether it may run, {@link
 * io.cairn.server.execution.Requirements} what it needs. A {@link io.cairn.server.execution.Worker} locks its keys, has {@link
 * io.cairn.server.execution.CommandRunner} call its handler, and commits. {@link io.cairn.server.execution.Scheduler} is where it goes when it
 * cannot run now, {@link io.cairn.server.execution.Transactions} is MULTI and EXEC.
 *
 * <p>Knows sessions and commands, not sockets.
 */
@NullMarked
package io.cairn.server.execution;

import org.jspecify.annotations.NullMarked;
