package io.cairn.engine.types.spi;

import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.types.element.CollectionLoader;
import java.util.function.LongSupplier;

/**
 * A built-in type of Redis whose values are transferred element by element.
 *
 * <p><i>Immutable.</i>
 */
public interface CollectionType extends DataType {
    /**
     * Returns a bulk loader for one value.
     *
     * @param count the number of elements, which determines the encoding as it would when Redis loads them
     * @param rowBatch receives the rows
     * @param versions allocates the version if the value needs rows
     */
    CollectionLoader loader(long count, long expireAtMillis, Limits limits, RowBatch rowBatch, LongSupplier versions);

    /** Returns whether that loader puts each row only once, so that the rows can go directly into SST files. */
    default boolean loadsRowsOnce(long count, Limits limits) {
        return true;
    }

    /** Returns the name of the command that adds elements. */
    String addCommand();
}
