/**
 * Command tables and executors for input that does not come from a client: the WAL, a primary's replication stream,
 * append-only files and backups. The server and the offline tools share them.
 */
@NullMarked
package io.cairn.server.replay;

import org.jspecify.annotations.NullMarked;
