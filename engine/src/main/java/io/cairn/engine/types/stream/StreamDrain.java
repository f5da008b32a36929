package io.cairn.engine.types.stream;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.types.element.Packed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Sends a stored stream to an entry sink, row by row. All groups, consumers and producers share one cursor per kind of row.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class StreamDrain implements AutoCloseable {
    private final RowView view;
    private final EntrySink sink;
    private final long version;
    private final boolean hasEntries;
    private final Set<ByteBuffer> nackedIn = new HashSet<>();
    private final Map<Byte, RowCursor> cursors = new HashMap<>();

    private StreamDrain(RowView view, EntrySink sink, long version, boolean hasEntries) {
        this.view = view;
        this.sink = sink;
        this.version = version;
        this.hasEntries = hasEntries;
    }

    static void drain(int db, byte[] key, byte[] row, RowView view, EntrySink sink) throws IOException {
        try (StreamDrain drain = new StreamDrain(view, sink, MetaRow.version(row), true)) {
            drain.all(db, key, row);
        }
    }

    private void all(int db, byte[] key, byte[] row) throws IOException {
        StreamPart.State state = StreamMeta.state(row);
        boolean hasProducers = StoredStream.hasProducers(row);
        if (sink.wantsMissingEntries() && (state.groups() > 0 || hasProducers)) {
            missingEntries(db, key, state, StreamRows.PENDING, cursor -> StreamRows.id(cursor.key()));
            missingEntries(db, key, state, StreamRows.ORDER, cursor -> messageId(ByteBuffer.wrap(cursor.value())));
        }
        sink.begin(db, key, MetaRow.expireAtMillis(row), ValueType.STREAM, state.length());
        if (state.groups() > 0) {
            findNacked();
        }
        sink.part(new StreamPart.Head(StreamMeta.widestBytes(row), isPlain(state), hasProducers, nackedIn));
        entries(state);
        sink.part(state);
        rest(row);
    }

    /** Sends the groups, consumers and producers as those of a stream that never had entries or pending entries. */
    static void drainGroups(int db, byte[] key, byte[] row, RowView view, EntrySink sink) throws IOException {
        long groups = StreamMeta.state(row).groups();
        sink.begin(db, key, MetaRow.NO_EXPIRY, ValueType.STREAM, 0);
        sink.part(new StreamPart.Head(0, false, StoredStream.hasProducers(row)));
        sink.part(new StreamPart.State(0, StreamId.ZERO, StreamId.ZERO, StreamId.ZERO, 0, groups));
        try (StreamDrain drain = new StreamDrain(view, sink, MetaRow.version(row), false)) {
            drain.rest(row);
        }
    }

    private void rest(byte[] row) throws IOException {
        groups(StreamMeta.state(row));
        if (StoredStream.hasProducers(row)) {
            producers(StreamMeta.producers(row));
        }
        sink.end();
    }

    /**
     * Announces the IDs in the rows of one kind that have no entry. The highest deleted ID cannot spare these reads, because
     * a stream from an RDB file before Redis 7 lacks it.
     */
    private void missingEntries(
            int db, byte[] key, StreamPart.State state, byte kind, Function<RowCursor, StreamId> idOf)
            throws IOException {
        try (RowCursor cursor = cursor(StreamRows.start(version, kind), StreamRows.end(version, kind))) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                StreamId id = idOf.apply(cursor);
                boolean isTrimmed = state.length() == 0 || id.isBefore(state.firstId());
                byte[] entryKey = StreamRows.entryKey(version, id);
                if (isTrimmed || LargeRows.length(() -> view.get(Family.ROWS, entryKey, ReadMode.DISK)) < 0) {
                    sink.missingEntry(db, key, id);
                }
            }
        }
    }

    private static StreamId messageId(ByteBuffer row) {
        return new StreamId(row.getLong(), row.getLong());
    }

    /** Finds the groups that have nacked entries, with one seek for each. */
    private void findNacked() {
        try (RowCursor cursor =
                cursor(StreamRows.start(version, StreamRows.QUEUED), StreamRows.end(version, StreamRows.QUEUED))) {
            cursor.seekToFirst();
            while (cursor.valid()) {
                byte[] group = StreamRows.scopeName(cursor.key());
                nackedIn.add(ByteBuffer.wrap(group));
                cursor.seek(StreamRows.prefixEnd(StreamRows.scope(version, StreamRows.QUEUED, group)));
            }
        }
    }

    private boolean isPlain(StreamPart.State state) {
        boolean plain = state.maxDeletedId().isZero() && state.entriesAdded() == state.length();
        if (state.groups() == 0) {
            return plain;
        }
        try (RowCursor cursor =
                cursor(StreamRows.start(version, StreamRows.GROUP), StreamRows.end(version, StreamRows.GROUP))) {
            for (cursor.seekToFirst(); plain && cursor.valid(); cursor.next()) {
                ByteBuffer row = ByteBuffer.wrap(cursor.value());
                StreamId lastId = new StreamId(row.getLong(), row.getLong());
                plain = row.getLong() == state.added(lastId);
            }
        }
        return plain;
    }

    private void entries(StreamPart.State state) throws IOException {
        long sent = 0;
        byte[] from = StreamRows.entryKey(version, state.firstId());
        try (RowCursor cursor = cursor(from, StreamRows.end(version, StreamRows.ENTRY))) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                sink.part(new StreamPart.Entry(StreamRows.id(cursor.key()), words(cursor.value())));
                sent++;
            }
        }
        expect("entries", state.length(), sent);
    }

    private static byte[][] words(byte[] value) {
        long overheadBytes = 2L * new Packed(value, 0).count() * StreamPart.Entry.WORD_BYTES;
        if (overheadBytes > LargeRows.THRESHOLD_BYTES) { // a reservation counts twice
            LargeRows.reading((int) Math.min(Integer.MAX_VALUE, value.length + overheadBytes / 2));
        }
        return StreamRows.words(value);
    }

    private void groups(StreamPart.State state) throws IOException {
        if (state.groups() == 0) {
            return;
        }
        long groups = 0;
        try (RowCursor cursor =
                cursor(StreamRows.start(version, StreamRows.GROUP), StreamRows.end(version, StreamRows.GROUP))) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                group(StreamRows.groupName(cursor.key()), ByteBuffer.wrap(cursor.value()));
                groups++;
            }
        }
        expect("groups", state.groups(), groups);
    }

    private void group(byte[] name, ByteBuffer row) throws IOException {
        StreamId lastId = new StreamId(row.getLong(), row.getLong());
        long entriesRead = row.getLong();
        long pending = pending(row.getLong());
        long consumers = row.getLong();
        sink.part(new StreamPart.Group(name, lastId, entriesRead, pending));
        scan(
                "pending entries",
                pending,
                StreamRows.scope(version, StreamRows.PENDING, name),
                (key, value) -> sink.part(new StreamPart.Pending(
                        StreamRows.id(key), StreamRows.deliveredMillis(value), StreamRows.deliveries(value))));
        sink.part(new StreamPart.Consumers(consumers));
        byte[] scope = StreamRows.scope(version, StreamRows.CONSUMER, name);
        scan(
                "consumers",
                consumers,
                scope,
                (key, value) -> consumer(name, Arrays.copyOfRange(key, scope.length, key.length), value));
        if (nackedIn.contains(ByteBuffer.wrap(name))) {
            scan(
                    StreamRows.scope(version, StreamRows.QUEUED, name),
                    (key, _) -> sink.part(new StreamPart.Nacked(StreamRows.id(key))));
        }
    }

    private void consumer(byte[] group, byte[] name, byte[] row) throws IOException {
        StreamConsumer consumer = new StreamConsumer(name, row);
        long pending = pending(consumer.pending());
        sink.part(new StreamPart.Consumer(name, consumer.seenMillis(), consumer.activeMillis(), pending));
        scan(
                "entries of a consumer",
                pending,
                StreamRows.claims(version, group, name),
                (key, _) -> sink.part(new StreamPart.Claimed(StreamRows.id(key))));
    }

    private long pending(long counted) {
        return hasEntries ? counted : 0;
    }

    private void producers(ProducerState state) throws IOException {
        sink.part(new StreamPart.Producers(state.durationSeconds(), state.max(), state.producers()));
        long sent = 0;
        byte[] from = StreamRows.start(version, StreamRows.PRODUCER);
        try (RowCursor cursor = cursor(from, StreamRows.end(version, StreamRows.PRODUCER))) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                ByteBuffer row = ByteBuffer.wrap(cursor.value());
                long messages = -row.getLong() + row.getLong();
                producer(StreamRows.groupName(cursor.key()), messages);
                sent++;
            }
        }
        expect("producers", state.producers(), sent);
        sink.part(new StreamPart.Sent(state.added(), state.duplicates()));
    }

    private void producer(byte[] name, long messages) throws IOException {
        sink.part(new StreamPart.Producer(name, messages));
        scan("messages of a producer", messages, StreamRows.scope(version, StreamRows.ORDER, name), (_, value) -> {
            ByteBuffer row = ByteBuffer.wrap(value);
            StreamId id = messageId(row);
            sink.part(new StreamPart.Message(Arrays.copyOfRange(value, row.position(), value.length), id));
        });
    }

    private interface RowVisitor {
        void visit(byte[] key, byte[] value) throws IOException;
    }

    /** Visits the rows with a prefix, whose number is known. */
    private void scan(String what, long counted, byte[] scope, RowVisitor visitor) throws IOException {
        expect(what, counted, counted == 0 ? 0 : scan(scope, visitor));
    }

    /** Visits the rows with a prefix, and returns their number. */
    private long scan(byte[] scope, RowVisitor visitor) throws IOException {
        RowCursor cursor = cursors.get(scope[StreamRows.KIND_AT]);
        if (cursor == null) {
            byte kind = scope[StreamRows.KIND_AT];
            cursor = cursor(StreamRows.start(version, kind), StreamRows.end(version, kind));
            cursors.put(kind, cursor);
            cursor.seek(scope);
        } else if (!isWithin(cursor, scope)) { // otherwise the previous scope has ended at the start of this one
            cursor.seek(scope);
        }
        long rows = 0;
        for (; isWithin(cursor, scope); cursor.next(), rows++) {
            visitor.visit(cursor.key(), cursor.value());
        }
        return rows;
    }

    private static boolean isWithin(RowCursor cursor, byte[] scope) {
        return cursor.valid()
                && cursor.key().length >= scope.length
                && Arrays.equals(cursor.key(), 0, scope.length, scope, 0, scope.length);
    }

    @Override
    public void close() {
        cursors.values().forEach(RowCursor::close);
    }

    private RowCursor cursor(byte[] from, byte[] to) {
        return view.cursor(Family.ROWS, from, to, ReadMode.DISK);
    }

    private void expect(String what, long counted, long found) {
        if (counted != found) {
            throw new CorruptStoreException(
                    "stream of version " + version + " has " + found + " " + what + " but a count of " + counted);
        }
    }
}
