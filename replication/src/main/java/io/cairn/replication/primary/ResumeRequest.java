package io.cairn.replication.primary;

import io.cairn.snapshot.chunk.ChunkPosition;
import org.jspecify.annotations.Nullable;

/** A replica's request to continue the transfer of a snapshot at a position. */
record ResumeRequest(String token, ChunkPosition position) {
    /** Returns the request in a replica's capabilities, or null if there is no valid one. */
    static @Nullable ResumeRequest of(ReplicaHello hello) {
        String chunks = hello.chunks();
        String[] parts = chunks == null ? new String[0] : chunks.split(":", 3);
        try {
            return parts.length < 3 ? null : new ResumeRequest(parts[1], ChunkPosition.parse(parts[2]));
        } catch (IllegalArgumentException e) {
            return null; // invalid capabilities are ignored, so the transfer starts at the beginning
        }
    }
}
