package io.cairn.server.execution;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.server.command.CommandTable;
import io.cairn.server.session.Session;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a request runs on this cluster node. Each method returns the error reply, such as {@code MOVED} or
 * {@code CROSSSLOT}, or null if the request may proceed.
 *
 * <p><i>Thread-safe.</i>
 */
public interface ClusterRouting {
    /** Checks a request when it arrives, before its keys are locked. */
    @Nullable
    String refusesToAdmit(CommandBatch batch, Session session, CommandTable.Entry entry, byte[][] args, boolean isExec);

    /** Checks it again with its keys locked, because its slot may have migrated while it waited. */
    @Nullable
    String refusesToRun(CommandBatch batch, Session session, CommandTable.Entry entry, byte[][] args, boolean isExec);

    /**
     * Checks a command that a script calls.
     *
     * @param mayCross whether the script may use keys of several local slots
     */
    @Nullable
    String refusesInScript(
            CommandBatch batch, Session session, CommandTable.Entry entry, byte[][] args, boolean mayCross);
}
