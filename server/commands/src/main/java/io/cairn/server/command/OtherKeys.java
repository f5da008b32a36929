package io.cairn.server.command;

import java.util.function.ObjIntConsumer;

/**
 * Keys that a call works on although no {@link KeySpec} names them: those in another database, and those that COMMAND calls
 * unknown.
 *
 * <p><i>Immutable.</i>
 */
@FunctionalInterface
public interface OtherKeys {
    /**
     * Hands each with its database to {@code each}; malformed calls give none.
     *
     * @param db the database that is selected
     * @return whether these are all; if not, the call must run while no other batch is under way
     */
    boolean collect(int db, byte[][] args, ObjIntConsumer<byte[]> each);
}
