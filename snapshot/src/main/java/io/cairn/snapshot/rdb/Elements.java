package io.cairn.snapshot.rdb;

/**
 * An iterator over a collection that an RDB stores as one blob. The blob is validated when it is opened, so
 * {@link #next} cannot fail.
 */
interface Elements {
    /** The number of elements. */
    int count();

    /** The length of the blob. */
    int blobBytes();

    /** The next element, with numbers as decimal text. May be called {@link #count} times. */
    byte[] next();
}
