/**
 * The storage engine: a keyspace of typed values stored as ordered rows and tied to offsets in the write-ahead log
 * (WAL).
 *
 * <p>{@link io.cairn.engine.Engine} is the central type. It opens and recovers a data directory, and provides the
 * context in which {@link io.cairn.engine.keyspace.CommandBatch}es run and commit (WAL first, rows second, reply last).
 * The engine knows nothing about sockets or the meaning of commands.
 */
@NullMarked
package io.cairn.engine;

import org.jspecify.annotations.NullMarked;
