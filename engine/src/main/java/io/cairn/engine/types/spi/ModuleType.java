package io.cairn.engine.types.spi;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ModuleValue;
import java.io.IOException;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/**
 * A type whose values are transferred as a {@link ModuleValue}, like those of a Redis module. New types are of this
 * kind, because neither the RDB codec nor any {@link EntrySink} has to know them. They use only the ROWS family.
 *
 * <p><i>Immutable.</i>
 */
public interface ModuleType extends DataType {
    /**
     * Validates and stores a value, and returns its meta row.
     *
     * @param versions allocates the version if the value needs rows
     * @param rows receives the key and value of each row, once
     * @throws ModuleValue.InvalidException if the fields or their version are not valid for this type
     */
    byte[] load(ModuleValue value, long expireAtMillis, LongSupplier versions, BiConsumer<byte[], byte[]> rows)
            throws IOException;

    /** Sends the commands that recreate a value from {@link #drain} or from an RDB stream, like an AOF rewrite. */
    void rewrite(ModuleValue value, ValueCommands commands, ValueCommands.Output output) throws IOException;
}
