package io.cairn.engine.types.element;

/**
 * Visits the elements of a set or a hash one at a time.
 *
 * <p><i>Confined to the calling thread.</i>
 */
@FunctionalInterface
public interface ElementVisitor {
    /** Visits the next element. */
    void visit(Element element);
}
