package io.cairn.server.execution;

import io.cairn.server.resp.ReplyBuffer;
import io.cairn.server.session.Session;
import java.util.concurrent.CompletableFuture;

/**
 * A client that a {@link Worker} answers.
 *
 * <p><i>Confined to the worker's thread.</i>
 */
public interface Recipient {
    /** Its session. */
    Session session();

    /** Where its replies go that are written before the batch is committed. */
    ReplyBuffer out();

    /** Sends what is written by then, and what comes behind it, when {@code told} is complete. */
    void sendAfter(CompletableFuture<?> told);
}
