package io.cairn.server.execution;

import io.cairn.server.command.CommandTable;

/**
 * A client command that has passed admission.
 *
 * <p><i>Immutable.</i>
 */
public record Request(CommandTable.Entry entry, byte[][] args) {}
