package io.cairn.engine.keyspace.batch;

/**
 * Divides work on any number of elements into slices that fit into the heap. The command opens its cursors again for each
 * slice, because the batch may {@linkplain CommandBatch#spillIfLarge spill} between two.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class Slices {
    /** About the heap that an element and the changes of its rows take, apart from its bytes. */
    private static final int ELEMENT_BYTES = 200;

    private static final long SLICE_BYTES = Math.min(BatchNeeds.SMALL_BYTES, BatchSpill.FORCED_BYTES);

    private final CommandBatch batch;
    private long bytes;

    private long readBytes; // reserved for the large elements that the slice has read

    /** Begins the first slice. */
    public Slices(CommandBatch batch) {
        this.batch = batch;
    }

    /** Returns whether a node without slices and spills could delete this many elements in one command. */
    public static boolean fitAtOnce(CommandBatch batch, long elements) {
        return elements < batch.needs.maxHeapBytes() / ELEMENT_BYTES;
    }

    /** Adds an element to the slice, of which this many bytes were read. */
    public void add(long elementBytes) {
        bytes += ELEMENT_BYTES + elementBytes;
        if (elementBytes > BatchNeeds.SMALL_BYTES) {
            readBytes += BatchNeeds.ROW_COPIES * elementBytes;
        }
    }

    /** Like {@link #add}, for an element that is written again, and so stays on the heap until the batch spills. */
    public void addMoved(long elementBytes) {
        add(elementBytes);
        long largeBytes = Math.max(0, elementBytes - BatchNeeds.SMALL_BYTES); // a change counts only the rest
        batch.needs.count(largeBytes);
        batch.needs.retained.counted(largeBytes);
    }

    /** Returns whether the slice should end. An empty one never does. */
    public boolean isFull() {
        return bytes > SLICE_BYTES;
    }

    /** Begins the next slice, under the conditions of {@link CommandBatch#spillIfLarge}. */
    public void next() {
        batch.needs.heldBytes(Math.max(0, batch.needs.heldBytes() - readBytes));
        bytes = 0;
        readBytes = 0;
        batch.spillIfLarge();
    }
}
