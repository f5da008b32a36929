package io.cairn.engine.keyspace.batch;

/**
 * An incremental heap reservation for the elements that a command collects for its reply or for a computation. A
 * million small elements use as much heap as one large value and are reserved in the same way.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class HeapReservation {
    /** The heap overhead of one element: array headers, references and its slot in a growing list. */
    public static final int CHUNK_BYTES = 80;

    private final BatchNeeds wants;
    private long expected;
    private long unreservedBytes;
    private long reservedBytes;

    /**
     * Reserves the overhead of {@code chunks} elements up front, so that a command that must be retried fails early. At
     * most half of the budget is reserved this way, and the rest as the elements arrive.
     */
    HeapReservation(BatchNeeds wants, long chunks) {
        this.wants = wants;
        this.expected = Math.min(chunks, wants.maxHeapBytes() / 2 / CHUNK_BYTES);
        reserve(expected * CHUNK_BYTES);
    }

    /**
     * Counts an element of {@code bytes} bytes that was read from rows. A large one has already been reserved by its
     * reader, except in a replay.
     *
     * @throws io.cairn.engine.rows.WouldBlockException if the command has not been granted enough heap; it must be
     *     aborted
     * @throws io.cairn.engine.rows.StorageException if the amount exceeds the total budget
     */
    public void add(long bytes) {
        addNew(bytes > BatchNeeds.SMALL_BYTES && !wants.isReplayed() ? 0 : bytes);
    }

    /** Like {@link #add}, for an element that was not read from rows. */
    public void addNew(long bytes) {
        reserve(--expected >= 0 ? bytes : CHUNK_BYTES + bytes);
    }

    /** Returns the heap to the transaction, because the elements are no longer needed. */
    public void release() {
        wants.heldBytes(Math.max(0, wants.heldBytes() - reservedBytes)); // a commit may have released it already
        reservedBytes = 0;
    }

    private void reserve(long bytes) {
        long due = unreservedBytes + bytes;
        if (due > BatchNeeds.SMALL_BYTES) {
            wants.requireHeap(due);
            reservedBytes += due;
            due = 0;
        }
        unreservedBytes = due;
    }
}
