package io.cairn.engine.types.list;

/**
 * Visits the items of a list one at a time, as slices of arrays that are never modified.
 *
 * <p><i>Confined to the calling thread.</i>
 */
@FunctionalInterface
public interface ItemVisitor {
    /** The next item: the bytes from {@code from} (inclusive) to {@code to} (exclusive). */
    void visit(byte[] bytes, int from, int to);
}
