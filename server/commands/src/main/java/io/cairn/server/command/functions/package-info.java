/**
 * The FUNCTION command, which loads, stores, lists, dumps and restores function libraries. {@link
 * io.cairn.server.command.functions.FunctionCommands} declares it, and a {@link
 * io.cairn.server.command.functions.FunctionEngine} runs the functions.
 */
@NullMarked
package io.cairn.server.command.functions;

import org.jspecify.annotations.NullMarked;
