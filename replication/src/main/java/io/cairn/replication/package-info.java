/**
 * The primary and replica roles as state machines: handshake, full and partial resync, streaming, replication ids and
 * offsets, and promotion.
 *
 * <p>{@link io.cairn.replication.Replication} is the entry point. Time, randomness and I/O are injected through
 * interfaces, so that several nodes can be simulated on one thread. This module depends on neither Netty nor RocksDB.
 */
@NullMarked
package io.cairn.replication;

import org.jspecify.annotations.NullMarked;
