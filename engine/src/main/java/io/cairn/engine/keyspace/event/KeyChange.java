package io.cairn.engine.keyspace.event;

import org.jspecify.annotations.Nullable;

/**
 * What a batch has done to one key, as far as that is known without a read. It is valid only during the call that
 * passes it.
 *
 * <p><i>Confined to the batch's thread.</i>
 *
 * @param before the stored meta row or its head, or null if the key is new
 * @param after the new meta row, or null if the key is deleted. It is a head only if the value is unchanged, or if
 *     {@code before} is unknown.
 * @param isAssumed whether {@code before} is unknown or comes from a hint, so that no result may depend on it
 */
@SuppressWarnings("ArrayRecordComponent") // Changes are never compared.
public record KeyChange(byte[] key, byte @Nullable [] before, byte @Nullable [] after, boolean isAssumed, Rows rows) {
    /** The element rows that the batch has put or deleted. */
    public interface Rows {
        /** Returns the new length of a row, which is 0 after a deletion, or -1 if the row is unchanged. */
        int changedBytes(byte[] rowKey);

        /** Returns the size of the changed rows of a value with their keys, which is 0 only if there are none. */
        long changedBytes(long version);
    }
}
