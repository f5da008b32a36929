package io.cairn.engine.types.spi;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.types.element.Element;
import io.cairn.engine.types.element.ElementCursor;
import io.cairn.engine.types.element.ElementRows;

/**
 * A collection of distinct members. A large one is stored as {@link ElementRows}, which scans and random draws use.
 *
 * <p><i>Immutable.</i>
 */
public interface MemberType extends CollectionType {
    /** Returns the number of members that reads see. */
    default long visible(CommandBatch batch, byte[] row) {
        return count(row);
    }

    /** Returns whether reads see a stored member. */
    default boolean isVisible(CommandBatch batch, byte[] row, Element member) {
        return true;
    }

    /** Opens a cursor over the members that reads see. */
    ElementCursor cursor(CommandBatch batch, byte[] row);
}
