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
    /** The client's session. */
    Session session();

    /** The buffer for replies, which are written before the batch is committed. */
    ReplyBuffer out();

    /** Holds back the unsent replies, and all later ones, until {@code invalidated} completes. */
    void sendAfter(CompletableFuture<?> invalidated);
}
