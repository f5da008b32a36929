package io.cairn.engine.types.stream;

import io.cairn.engine.entry.StreamId;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A per-batch read-ahead buffer of the oldest IDs of a stream. A capped stream loses its first entry with every append
 * and needs to know the next one.
 *
 * <p>The buffer holds consecutive IDs. The batch drops it on commit or rollback. A caller that deletes entries from the
 * middle must call {@link #forget}.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class StreamFront {
    private static final int AHEAD_MAX = 512;
    private static final int GROWTH = 8;

    private final StoredStream stream;
    private List<StreamId> ids = new ArrayList<>();
    private int at;
    private int ahead = 1; // grows with each read, as the number of trims is unknown

    private StreamFront(StoredStream stream) {
        this.stream = stream;
    }

    /** Returns the stream's buffer. */
    static StreamFront of(StoredStream stream) {
        StreamFront known = (StreamFront) stream.batch.rows().ahead().get(stream.version);
        StreamFront front = new StreamFront(stream);
        if (known != null) {
            front.ids = known.ids;
            front.at = known.at;
            front.ahead = known.ahead;
        }
        stream.batch.rows().ahead().put(stream.version, front);
        return front;
    }

    /** Invalidates the buffer after entries other than the first were deleted. */
    static void forget(StoredStream stream) {
        stream.batch.rows().ahead().remove(stream.version);
    }

    /** Returns the ID that follows an existing entry, or null if that entry is the last. */
    @Nullable
    StreamId next(StreamId id) {
        while (at < ids.size() && !ids.get(at).equals(id)) {
            at++;
        }
        if (at + 1 >= ids.size()) {
            read(id);
        }
        return at + 1 < ids.size() ? ids.get(at + 1) : null;
    }

    private void read(StreamId from) {
        ids = new ArrayList<>(ahead + 1);
        at = 0;
        try (EntryCursor cursor = stream.range(from, StreamId.LAST, false)) {
            while (ids.size() <= ahead && cursor.next()) {
                ids.add(cursor.id());
            }
        }
        ahead = Math.min(AHEAD_MAX, ahead * GROWTH);
    }
}
