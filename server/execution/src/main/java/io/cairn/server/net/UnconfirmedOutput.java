package io.cairn.server.net;

import io.cairn.engine.keyspace.ack.Confirmation;
import io.cairn.server.resp.ReplyBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The output of one connection that waits for replicas, in order. Each part is the output of one batch.
 *
 * <p><i>Confined to the connection's event loop thread.</i>
 */
final class UnconfirmedOutput {
    /** Heap overhead of a part, excluding its bytes. */
    private static final int PART_BYTES = 192;

    private static final class Part {
        final Confirmation confirmation;
        final Queue<ReplyBuffer.Chunk> chunks;
        final long sinceNanos;

        @Nullable
        CompletableFuture<Void> passed;

        Part(Confirmation confirmation, Queue<ReplyBuffer.Chunk> chunks, long sinceNanos) {
            this.confirmation = confirmation;
            this.sinceNanos = sinceNanos;
            this.chunks = chunks;
        }
    }

    private final Deque<Part> parts = new ArrayDeque<>(0);

    boolean isEmpty() {
        return parts.isEmpty();
    }

    /** The heap that the parts use in addition to their bytes. */
    long overheadBytes() {
        return (long) PART_BYTES * parts.size();
    }

    void add(Confirmation confirmation, Queue<ReplyBuffer.Chunk> chunks, long sinceNanos) {
        parts.add(new Part(confirmation, chunks, sinceNanos));
    }

    /** What the first part waits for. */
    Confirmation first() {
        return parts.element().confirmation;
    }

    /** Whether any part waits for a write, as opposed to only a probe. */
    boolean awaitsWrite() {
        return parts.stream().anyMatch(part -> part.confirmation.ticket() != 0);
    }

    /** The monotonic time at which the first part began to wait. */
    long firstNanos() {
        return parts.element().sinceNanos;
    }

    /** Removes the first part and passes it on, to be sent or discarded. */
    void passFirst(Consumer<Queue<ReplyBuffer.Chunk>> to) {
        Part first = parts.remove();
        to.accept(first.chunks);
        if (first.passed != null) {
            first.passed.complete(null);
        }
    }

    /** Completes {@code notice} when all current parts have been passed on. */
    void whenPassed(CompletableFuture<?> notice) {
        Part last = parts.peekLast();
        if (last == null) {
            notice.complete(null);
            return;
        }
        if (last.passed == null) {
            last.passed = new CompletableFuture<>();
        }
        last.passed.thenRun(() -> notice.complete(null));
    }
}
