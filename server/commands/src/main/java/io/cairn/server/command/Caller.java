package io.cairn.server.command;

import org.jspecify.annotations.Nullable;

/**
 * The view of the calling client that data commands have. Connection commands use the session itself.
 *
 * <p><i>Confined to the session's event loop thread.</i>
 */
public interface Caller {
    /** The ACL user of a client. */
    interface Principal {
        /** See {@link Call#visibleKeys}. */
        @Nullable
        VisibleKeys readableKeys(String command, byte[][] args);
    }

    /** The caller's user, or null if no permissions apply. */
    default @Nullable Principal account() {
        return null;
    }

    /** The RESP version of the connection, 2 or 3. The shape of some replies depends on it. */
    int protocol();

    /** Whether the command may block. It may not in a transaction or a script. */
    default boolean mayWait() {
        return false;
    }

    /** Whether the command was called by a script. */
    default boolean isScript() {
        return false;
    }

    /** The fieldsets of HIMPORT, or null if the caller keeps no state between commands. */
    default @Nullable Fieldsets fieldsets() {
        return null;
    }

    /** Whether a call may read keys that it does not name: SORT with BY or GET. */
    default boolean readsAllKeys(String command, byte[][] args) {
        return true;
    }

    /** Whether a call may read, and if {@code writes} also write, every key that starts with a prefix. */
    default boolean accessesPrefix(byte[][] args, byte[] prefix, boolean writes) {
        return true;
    }

    /** The keys that a call of a command ({@code rm}) may write, although it does not name them, or null for all. */
    default @Nullable VisibleKeys writableKeys(String command, byte[][] args) {
        return null;
    }

    /**
     * Saves the position of a keyspace scan that continued from cursor {@code from}, and returns the next cursor (never
     * 0).
     */
    long rememberCursor(int db, ScanPosition position, long from);

    /** The position saved by {@link #rememberCursor}, or null if the cursor is unknown, in which case the scan restarts. */
    @Nullable
    ScanPosition recallCursor(int db, long cursor);
}
