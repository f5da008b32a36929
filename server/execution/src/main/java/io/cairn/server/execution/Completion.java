package io.cairn.server.execution;

import io.cairn.engine.rows.Need;
import io.cairn.server.resp.ReplyBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Takes the replies to commands that were {@linkplain Scheduler#submit submitted}.
 *
 * <p><i>Confined to the thread that ran the last of them.</i>
 */
@FunctionalInterface
public interface Completion {
    /**
     * The commands have run.
     *
     * @param durablePosition position of the log that must be durable before the replies under {@code appendfsync always}
     * @param left commands at the end that have not run
     * @param missing what the first of them lacks, which no thread of the pool has: a pause to end, or more heap; null if it stood behind
     *     one that was refused
     */
    void done(ReplyBuffer replies, long durablePosition, List<Request> left, @Nullable Need missing);
}
