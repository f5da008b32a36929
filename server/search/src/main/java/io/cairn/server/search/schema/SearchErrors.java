package io.cairn.server.search.schema;

import io.cairn.engine.entry.ByteText;
import io.cairn.server.command.CommandException;
import org.jspecify.annotations.Nullable;

/**
 * Creates the error replies of the FT commands. As in Redis, most have no error code.
 *
 * <p><i>Immutable.</i>
 */
public final class SearchErrors {
    private static final int MAX_BYTES = 400;

    private SearchErrors() {}

    /** Returns the error with a text that is a byte string. It is cut, because it may echo a long argument. */
    public static CommandException of(String text) {
        return new CommandException(ByteText.display(text.substring(0, Math.min(text.length(), MAX_BYTES))));
    }

    /** Returns the error for a name that the results of a query do not have. */
    public static CommandException unknownProperty(String name) {
        return of("Property `" + name + "` not loaded nor in schema");
    }

    /** Returns the error for a result that depends on an {@linkplain Document#omitted omitted} field. */
    public static CommandException omitted(String key, @Nullable String reason) {
        return of("ERR The result depends on a value that is not indexed. " + reason + " of the key " + key);
    }

    /** Returns the refusal of a feature of Redis that Cairn does not have. */
    public static CommandException unsupported(String feature) {
        return of("ERR " + feature + " is not supported");
    }
}
