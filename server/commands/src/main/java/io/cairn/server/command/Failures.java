package io.cairn.server.command;

import io.cairn.engine.rows.StorageException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts the failure of a command into an error reply. The executor has already rolled the command back.
 *
 * <p><i>Immutable.</i>
 */
public final class Failures {
    private static final Logger LOG = LoggerFactory.getLogger(Failures.class);
    private static final Reply INTERNAL_ERROR = Reply.error("ERR internal error");

    private Failures() {}

    /** Returns the error reply for the client, and logs the failure if it is unexpected. */
    public static Reply reply(Throwable failure, String command, long client) {
        if (failure instanceof CommandException refusal) {
            return Reply.error(refusal.reply());
        }
        if (failure instanceof StorageException known) {
            return Reply.error(known);
        }
        LOG.error("command failed command={} client={}", command, client, failure);
        return INTERNAL_ERROR;
    }
}
