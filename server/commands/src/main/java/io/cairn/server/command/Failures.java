package io.cairn.server.command;

import io.cairn.engine.rows.StorageException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a client is told of a command that failed; the code that runs commands has taken back what it did.
 *
 * <p><i>Immutable.</i>
 */
public final class Failures {
    private static final Logger LOG = LoggerFactory.getLogger(Failures.class);
    private static final Reply INTERNAL_ERROR = Reply.error("ERR internal error");

    private Failures() {}

    /** The error for the client; the log is told of a failure that nobody expects. */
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
