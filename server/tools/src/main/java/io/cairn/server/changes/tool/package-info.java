/**
 * The command {@code cairn changes}, which prints the change feed as JSON Lines. {@code ChangesCommand} joins a snapshot, an
 * archive and the feed of a server or a group into one sequence.
 */
@NullMarked
package io.cairn.server.changes.tool;

import org.jspecify.annotations.NullMarked;
