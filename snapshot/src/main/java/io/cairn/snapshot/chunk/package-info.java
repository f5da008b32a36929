/**
 * The transport of a snapshot between two Cairn nodes: RDB data in compressed, checksummed
 * {@link io.cairn.snapshot.chunk.Chunk}s, each of which names the position in the checkpoint at which it ends.
 *
 * <p>{@link io.cairn.snapshot.chunk.ChunkSource} produces them. {@link io.cairn.snapshot.chunk.ChunkParser} verifies
 * them, and {@link io.cairn.snapshot.chunk.ChunkDecoder} turns them into keys.
 */
@NullMarked
package io.cairn.snapshot.chunk;

import org.jspecify.annotations.NullMarked;
