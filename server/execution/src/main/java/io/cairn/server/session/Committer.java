package io.cairn.server.session;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs clients' commands on a thread, commits what they change, and answers them.
 *
 * <p>Commits tell on their own thread which keys are out of date in clients' caches ({@link Tracking}). There this says which client's
 * changes they are, and has the answers wait for those messages.
 *
 * <p><i>Confined to its thread.</i>
 */
public interface Committer {
    /** That of the current thread; null where no client is answered (expiry, a replica's applier). */
    ThreadLocal<@Nullable Committer> CURRENT = new ThreadLocal<>();

    /** The client whose changes are all that is committed; null if others' may be among them, or if no cache needs to know. */
    @Nullable
    Session author();

    /** Answers the clients that have changed what is committed when {@code told} is complete. */
    void answerAfter(CompletableFuture<?> told);
}
