/**
 * The write-ahead log (WAL): a segmented log of bytes that also serves as the replication stream and the replication
 * backlog.
 *
 * <p>{@link io.cairn.wal.Wal} is the central class. It appends records, syncs them in groups, recovers after a crash,
 * deletes old segments as retention and pins allow, and creates readers that follow the tail. A WAL position is a
 * replication offset. Code that also runs with the WAL disabled uses {@link io.cairn.wal.CommitLog}.
 *
 * <p>All file access goes through {@link io.cairn.platform.files.Directory}, so that tests can simulate any disk
 * failure. This package does not depend on commands, the row store or sockets.
 */
@NullMarked
package io.cairn.wal;

import org.jspecify.annotations.NullMarked;
