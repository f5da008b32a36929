package io.cairn.engine.keyspace.state;

import java.util.List;
import java.util.stream.Stream;

/**
 * The WAL offsets of the last few writes that have spilled since the keyspace was opened.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SpilledWrites {
    /** A replica that is behind by more large writes than this counts as slow. */
    static final int KEPT = 4;

    /** The longest SELECT that can precede the commands of a commit. */
    private static final int SELECT_BYTES = 27;

    private record Write(long from, long to) {}

    private volatile List<Write> writes = List.of(); // the latest first

    SpilledWrites() {}

    /** Records a commit, by the offset after it and the size of its commands. */
    synchronized void add(long end, int bytes) {
        writes = Stream.concat(Stream.of(new Write(end - bytes - SELECT_BYTES, end)), writes.stream())
                .limit(KEPT)
                .toList();
    }

    /** Returns whether a replica with this applied offset is working on one of them. */
    public boolean isAtOne(long applied) {
        return writes.stream().anyMatch(write -> write.from() <= applied && applied < write.to());
    }
}
