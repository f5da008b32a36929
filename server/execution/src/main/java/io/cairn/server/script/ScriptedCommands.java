package io.cairn.server.script;

import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.server.command.Reply;
import io.cairn.server.session.Session;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What scripts do to the node: their commands, and whether they may run at all.
 *
 * <p><i>Thread-safe.</i>
 */
public interface ScriptedCommands {
    /** What a script's commands are held to. */
    enum Limit {
        /** The script may not write. */
        READ_ONLY,
        /** It may use more memory although there is none left. */
        ALLOW_OOM,
        /** It has called a write command, so a later one must not be refused for a state of the server that has changed meanwhile. */
        HAS_WRITTEN,
        /** It may use keys of several slots. */
        CROSS_SLOTS
    }

    /**
     * Runs a command as part of the unit that the script is. A write command adds {@link Limit#HAS_WRITTEN} to {@code limits}.
     *
     * @throws io.cairn.server.command.CommandException if it is refused or fails; nothing of it is left
     * @throws io.cairn.engine.rows.WouldBlockException if the script must be abandoned, to be run again
     * @throws io.cairn.engine.rows.StorageException if the script must be abandoned
     */
    Reply run(CommandBatch batch, Session session, byte[][] args, Set<Limit> limits);

    /**
     * Whether the client may make a call.
     *
     * @throws io.cairn.server.command.CommandException if there is no such command
     */
    boolean mayCall(Session session, byte[][] args);

    /** Why a script that has declared this of what it does may not run, or null. */
    @Nullable
    String refuses(Session session, ScriptFlags flags);
}
