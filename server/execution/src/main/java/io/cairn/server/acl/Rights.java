package io.cairn.server.acl;

import io.cairn.server.command.CommandTable;
import org.jspecify.annotations.Nullable;

/**
 * What a user may do, as the way of a command asks.
 *
 * <p><i>Immutable.</i>
 */
public interface Rights {
    /** What the user lacks for a call, or null if nothing. */
    @Nullable
    Denial denies(CommandTable.Entry entry, byte[][] args);

    /** Whether it may read every key in a call of that command ({@code sort}), and not only those that the call names. */
    boolean readsAllKeys(String command, byte[][] args);
}
