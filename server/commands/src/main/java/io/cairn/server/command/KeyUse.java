package io.cairn.server.command;

import java.util.Set;

/**
 * Determines how a call accesses its only key, if that depends on options ({@link KeySpec.Access#VARIABLE_FLAGS}).
 *
 * <p><i>Immutable.</i>
 */
@FunctionalInterface
public interface KeyUse {
    /** Returns the access flags for these arguments. */
    Set<KeySpec.Access> by(byte[][] args);
}
