/**
 * Other servers for tests. {@link io.cairn.testing.peer.RedisProcess} starts Redis or Valkey in its own directory,
 * {@link io.cairn.testing.peer.RespClient} connects to it, and {@link io.cairn.testing.peer.S3Server} provides object
 * storage.
 */
@NullMarked
package io.cairn.testing.peer;

import org.jspecify.annotations.NullMarked;
