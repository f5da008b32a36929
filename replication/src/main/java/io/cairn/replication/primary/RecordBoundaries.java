package io.cairn.replication.primary;

import io.cairn.wal.Wal;
import java.io.IOException;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the places in the stream of one replica at which a message can be inserted, however far behind the replica is.
 *
 * <p><i>Confined to the connection's thread.</i>
 */
final class RecordBoundaries {
    private static final Logger LOG = LoggerFactory.getLogger(RecordBoundaries.class);
    private static final long LOOKAHEAD_BYTES = 512 << 10;

    private final Wal wal;
    private final LongSupplier limit;
    private long boundary = -1; // the furthest record boundary that is known

    /** @param limit supplies the record boundary up to which the stream may be sent */
    RecordBoundaries(Wal wal, LongSupplier limit) {
        this.wal = wal;
        this.limit = limit;
    }

    /** Declares where the stream begins, which is between two commands. */
    void beginAt(long position) {
        boundary = position;
    }

    /** Returns 0 if a message can be sent at a position, and otherwise how many bytes to send before asking again. */
    long distanceFrom(long position) {
        if (boundary < position) {
            boundary = boundaryNear(position);
        }
        return boundary >= position ? boundary - position : LOOKAHEAD_BYTES;
    }

    /** Returns a boundary soon after a position, or one before it if the position is within a large record. */
    private long boundaryNear(long position) {
        long end = limit.getAsLong();
        try {
            return end - position <= LOOKAHEAD_BYTES ? end : wal.boundaryBefore(position + LOOKAHEAD_BYTES);
        } catch (IOException e) {
            LOG.debug("cannot find a record boundary; the message waits for the end of the WAL", e);
            return end;
        }
    }
}
