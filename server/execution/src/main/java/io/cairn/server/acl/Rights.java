package io.cairn.server.acl;

import io.cairn.server.command.CommandTable;
import io.cairn.server.command.VisibleKeys;
import org.jspecify.annotations.Nullable;

/**
 * The permission checks used during command execution.
 *
 * <p><i>Immutable.</i>
 */
public interface Rights {
    /** Returns the permission that the user lacks for a call, or null if it is allowed. */
    @Nullable
    Denial denies(CommandTable.Entry entry, byte[][] args);

    /** Whether the user may read all keys in a call of the command ({@code sort}), and not only the declared ones. */
    boolean readsAllKeys(String command, byte[][] args);

    /** Returns the keys that the user may read in a call that declares none, or null if that is all keys. */
    @Nullable
    VisibleKeys readableKeys(String command, byte[][] args);

    /** Whether the user may read, and if {@code writes} also write, every key with a prefix in a call that names no key. */
    boolean accessesPrefix(byte[][] args, byte[] prefix, boolean writes);

    /** Whether the user may run a call of the command ({@code client|tracking}), also if that has been renamed. */
    boolean runs(String command, byte[][] args);

    /** Whether the user has any permission for a key. */
    boolean knowsKey(byte[] key);

    /** Whether the user has the permission to read a key, whatever commands it may run. */
    boolean readsKey(byte[] key);

    /** Whether the user has the permission to read every key with a prefix, whatever commands it may run. */
    boolean readsPrefix(byte[] prefix);

    /** The keys that the user may write in a call of the command ({@code rm}) that names no key, or null for all. */
    @Nullable
    VisibleKeys writableKeys(String command, byte[][] args);
}
