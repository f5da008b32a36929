package io.cairn.server.script;

import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.server.command.Reply;
import io.cairn.server.session.Session;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The interface through which scripts call commands and are admitted.
 *
 * <p><i>Thread-safe.</i>
 */
public interface ScriptedCommands {
    /** Restrictions and permissions that apply to a script's commands. */
    enum Limit {
        /** The script may not write. */
        READ_ONLY,
        /** It may use more memory although the memory limit is reached. */
        ALLOW_OOM,
        /**
         * It has called a write command, so later writes must not be rejected because the server's state has changed.
         */
        HAS_WRITTEN,
        /** It has called MIGRATE, so its writes must be committed even if it is aborted. */
        HAS_MIGRATED,
        /** It may use keys of several slots. */
        CROSS_SLOTS
    }

    /**
     * Runs a command within the script's atomic unit. A write command adds {@link Limit#HAS_WRITTEN} to {@code limits}.
     *
     * @throws io.cairn.server.command.CommandException if the command is rejected or fails; its changes are rolled back
     * @throws io.cairn.engine.rows.WouldBlockException if the script must be rolled back and retried
     * @throws io.cairn.engine.rows.StorageException if the script must be aborted
     */
    Reply run(CommittableBatch batch, Session session, byte[][] args, Set<Limit> limits);

    /**
     * Whether the client may make a call.
     *
     * @throws io.cairn.server.command.CommandException if there is no such command
     */
    boolean mayCall(Session session, byte[][] args);

    /** Returns the error reply if a script with these flags may not run now, otherwise null. */
    @Nullable
    String refuses(Session session, ScriptFlags flags);
}
