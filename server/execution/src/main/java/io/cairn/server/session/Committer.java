package io.cairn.server.session;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs client commands on one thread, commits their changes and sends their replies.
 *
 * <p>A commit invalidates client-side caches on the committing thread ({@link Tracking}). This interface identifies the
 * writing client there, and lets its replies wait for the invalidation messages.
 *
 * <p><i>Confined to its thread.</i>
 */
public interface Committer {
    /** The committer of the current thread; null on threads that serve no clients (expiry, a replica's applier). */
    ThreadLocal<@Nullable Committer> CURRENT = new ThreadLocal<>();

    /** The client that made all changes in this commit; null if there may be several or tracking does not need it. */
    @Nullable
    Session author();

    /** Holds back the replies to the writers in this commit until {@code invalidated} completes. */
    void answerAfter(CompletableFuture<?> invalidated);
}
