/**
 * Compares the CPU time of Cairn and Redis for every family of commands, on data that fits in memory.
 *
 * <p>{@link io.cairn.bench.commands.CommandsCommand} runs the workloads of the resource {@code workloads.txt}.
 */
@NullMarked
package io.cairn.bench.commands;

import org.jspecify.annotations.NullMarked;
