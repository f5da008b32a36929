package io.cairn.wal;

import io.cairn.platform.files.OpenFile;

/**
 * Receives the bytes of a torn tail before {@link Recovery} removes them. After a crash during recovery, it can receive the
 * same bytes again.
 *
 * <p><i>Confined to the thread that opens the WAL.</i>
 */
@FunctionalInterface
public interface TornBytes {
    /** Keeps nothing, for a WAL that is new or only a copy. */
    TornBytes DISCARD = (id, position, segment, offset) -> {};

    /**
     * Is called once for each segment that loses bytes.
     *
     * @param id the replication ID of the WAL
     * @param position the position before the first of these bytes
     * @param offset where they start in the segment file; they extend to its end
     */
    void keep(String id, long position, OpenFile segment, long offset);
}
