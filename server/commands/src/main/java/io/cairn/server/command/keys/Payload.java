package io.cairn.server.command.keys;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.types.StoredStream;
import io.cairn.engine.types.StoredValues;
import io.cairn.engine.types.Strings;
import io.cairn.snapshot.rdb.Crc64;
import io.cairn.snapshot.rdb.RdbDialect;
import io.cairn.snapshot.rdb.RdbOutput;
import io.cairn.snapshot.rdb.RdbWriteOptions;
import io.cairn.snapshot.rdb.RdbWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What DUMP makes of a value, in pieces: a large one is held once, and not copied as it grows.
 *
 * <pre>
 *   payload := type(1) value RDB version(2, little endian) CRC-64 of all that precedes(8, little endian)
 * </pre>
 *
 * The codec knows keys in streams only. So a payload is written as a stream of one key with an empty name, {@code SELECTDB 0
 * type "" value}, of which the selection and the name are left out.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class Payload {
    private static final int VERSION = 9;

    /** Of payloads of hashes of which fields expire, as Redis 7.4 writes them. */
    private static final int TIMED_VERSION = 12;

    /** The same, as Valkey 9 writes them. */
    private static final int VALKEY_VERSION = 80;

    /** Of payloads of streams with messages that producers have named, as Redis 8.6 writes them. */
    private static final int PRODUCERS_VERSION = 13;

    private static final int FOOTER_BYTES = 10;
    private static final int BUFFER_BYTES = 8 << 10;
    private static final int SELECTION_BYTES = 2;
    private static final int PIECE_BYTES = 1 << 20;
    private static final byte LONG_LENGTH = (byte) 0x80;
    private static final byte[] NO_NAME = new byte[0];
    private static final RdbWriteOptions WRITING =
            RdbWriteOptions.FILE.withChecksum(false).withBufferBytes(BUFFER_BYTES);

    private final List<ByteBuffer> pieces = new ArrayList<>();
    private final RdbOutput output;
    private final long most;
    private ByteBuffer last = ByteBuffer.allocate(BUFFER_BYTES);
    private long seen;
    private long crc;
    private long bytes;

    private Payload(long most) {
        this.most = most;
        this.output = pieces::add;
    }

    private Payload(RdbOutput output) {
        this.most = Long.MAX_VALUE;
        this.output = output;
    }

    /** The payload of a value, which is read now; its expiry is no part of it, but those of a hash's fields are. */
    public static Payload of(CommandBatch batch, byte[] row) {
        return of(batch, row, version(row));
    }

    private static int version(byte[] row) {
        return version(row, false);
    }

    private static int version(byte[] row, boolean forValkey) {
        return isTimed(row)
                ? forValkey ? VALKEY_VERSION : TIMED_VERSION
                : StoredStream.hasProducers(row) ? PRODUCERS_VERSION : VERSION;
    }

    /** Whether it is a hash of which fields expire, for which Redis and Valkey have forms of their own. */
    public static boolean isTimed(byte[] row) {
        return MetaRow.fieldsExpireAtMillis(row) != MetaRow.NO_EXPIRY;
    }

    /** The same, a hash of which fields expire as any other hash. */
    static Payload withoutTimes(CommandBatch batch, byte[] row) {
        return of(batch, row, VERSION);
    }

    /** The same as {@link #of(CommandBatch, byte[])}, but null if it would have more than {@code most} bytes. */
    public static @Nullable Payload upTo(CommandBatch batch, byte[] row, long most, boolean forValkey) {
        if (MetaRow.type(row) == ValueType.STRING && Strings.length(row) > most) {
            return null; // it would be read whole first
        }
        try {
            return of(batch, row, version(row, forValkey), most);
        } catch (TooLargeException e) {
            return null;
        }
    }

    /**
     * Makes the payload of a value of any size and hands it on as it is made, so that none of it is kept; its bytes. A value that is not written
     * meanwhile has the same payload each time.
     */
    public static long stream(CommandBatch batch, byte[] row, boolean forValkey, RdbOutput output) throws IOException {
        Payload payload = new Payload(output);
        if (MetaRow.type(row) == ValueType.STRING && MetaRow.inRows(row)) {
            payload.string(batch, row);
            payload.finish(VERSION);
        } else {
            payload.write(version(row, forValkey), sink -> drain(batch, row, sink));
        }
        return payload.bytes;
    }

    /** A string that is as long as its chunks are not read at once. */
    private void string(CommandBatch batch, byte[] row) throws IOException {
        long length = Strings.length(row);
        add(ByteBuffer.allocate(6)
                .put((byte) 0)
                .put(LONG_LENGTH)
                .putInt(Math.toIntExact(length))
                .flip());
        for (long from = 0; from < length; from += PIECE_BYTES) {
            int count = (int) Math.min(PIECE_BYTES, length - from);
            add(ByteBuffer.wrap(Strings.readRange(batch, row, from, count)));
        }
    }

    /** The payload of a stream as if it had no entries yet, with its groups, their consumers, and producers. */
    public static Payload ofGroups(CommandBatch batch, byte[] row) {
        return written(version(row), Long.MAX_VALUE, sink -> StoredValues.drainGroups(batch, 0, NO_NAME, row, sink));
    }

    private static Payload of(CommandBatch batch, byte[] row, int version) {
        return of(batch, row, version, Long.MAX_VALUE);
    }

    private static Payload of(CommandBatch batch, byte[] row, int version, long most) {
        return written(version, most, sink -> drain(batch, row, sink));
    }

    private static void drain(CommandBatch batch, byte[] row, EntrySink sink) throws IOException {
        StoredValues.drain(batch, 0, NO_NAME, MetaRow.withExpiry(row, MetaRow.NO_EXPIRY), sink);
    }

    private interface Value {
        void writeTo(EntrySink sink) throws IOException;
    }

    private static final class TooLargeException extends RuntimeException {
        private static final long serialVersionUID = 1;

        TooLargeException() {
            super("too large", null, false, false);
        }
    }

    private static Payload written(int version, long most, Value value) {
        Payload payload = new Payload(most);
        try {
            payload.write(version, value);
        } catch (IOException e) {
            throw new IllegalStateException("bytes in memory cannot fail", e);
        }
        return payload;
    }

    private void write(int version, Value value) throws IOException {
        RdbDialect dialect = switch (version) {
            case VERSION -> RdbDialect.COMMON;
            case VALKEY_VERSION -> RdbDialect.VALKEY_9;
            default -> RdbDialect.NEWEST;
        };
        RdbWriter writer = new RdbWriter(this::take, WRITING.withDialect(dialect));
        value.writeTo(writer);
        writer.flush();
        finish(version);
    }

    /** Bytes of all pieces. */
    public long bytes() {
        return bytes;
    }

    /** The pieces, each to be read from its position to its limit. */
    public List<ByteBuffer> pieces() {
        return pieces;
    }

    /** All of it; for values that fit into an array. */
    public byte[] toArray() {
        ByteBuffer all = ByteBuffer.allocate(Math.toIntExact(bytes));
        pieces.forEach(piece -> all.put(piece.duplicate()));
        return all.array();
    }

    private void take(ByteBuffer more) throws IOException {
        if (seen > most) {
            throw new TooLargeException();
        }
        while (more.hasRemaining()) {
            boolean left = seen < SELECTION_BYTES || seen == SELECTION_BYTES + 1; // the selection, the name's length
            if (left) {
                more.get();
                seen++;
            } else if (seen == SELECTION_BYTES) {
                add(more.slice(more.position(), 1));
                more.get();
                seen++;
            } else {
                seen += more.remaining();
                add(more);
            }
        }
    }

    private void add(ByteBuffer more) throws IOException {
        while (more.hasRemaining()) {
            if (!last.hasRemaining()) {
                close();
                last = ByteBuffer.allocate(PIECE_BYTES);
            }
            int count = Math.min(more.remaining(), last.remaining());
            last.put(more.slice(more.position(), count));
            more.position(more.position() + count);
        }
    }

    private void close() throws IOException {
        crc = Crc64.update(crc, last.array(), 0, last.position());
        bytes += last.position();
        output.write(last.flip());
    }

    private void finish(int version) throws IOException {
        add(ByteBuffer.allocate(2)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putShort((short) version)
                .flip());
        close();
        ByteBuffer sum = ByteBuffer.allocate(FOOTER_BYTES - 2).order(ByteOrder.LITTLE_ENDIAN);
        sum.putLong(crc).flip();
        bytes += sum.remaining();
        output.write(sum);
    }
}
