package io.cairn.snapshot.rdb;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.snapshot.digest.Fingerprint;
import io.cairn.snapshot.digest.KeyText;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a stream of RDB type 15, 19, 21, 26 or 27. {@link StreamWriter} has the grammar. Type 21 adds an active time for
 * each consumer, and type 26 adds the idempotent producer state, which lets producers retry messages:
 *
 * <pre>
 *   producers := duration max-size count ( producer count ( message-id millis sequence ){count} ){count}
 *                added duplicates
 * </pre>
 *
 * <p>Type 27 adds the nacked entries of each group after its consumers: a count, and raw IDs in the order of release.
 *
 * <p>Stored entry counts are ignored in favor of the actual entries, because Redis has written wrong counts.
 *
 * <p>All parts are passed to the sink as they are read. Hash sums over both sides verify that each pending entry of a
 * group either belongs to one of its consumers or is nacked.
 */
final class StreamReader {
    private static final int DELETED = 1;
    private static final int SAME_FIELDS = 2;
    private static final int ID_BYTES = 16;
    private static final long DURATION_MAX = 86_400;

    private final RdbSource source;
    private final EntrySink sink;
    private final Duplicates names;
    private final Fingerprint fingerprint = new Fingerprint();
    private long entries;
    private StreamId firstId = StreamId.ZERO;
    private StreamId lastId = StreamId.ZERO;
    private long sumHigh;
    private long sumLow;

    StreamReader(RdbSource source, EntrySink sink, Duplicates names) {
        this.source = source;
        this.sink = sink;
        this.names = names;
    }

    void read(int type, int db, byte[] key, long expireAtMillis) throws IOException, BadEncodingException {
        entries = 0;
        firstId = StreamId.ZERO;
        lastId = StreamId.ZERO;
        long nodes = source.length();
        sink.begin(db, key, expireAtMillis, ValueType.STREAM, EntrySink.UNKNOWN_COUNT);
        for (long i = 0; i < nodes; i++) {
            send(node());
            source.release();
        }
        StreamPart.State state = state(type);
        sink.part(state);
        for (long i = 0; i < state.groups(); i++) {
            group(type, state, i);
        }
        if (type >= RdbCodes.TYPE_STREAM_4) {
            producers();
        }
        sink.end();
    }

    private void producers() throws IOException, BadEncodingException {
        StreamPart.Producers producers = new StreamPart.Producers(source.length(), source.length(), source.length());
        if (producers.durationSeconds() < 1 || producers.durationSeconds() > DURATION_MAX || producers.max() < 1) {
            throw new BadEncodingException("invalid producer settings: stream tracks " + producers.max()
                    + " messages for " + producers.durationSeconds() + " seconds");
        }
        sink.part(producers);
        for (long i = 1; i <= producers.count(); i++) {
            byte[] name = source.string();
            checkNew(-1, name, "producer");
            long messages = source.length();
            if (messages > 0) {
                sink.part(new StreamPart.Producer(name, messages));
            } // a producer whose messages have all expired is dropped
            for (; messages > 0; messages--) {
                byte[] message = source.string();
                checkNew(-1 - i, message, "message");
                sink.part(new StreamPart.Message(message, numbers()));
            }
        }
        sink.part(new StreamPart.Sent(source.length(), source.length()));
    }

    // ---- entries

    private void send(StreamPart.@Nullable Entry entry) throws IOException {
        if (entry != null) {
            sink.part(entry);
        }
    }

    /** Sends the entries of a node but its last, which the caller sends when the listpack is no longer on the heap. */
    private StreamPart.@Nullable Entry node() throws IOException, BadEncodingException {
        byte[] id = source.string();
        if (id.length != ID_BYTES) {
            throw new BadEncodingException("stream node with an id of " + id.length + " bytes");
        }
        StreamId master = id(id);
        Listpack listpack = source.listpack();
        listpack.nextNumber(); // number of live entries
        listpack.nextNumber(); // number of deleted entries
        int fieldCount = count(listpack.nextNumber(), listpack.left());
        source.reserve((long) StreamPart.Entry.WORD_BYTES * listpack.left() / 2); // a reservation counts twice
        byte[][] fields = new byte[fieldCount][];
        for (int i = 0; i < fields.length; i++) {
            fields[i] = listpack.nextElement();
        }
        expectNumber(listpack, 0);
        StreamPart.Entry last = null;
        while (listpack.left() > 0) {
            send(last);
            last = entry(master, fields, listpack);
        }
        return last;
    }

    /** Reads an entry, and returns null if it is deleted. */
    private StreamPart.@Nullable Entry entry(StreamId master, byte[][] fields, Listpack listpack)
            throws IOException, BadEncodingException {
        long flags = listpack.nextNumber();
        if ((flags & ~(DELETED | SAME_FIELDS)) != 0) {
            throw new BadEncodingException("stream entry with flags=" + flags);
        }
        StreamId id = new StreamId(master.millis() + listpack.nextNumber(), master.sequence() + listpack.nextNumber());
        boolean same = (flags & SAME_FIELDS) != 0;
        int pairs = same ? fields.length : count(listpack.nextNumber(), listpack.left() / 2);
        byte[][] words = new byte[2 * pairs][];
        for (int i = 0; i < words.length; i++) {
            words[i] = same && i % 2 == 0 ? fields[i / 2] : listpack.nextElement();
        }
        expectNumber(listpack, same ? pairs + 3 : words.length + 4);
        if ((flags & DELETED) != 0) {
            return null;
        }
        if (pairs == 0) {
            throw new BadEncodingException("stream entry without fields: " + id);
        }
        if (!id.isAfter(lastId)) {
            throw new BadEncodingException("stream entry " + id + " is not greater than the previous id " + lastId);
        }
        firstId = entries == 0 ? id : firstId;
        lastId = id;
        entries++;
        return new StreamPart.Entry(id, words);
    }

    private static int count(long stated, int max) throws BadEncodingException {
        if (stated < 0 || stated > max) {
            throw new BadEncodingException("stream entry declares " + stated + " fields");
        }
        return (int) stated;
    }

    private static void expectNumber(Listpack listpack, long expected) throws BadEncodingException {
        long found = listpack.nextNumber();
        if (found != expected) {
            throw new BadEncodingException("stream entry ends with " + found + " instead of " + expected);
        }
    }

    // ---- metadata and consumer groups

    private StreamPart.State state(int type) throws IOException, BadEncodingException {
        source.length();
        StreamId last = numbers();
        if (last.isBefore(lastId)) {
            throw new BadEncodingException("stream with an entry " + lastId + " greater than its last id " + last);
        }
        StreamId deleted = StreamId.ZERO;
        long added = entries;
        if (type != RdbCodes.TYPE_STREAM) {
            numbers(); // the first entry's id
            deleted = numbers();
            added = Math.max(entries, source.number());
        }
        return new StreamPart.State(entries, last, firstId, deleted, added, source.length());
    }

    private void group(int type, StreamPart.State state, long index) throws IOException, BadEncodingException {
        byte[] name = source.string();
        checkNew(0, name, "group");
        StreamId last = numbers();
        long read = type == RdbCodes.TYPE_STREAM ? state.added(last) : source.number();
        long pending = source.length();
        sink.part(new StreamPart.Group(name, last, read, pending));
        sumHigh = 0;
        sumLow = 0;
        StreamId before = StreamId.ZERO;
        for (long i = 0; i < pending; i++) {
            StreamId id = ascending(i, before);
            before = id;
            long millis = source.longLittleEndian();
            sink.part(new StreamPart.Pending(id, millis, source.length()));
            sum(id, 1);
        }
        consumers(type, index, pending);
    }

    private void consumers(int type, long group, long pending) throws IOException, BadEncodingException {
        long count = source.length();
        sink.part(new StreamPart.Consumers(count));
        long claimed = 0;
        for (long i = 0; i < count; i++) {
            byte[] name = source.string();
            checkNew(group + 1, name, "consumer");
            long seenMillis = source.longLittleEndian();
            long activeMillis = type >= RdbCodes.TYPE_STREAM_3 ? source.longLittleEndian() : seenMillis;
            long claims = source.length();
            claimed += claims;
            if (claimed > pending) {
                throw new BadEncodingException(
                        "consumers have more pending entries than the " + pending + " of their group");
            }
            sink.part(new StreamPart.Consumer(name, seenMillis, activeMillis, claims));
            StreamId before = StreamId.ZERO;
            for (long j = 0; j < claims; j++) {
                StreamId id = ascending(j, before);
                before = id;
                sum(id, -1);
                sink.part(new StreamPart.Claimed(id));
            }
        }
        for (long left = type >= RdbCodes.TYPE_STREAM_5 ? source.length() : 0; left > 0; left--) {
            if (++claimed > pending) {
                throw new BadEncodingException(
                        "a group has more nacked entries than pending entries without a consumer");
            }
            StreamId id = id(source.bytes(ID_BYTES));
            sum(id, -1);
            sink.part(new StreamPart.Nacked(id));
        }
        if (claimed != pending || (sumHigh | sumLow) != 0) {
            throw new BadEncodingException("the pending entries of a group do not match those of its consumers");
        }
    }

    private StreamId ascending(long index, StreamId before) throws IOException, BadEncodingException {
        StreamId id = id(source.bytes(ID_BYTES));
        if (index > 0 && !id.isAfter(before)) {
            throw new BadEncodingException("pending entry " + id + " is not greater than the previous id " + before);
        }
        return id;
    }

    private void sum(StreamId id, int sign) {
        fingerprint.reset(0).add(id.millis()).add(id.sequence()).finish();
        sumHigh += sign * fingerprint.high();
        sumLow += sign * fingerprint.low();
    }

    private void checkNew(long scope, byte[] name, String what) throws BadEncodingException {
        byte[] scoped = ByteBuffer.allocate(Long.BYTES + name.length)
                .putLong(scope)
                .put(name)
                .array();
        if (!names.add(scoped)) {
            throw new BadEncodingException(what + " is a duplicate: " + KeyText.of(name));
        }
        source.release(); // so that the names of one stream do not add up to one element
    }

    private static StreamId id(byte[] bytes) {
        ByteBuffer id = ByteBuffer.wrap(bytes);
        return new StreamId(id.getLong(), id.getLong());
    }

    private StreamId numbers() throws IOException {
        return new StreamId(source.number(), source.number());
    }
}
