package io.cairn.server.execution;

import io.cairn.engine.rows.Need;
import io.cairn.server.resp.ReplyBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Receives the replies to commands that were {@linkplain Scheduler#submit submitted} to the worker pool.
 *
 * <p><i>Confined to the thread that ran the last command.</i>
 */
@FunctionalInterface
public interface Completion {
    /**
     * The rows of the commands are loaded, and their event loop should retry them. There they share a commit with others,
     * whereas many pool threads would queue for the lock of one large collection.
     */
    Need PREFETCHED = new Need() {};

    /**
     * Called when the commands have run.
     *
     * @param durablePosition WAL position that must be durable before the replies are sent under
     *     {@code appendfsync always}
     * @param left the trailing commands that have not run
     * @param missing what the first of them needs and no pool thread can provide: the end of a pause, or more heap;
     *     null if it followed a rejected command
     */
    void done(ReplyBuffer replies, long durablePosition, List<Request> left, @Nullable Need missing);
}
