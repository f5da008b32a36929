package io.cairn.server.command.keys;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.BatchNeeds;
import io.cairn.engine.keyspace.batch.BatchTooLargeException;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.KeyAccessStats;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.rows.ElementHeap;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.types.DataTypes;
import io.cairn.engine.types.ValueBuilder;
import io.cairn.engine.types.element.ElementCursor;
import io.cairn.engine.types.hash.HashEdit;
import io.cairn.engine.types.hash.Hashes;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Expiry;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import io.cairn.snapshot.rdb.Crc64;
import io.cairn.snapshot.rdb.ElementTooLargeException;
import io.cairn.snapshot.rdb.RdbException;
import io.cairn.snapshot.rdb.RdbInput;
import io.cairn.snapshot.rdb.RdbReadOptions;
import io.cairn.snapshot.rdb.RdbReader;
import io.cairn.snapshot.rdb.UnsupportedRdbContentException;
import io.cairn.snapshot.rdb.UnsupportedRdbTypeException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * DUMP and RESTORE: a single value in the RDB encoding.
 *
 * <p><i>Thread-safe.</i>
 */
final class Dumps {
    private static final Logger LOG = LoggerFactory.getLogger(Dumps.class);
    private static final AtomicBoolean HAS_WARNED = new AtomicBoolean();

    private static final byte[] DEL = "DEL".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] ABSTTL = "ABSTTL".getBytes(StandardCharsets.US_ASCII);

    /** The newest RDB version and value type that Redis 7.0, and therefore every supported replica, reads. */
    private static final short PORTABLE_VERSION = 10;

    private static final int LAST_PORTABLE_TYPE = 19;

    private static final int FOOTER_BYTES = 10;
    private static final int CRC_BYTES = 8;
    private static final int BUFFER_BYTES = 8 << 10;

    /** The heap holds three copies: the value, the chunks of the payload and the assembled payload. */
    private static final int COPIES = 3;

    /** A payload up to this size is built without reserving heap. */
    private static final int SMALL_BYTES = 256 << 10;

    /** A payload is one array. The margin is for the error of the estimate. */
    private static final long MAX_PAYLOAD_BYTES = Integer.MAX_VALUE - (1 << 20);

    private static final int MAX_FREQ = 255;
    private static final RdbReadOptions READING =
            RdbReadOptions.DEFAULT.withChecksum(false).withBufferBytes(BUFFER_BYTES);

    /** For a short payload, clearing the larger buffer would be a good part of the work. */
    private static final RdbReadOptions SHORT_READING = READING.withBufferBytes(512);

    private Dumps() {}

    // ---- DUMP

    static Reply dump(Call call) {
        byte[] row = call.batch().read(call.db(), call.arg(1));
        return row == null ? Reply.NULL : Reply.bulk(encode(call, row));
    }

    private static byte[] encode(Call call, byte[] row) {
        BatchNeeds needs = call.batch().needs();
        long heldBytes = needs.heldBytes(); // The large rows that an attempt has read are garbage afterwards.
        Payload small = Payload.upTo(call.batch(), row, SMALL_BYTES, false);
        if (small != null) {
            return small.toArray();
        }
        if (!call.batch().mayWaitForDisk()) {
            throw WouldBlockException.INSTANCE;
        }
        needs.heldBytes(heldBytes);
        long bytes = bytes(call.batch(), row);
        long rowBytes = needs.heldBytes() - heldBytes;
        needs.heldBytes(heldBytes);
        needs.requireHeap(Math.max(COPIES * bytes, rowBytes + bytes)); // the latter if the payload is compressed
        require(bytes <= MAX_PAYLOAD_BYTES, "ERR the value is too large for a DUMP payload");
        LongConsumer outer = LargeRows.ask(_ -> {});
        try {
            return Payload.of(call.batch(), row).toArray();
        } finally {
            LargeRows.ask(outer);
        }
    }

    /** The approximate payload size. For a collection, the only way to find it is to serialize and discard it. */
    private static long bytes(CommandBatch batch, byte[] row) {
        long known = DataTypes.of(row).bytes(row);
        try {
            return known >= 0
                    ? known
                    : Payload.stream(batch, row, false, false, chunk -> {}).bytes();
        } catch (IOException e) {
            throw new IllegalStateException("unexpected I/O error on an in-memory buffer", e);
        }
    }

    // ---- RESTORE

    /** The options that follow the payload. */
    private record Options(boolean replace, boolean absolute, long idleSeconds, int frequency) {
        static Options parse(Call call) {
            boolean replace = false;
            boolean absolute = false;
            long idle = -1;
            int freq = -1;
            for (int at = 4; at < call.count(); at++) {
                boolean hasValue = at + 1 < call.count();
                if (call.is(at, "replace")) {
                    replace = true;
                } else if (call.is(at, "absttl")) {
                    absolute = true;
                } else if (call.is(at, "idletime") && hasValue && freq < 0) {
                    idle = call.integer(++at);
                    require(idle >= 0, "ERR Invalid IDLETIME value, must be >= 0");
                } else if (call.is(at, "freq") && hasValue && idle < 0) {
                    long value = call.integer(++at);
                    require(value >= 0 && value <= MAX_FREQ, "ERR Invalid FREQ value, must be >= 0 and <= 255");
                    freq = (int) value;
                } else {
                    throw CommandException.syntax();
                }
            }
            return new Options(replace, absolute, idle, freq);
        }
    }

    private static void require(boolean holds, String error) {
        if (!holds) {
            throw new CommandException(error);
        }
    }

    static Reply restore(Call call) {
        Options options = Options.parse(call);
        CommandBatch batch = call.batch();
        byte[] key = call.arg(1);
        byte[] before = batch.writeHead(call.db(), key);
        boolean exists = before != null;
        require(!exists || options.replace(), "BUSYKEY Target key name already exists.");
        long ttl = call.integer(2);
        if (ttl < 0 && call.caller() == null) {
            ttl = 1; // on a Redis primary, an overflowing TTL yields a key that has already expired
        }
        require(ttl >= 0, "ERR Invalid TTL value, must be >= 0");
        byte[] payload = call.arg(3);
        require(hasValidFooter(payload), "ERR DUMP payload version or checksum are wrong");
        long dueMillis = ttl == 0 ? MetaRow.NO_EXPIRY : options.absolute() ? ttl : ttl + batch.nowMillis();
        if (ttl != 0 && dueMillis < 0) {
            throw Expiry.invalid("restore");
        }
        RdbReader reader = new RdbReader(
                RdbInput.from(ByteBuffer.wrap(payload, 0, payload.length - FOOTER_BYTES)),
                payload.length <= SHORT_READING.bufferBytes() ? SHORT_READING : READING);
        byte[] row = value(call, reader, payload);
        if (ValueType.modules().contains(MetaRow.type(row))) {
            call.requireCapacity(DataTypes.of(row).bytes(row));
        }
        if (ttl != 0 && batch.mode().expiresImmediately(dueMillis)) {
            batch.set(call.db(), key, null);
            if (exists) {
                call.notifyDeleted(key);
                call.propagate(DEL, key);
            }
            return Reply.OK;
        }
        batch.set(call.db(), key, null); // it counts as a new key even if it replaces one
        batch.set(call.db(), key, MetaRow.withExpiry(row, dueMillis));
        if (options.idleSeconds() >= 0 || options.frequency() >= 0) {
            new KeyAccessStats(batch).restored(call.db(), key, options.idleSeconds(), options.frequency());
        }
        call.notify(Event.GENERIC, "restore", key);
        call.notifyOverwritten(call.db(), key, before, MetaRow.type(row));
        if (Payload.isTimed(row) && !batch.mode().isStreaming()) {
            propagateTimed(call, row, dueMillis);
        } else {
            byte[][] effect = call.args().clone();
            effect[3] = batch.mode().isStreaming()
                    ? payload
                    : reader.hasOnlyPortableListpacks() ? portable(call, payload, row) : withLongBackLength(call, row);
            call.propagate(ttl != 0 && !options.absolute() ? withAbsoluteTime(effect, dueMillis) : effect);
        }
        return Reply.OK;
    }

    /**
     * The payload to log. A replica rejects one of a newer RDB version or of the other fork, and Valkey 9.1 one without
     * a checksum; it would then lack the key.
     */
    private static byte[] portable(Call call, byte[] payload, byte[] row) {
        int footer = payload.length - FOOTER_BYTES;
        int checksum = payload.length - CRC_BYTES;
        ByteBuffer given = ByteBuffer.wrap(payload).order(ByteOrder.LITTLE_ENDIAN);
        if (given.getShort(footer) <= PORTABLE_VERSION && given.getLong(checksum) != 0) {
            return payload;
        }
        if ((payload[0] & 0xFF) > LAST_PORTABLE_TYPE) {
            return encode(call, row);
        }
        call.batch().needs().requireHeap(payload.length);
        byte[] copy = payload.clone();
        ByteBuffer relabeled = ByteBuffer.wrap(copy).order(ByteOrder.LITTLE_ENDIAN);
        relabeled.putShort(footer, PORTABLE_VERSION);
        relabeled.putLong(checksum, Crc64.update(0, copy, 0, checksum));
        return copy;
    }

    /**
     * The payload to log for one whose listpacks only some releases read. Only a stream still has listpacks afterwards.
     * Commands cannot take its place, because they would lose the pending entries that were deleted from the stream.
     */
    private static byte[] withLongBackLength(Call call, byte[] row) {
        if (MetaRow.type(row) == ValueType.STREAM && !HAS_WARNED.getAndSet(true)) {
            LOG.warn("RESTORE of a stream is replicated in a form that Redis 8.8 and 8.10 and Valkey 9.1 cannot read;"
                    + " such replicas need a full resync, also after further cases, which are not logged");
        }
        return encode(call, row);
    }

    /** Logs the hash without field expiration times, which every replica can load, followed by HPEXPIREAT commands. */
    private static void propagateTimed(Call call, byte[] row, long dueMillis) {
        byte[] due = Numbers.bytes(Math.max(dueMillis, 0));
        call.propagate(
                call.arg(0),
                call.arg(1),
                due,
                Payload.withoutTimes(call.batch(), row).toArray(),
                ascii("REPLACE"),
                ABSTTL);
        Map<Long, List<byte[]>> byTime = new TreeMap<>();
        try (ElementCursor fields = Hashes.cursorOverAll(call.batch(), row)) {
            while (fields.next()) {
                byte[] field = fields.element().member();
                long at = Hashes.expiry(call.batch(), row, field);
                if (at != HashEdit.NEVER) {
                    call.keep(field);
                    byTime.computeIfAbsent(at, k -> new ArrayList<>()).add(field);
                }
            }
        }
        byTime.forEach((at, fields) -> {
            List<byte[]> effect = new ArrayList<>(List.of(
                    ascii("HPEXPIREAT"),
                    call.arg(1),
                    Numbers.bytes(at),
                    ascii("FIELDS"),
                    Numbers.bytes(fields.size())));
            effect.addAll(fields);
            call.propagateElements(effect.toArray(new byte[0][]));
        });
    }

    private static byte[][] withAbsoluteTime(byte[][] args, long dueMillis) {
        byte[][] effect = Arrays.copyOf(args, args.length + 1);
        effect[2] = Numbers.bytes(dueMillis);
        effect[args.length] = ABSTTL;
        return effect;
    }

    /** A checksum of 0 means that the payload has none. */
    private static boolean hasValidFooter(byte[] payload) {
        if (payload.length < FOOTER_BYTES + 1) {
            return false;
        }
        ByteBuffer footer = ByteBuffer.wrap(payload).order(ByteOrder.LITTLE_ENDIAN);
        long stated = footer.getLong(payload.length - CRC_BYTES);
        return version(payload) <= RdbReader.MAX_VERSION
                && (stated == 0 || stated == Crc64.update(0, payload, 0, payload.length - CRC_BYTES));
    }

    private static int version(byte[] payload) {
        return ByteBuffer.wrap(payload).order(ByteOrder.LITTLE_ENDIAN).getShort(payload.length - FOOTER_BYTES) & 0xFFFF;
    }

    /** The meta row of the value in a payload, built in the batch. */
    private static byte[] value(Call call, RdbReader reader, byte[] payload) {
        int length = payload.length - FOOTER_BYTES;
        try (ValueBuilder builder = new ValueBuilder(call.batch(), length - 1)) {

            boolean whole = reader.readValue(version(payload), builder, builder::reserveForElement) == length;
            byte[] row = builder.row();
            if (!whole || row == null) {
                throw badFormat();
            }
            return row;
        } catch (UnsupportedRdbTypeException e) {
            throw new CommandException("ERR Bad data format: the value for key " + call.text(1)
                    + " is of a type that Cairn does not support: " + e.typeName() + " (RDB type " + e.type() + ")");
        } catch (ElementTooLargeException e) {
            throw new BatchTooLargeException(ElementHeap.MAX_BYTES);
        } catch (UnsupportedRdbContentException e) {
            throw new CommandException("ERR Bad data format: " + e.getMessage());
        } catch (RdbException e) {
            throw badFormat();
        } catch (IOException e) {
            throw new IllegalStateException("unexpected I/O error on an in-memory buffer", e);
        }
    }

    private static CommandException badFormat() {
        return new CommandException("ERR Bad data format");
    }
}
