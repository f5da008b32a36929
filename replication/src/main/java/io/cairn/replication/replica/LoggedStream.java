package io.cairn.replication.replica;

import io.cairn.engine.replay.ReplicaLogWriter;
import io.cairn.engine.replay.StreamScanner;
import io.cairn.engine.resp.ProtocolException;
import java.nio.ByteBuffer;

/**
 * Appends the stream to the WAL as it arrives; the applier executes it later. Each record holds only complete units,
 * where a unit is a single command or a MULTI/EXEC transaction.
 *
 * <p>Units are batched into records of up to 1 MiB. A larger unit is written in parts, so no more than 1 MiB is ever
 * buffered.
 *
 * <p><i>Confined to the link thread.</i>
 */
final class LoggedStream implements LinkStream {
    private static final int RECORD_BYTES = 1 << 20;

    private final ReplicaLogWriter writer;
    private final StreamScanner scanner;
    private final ByteBuffer buffer = ByteBuffer.allocate(RECORD_BYTES);
    private int scanned; // number of buffered bytes that were scanned
    private int unitEnd; // end of the last complete unit in the buffer
    private int unitDb;
    private boolean inParts;

    /** @param db database selected in the stream where it continues, or -1 for none */
    LoggedStream(ReplicaLogWriter writer, int db) {
        this.writer = writer;
        this.scanner = new StreamScanner(db);
    }

    @Override
    public void take(ByteBuffer bytes) {
        while (bytes.hasRemaining()) {
            int length = Math.min(bytes.remaining(), buffer.remaining());
            buffer.put(bytes.slice(bytes.position(), length));
            bytes.position(bytes.position() + length);
            try {
                scan();
            } catch (ProtocolException e) {
                append();
                throw e;
            }
            if (!buffer.hasRemaining()) {
                flushFullBuffer();
            }
        }
    }

    private void scan() {
        ByteBuffer unscanned = buffer.duplicate().flip().position(scanned);
        try {
            scanner.scan(unscanned);
        } finally {
            scanned = unscanned.position();
            if (scanner.unitEnd() >= 0) {
                unitEnd = scanner.unitEnd();
                unitDb = scanner.db();
            }
        }
    }

    @Override
    public void settle() {
        append();
    }

    private void append() {
        if (unitEnd == 0) {
            return;
        }
        ByteBuffer units = buffer.duplicate().flip().limit(unitEnd);
        if (inParts) {
            writer.part(units, 0);
            writer.complete(unitDb);
            inParts = false;
        } else {
            writer.append(units, unitDb);
        }
        keepFrom(unitEnd);
        unitEnd = 0;
    }

    private void keepFrom(int index) {
        buffer.flip().position(index);
        buffer.compact();
        scanned -= index;
    }

    private void flushFullBuffer() {
        append();
        if (!buffer.hasRemaining()) {
            inParts = true;
            writer.part(buffer.duplicate().flip().limit(scanned), scanner.minRemaining());
            keepFrom(scanned);
        }
    }

    @Override
    public void close() {
        writer.drop();
    }
}
