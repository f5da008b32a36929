/**
 * The locks that batches take: the shared or exclusive {@link io.cairn.engine.keyspace.lock.KeyspaceLock}, and the
 * {@link io.cairn.engine.keyspace.lock.Stripes} that lock keys. Code outside the keyspace sees only
 * {@link io.cairn.engine.keyspace.lock.LockMode} and {@link io.cairn.engine.keyspace.lock.BlockingBatch}.
 */
@NullMarked
package io.cairn.engine.keyspace.lock;

import org.jspecify.annotations.NullMarked;
