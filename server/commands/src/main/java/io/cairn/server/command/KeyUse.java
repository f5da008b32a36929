package io.cairn.server.command;

import java.util.Set;

/**
 * What a call does to its only key, where that depends on its options ({@link KeySpec.Access#VARIABLE_FLAGS}).
 *
 * <p><i>Immutable.</i>
 */
@FunctionalInterface
public interface KeyUse {
    /** What this call does to it. */
    Set<KeySpec.Access> by(byte[][] args);
}
