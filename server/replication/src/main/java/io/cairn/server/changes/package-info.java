/**
 * The change feed: committed transactions, read from the WAL by position. {@code ChangeFeed} serves CHANGES READ, and
 * keeps no state for a consumer between two calls. {@code ChangeReader} and {@code Position} also serve the tool that
 * reads an archive.
 */
@NullMarked
package io.cairn.server.changes;

import org.jspecify.annotations.NullMarked;
