/**
 * Tracks which writes the replicas have acknowledged ({@link io.cairn.engine.keyspace.ack.CommittedOffset}), and which
 * acknowledgements the replies to a client must wait for ({@link io.cairn.engine.keyspace.ack.Dependency}).
 */
@NullMarked
package io.cairn.engine.keyspace.ack;

import org.jspecify.annotations.NullMarked;
