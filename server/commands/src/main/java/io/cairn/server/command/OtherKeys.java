package io.cairn.server.command;

import java.util.function.ObjIntConsumer;

/**
 * Finds the keys of a call that no {@link KeySpec} describes: keys in another database, and keys whose specification
 * COMMAND reports as unknown.
 *
 * <p><i>Immutable.</i>
 */
@FunctionalInterface
public interface OtherKeys {
    /**
     * Passes each key and its database to {@code each}. A malformed call yields none.
     *
     * @param db the selected database
     * @return whether all keys are known; if not, the call must run exclusively
     */
    boolean collect(int db, byte[][] args, ObjIntConsumer<byte[]> each);
}
