package io.cairn.replication.replica;

import io.cairn.engine.keyspace.hint.OldRowBlock;
import io.cairn.engine.replay.ReplicaWalWriter;
import io.cairn.engine.replay.UnitScanner;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.replication.peer.SideMessage;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Appends the stream to the WAL as it arrives; the applier executes it afterwards. Each record holds only complete units,
 * where a unit is a single command or a MULTI/EXEC transaction.
 *
 * <p>Units are batched into records of up to 1 MiB. A larger unit is written in parts, so no more than 1 MiB is ever
 * buffered.
 *
 * <p><i>Confined to the link thread.</i>
 */
final class LoggedStream implements LinkStream {
    private static final int RECORD_BYTES = 1 << 20;
    private static final int MESSAGE_BYTES_MAX = 64 << 10;

    private final ReplicaWalWriter writer;
    private final Map<SideMessage, Consumer<String>> handlers;
    private final UnitScanner scanner;
    private final ByteBuffer buffer = ByteBuffer.allocate(RECORD_BYTES);
    private int scanned; // number of buffered bytes that were scanned
    private int unitEnd; // end of the last complete unit in the buffer
    private int unitDb;
    private boolean inParts;

    /**
     * @param db database selected in the stream where it continues, or -1 for none
     * @param handlers receive the messages that this class does not store, once everything before them is in the WAL;
     *     empty if the primary sends no messages
     */
    LoggedStream(ReplicaWalWriter writer, int db, Map<SideMessage, Consumer<String>> handlers) {
        this.handlers = handlers;
        this.writer = writer;
        this.scanner = new UnitScanner(db, !handlers.isEmpty());
    }

    @Override
    public void take(ByteBuffer bytes) {
        while (bytes.hasRemaining()) {
            int length = Math.min(bytes.remaining(), buffer.remaining());
            buffer.put(bytes.slice(bytes.position(), length));
            bytes.position(bytes.position() + length);
            try {
                while (scan() && takeMessage()) {
                    // Continue after the message.
                }
            } catch (ProtocolException e) {
                append();
                throw e;
            }
            if (!buffer.hasRemaining()) {
                flushFullBuffer();
            }
        }
    }

    /** Returns whether the scan stopped at a message. */
    private boolean scan() {
        ByteBuffer unscanned = buffer.duplicate().flip().position(scanned);
        try {
            scanner.scan(unscanned);
            return scanner.isAtMessage(unscanned);
        } finally {
            scanned = unscanned.position();
            if (scanner.unitEnd() >= 0) {
                unitEnd = scanner.unitEnd();
                unitDb = scanner.db();
            }
        }
    }

    /** Removes the message at which the scan stopped and delivers it. Returns false if it is incomplete. */
    private boolean takeMessage() {
        append(); // the buffer now starts with the message
        for (int end = 0; end < Math.min(buffer.position(), MESSAGE_BYTES_MAX); end++) {
            if (buffer.get(end) == '\n') {
                String text = new String(buffer.array(), 1, end - 1, StandardCharsets.US_ASCII).strip();
                SideMessage kind = SideMessage.of(text);
                if (kind == SideMessage.ROWS) {
                    return takeOldRows(end + 1);
                }
                scanned = end + 1;
                keepFrom(scanned);
                deliver(kind, kind.text(text));
                return true;
            }
        }
        if (buffer.position() >= MESSAGE_BYTES_MAX) {
            throw new ProtocolException("message is longer than " + MESSAGE_BYTES_MAX + " bytes");
        }
        return false;
    }

    private boolean takeOldRows(int from) {
        int to = from + OldRowBlock.BYTES;
        if (buffer.position() < to) {
            return false;
        }
        OldRowBlock block = OldRowBlock.decode(Arrays.copyOfRange(buffer.array(), from, to));
        if (block == null) { // it may have lost bytes and swallowed commands
            throw new ProtocolException("a block of old rows is corrupt");
        }
        scanned = to;
        keepFrom(to);
        writer.oldRows(block);
        return true;
    }

    private void deliver(SideMessage kind, String text) {
        if (kind != SideMessage.HINTS) {
            Objects.requireNonNull(handlers.get(kind)).accept(text);
            return;
        }
        byte[] block;
        try {
            block = Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException e) {
            // The message may have lost its end and swallowed commands, so the stream cannot continue.
            throw new ProtocolException("replay hints are not in Base64: " + e.getMessage());
        }
        writer.hints(block);
    }

    @Override
    public void settle() {
        append();
    }

    @Override
    public void apply() {
        writer.apply();
    }

    private void append() {
        if (unitEnd == 0) {
            return;
        }
        ByteBuffer units = buffer.duplicate().flip().limit(unitEnd);
        writer.describe(scanner);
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
