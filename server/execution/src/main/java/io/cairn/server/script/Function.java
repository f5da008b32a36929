package io.cairn.server.script;

import io.cairn.engine.entry.FunctionLibrary;
import org.jspecify.annotations.Nullable;

/**
 * A function that a library registers.
 *
 * <p><i>Immutable.</i>
 *
 * @param name letters, digits and underscores
 * @param description the description given at registration
 * @param flags the declared flags
 * @param library the library that registered it
 */
record Function(String name, byte @Nullable [] description, ScriptFlags flags, FunctionLibrary library) {}
