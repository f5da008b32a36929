package io.cairn.engine.types.stream;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Function;

/**
 * Sends a stored stream to an entry sink, row by row.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class StreamDrain {
    private final RowView view;
    private final EntrySink sink;
    private final long version;
    private final boolean hasEntries;
    private final Set<ByteBuffer> nackedIn = new HashSet<>();

    private StreamDrain(RowView view, EntrySink sink, long version, boolean hasEntries) {
        this.view = view;
        this.sink = sink;
        this.version = version;
        this.hasEntries = hasEntries;
    }

    static void drain(int db, byte[] key, byte[] row, RowView view, EntrySink sink) throws IOException {
        StreamPart.State state = StreamMeta.state(row);
        StreamDrain drain = new StreamDrain(view, sink, MetaRow.version(row), true);
        ProducerState producers = StreamMeta.producers(row);
        boolean hasProducers = !producers.equals(ProducerState.NONE);
        if (sink.wantsMissingEntries() && (state.groups() > 0 || hasProducers)) {
            drain.missingEntries(db, key, state, StreamRows.PENDING, cursor -> StreamRows.id(cursor.key()));
            drain.missingEntries(
                    db, key, state, StreamRows.ORDER, cursor -> messageId(ByteBuffer.wrap(cursor.value())));
        }
        sink.begin(db, key, MetaRow.expireAtMillis(row), ValueType.STREAM, state.length());
        if (state.groups() > 0) {
            drain.findNacked();
        }
        sink.part(new StreamPart.Head(StreamMeta.widestBytes(row), drain.isPlain(state), hasProducers, drain.nackedIn));
        drain.entries(state);
        sink.part(state);
        drain.groups(state);
        if (hasProducers) {
            drain.producers(producers);
        }
        sink.end();
    }

    /** Sends the groups, consumers and producers as those of a stream that never had entries or pending entries. */
    static void drainGroups(int db, byte[] key, byte[] row, RowView view, EntrySink sink) throws IOException {
        StreamPart.State state = StreamMeta.state(row);
        StreamDrain drain = new StreamDrain(view, sink, MetaRow.version(row), false);
        ProducerState producers = StreamMeta.producers(row);
        boolean hasProducers = !producers.equals(ProducerState.NONE);
        sink.begin(db, key, MetaRow.NO_EXPIRY, ValueType.STREAM, 0);
        sink.part(new StreamPart.Head(0, false, hasProducers));
        sink.part(new StreamPart.State(0, StreamId.ZERO, StreamId.ZERO, StreamId.ZERO, 0, state.groups()));
        drain.groups(state);
        if (hasProducers) {
            drain.producers(producers);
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
                if (isTrimmed || view.get(Family.ROWS, StreamRows.entryKey(version, id), ReadMode.DISK) == null) {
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
                sink.part(new StreamPart.Entry(StreamRows.id(cursor.key()), StreamRows.words(cursor.value())));
                sent++;
            }
        }
        expect("entries", state.length(), sent);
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
        byte[] scope = StreamRows.scope(version, StreamRows.PENDING, name);
        long sent = 0;
        try (RowCursor cursor = pending(scope)) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                byte[] value = cursor.value();
                sink.part(new StreamPart.Pending(
                        StreamRows.id(cursor.key()), StreamRows.deliveredMillis(value), StreamRows.deliveries(value)));
                sent++;
            }
        }
        expect("pending entries", pending, sent);
        sink.part(new StreamPart.Consumers(consumers));
        scope = StreamRows.scope(version, StreamRows.CONSUMER, name);
        sent = 0;
        try (RowCursor cursor = cursor(scope, StreamRows.prefixEnd(scope))) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                byte[] key = cursor.key();
                consumer(name, Arrays.copyOfRange(key, scope.length, key.length), cursor.value());
                sent++;
            }
        }
        expect("consumers", consumers, sent);
        if (nackedIn.contains(ByteBuffer.wrap(name))) {
            try (RowCursor cursor = pending(StreamRows.scope(version, StreamRows.QUEUED, name))) {
                for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                    sink.part(new StreamPart.Nacked(StreamRows.id(cursor.key())));
                }
            }
        }
    }

    private void consumer(byte[] group, byte[] name, byte[] row) throws IOException {
        StreamConsumer consumer = new StreamConsumer(name, row);
        long pending = pending(consumer.pending());
        sink.part(new StreamPart.Consumer(name, consumer.seenMillis(), consumer.activeMillis(), pending));
        byte[] scope = StreamRows.claims(version, group, name);
        long sent = 0;
        try (RowCursor cursor = pending(scope)) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                sink.part(new StreamPart.Claimed(StreamRows.id(cursor.key())));
                sent++;
            }
        }
        expect("entries of a consumer", pending, sent);
    }

    private long pending(long counted) {
        return hasEntries ? counted : 0;
    }

    private RowCursor pending(byte[] scope) {
        return cursor(scope, hasEntries ? StreamRows.prefixEnd(scope) : scope);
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
        byte[] scope = StreamRows.scope(version, StreamRows.ORDER, name);
        long sent = 0;
        try (RowCursor cursor = cursor(scope, StreamRows.prefixEnd(scope))) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                ByteBuffer row = ByteBuffer.wrap(cursor.value());
                StreamId id = messageId(row);
                byte[] message = new byte[row.remaining()];
                row.get(message);
                sink.part(new StreamPart.Message(message, id));
                sent++;
            }
        }
        expect("messages of a producer", messages, sent);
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
