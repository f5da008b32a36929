package io.cairn.engine.types.stream;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.engine.keyspace.state.OldestDeliveries;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.types.element.ElementRows;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group, as loaded by the current command. Pending entries change immediately, and {@link #store} writes the
 * rows of the group and its consumers.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class StreamGroup {
    /** The heap of an entry of {@link #known} and its key. */
    private static final long KNOWN_BYTES = 96;

    /** A longer visit of a consumer that has most of the entries scans those of the group, instead of looking up each. */
    private static final int LOOKUPS_BEFORE_SCAN = 256;

    private final StoredStream stream;
    private final byte[] name;
    private StreamId lastId;
    private long entriesRead;
    private long pending;
    private long consumerCount;
    private long nextNackNumber = -1; // -1 until it has been read
    private boolean changed;
    private final Map<ByteBuffer, StreamConsumer> known = new LinkedHashMap<>();
    private @Nullable HeapReservation ofKnown;

    StreamGroup(StoredStream stream, byte[] name, byte[] row) {
        this.stream = stream;
        this.name = name;
        ByteBuffer bytes = ByteBuffer.wrap(row);
        lastId = new StreamId(bytes.getLong(), bytes.getLong());
        entriesRead = bytes.getLong();
        pending = bytes.getLong();
        consumerCount = bytes.getLong();
    }

    /** Returns the group's name. */
    public byte[] name() {
        return name;
    }

    /** Returns the last delivered ID. */
    public StreamId lastId() {
        return lastId;
    }

    /** How many of the entries ever added were read, or {@code State.UNKNOWN}. */
    public long entriesRead() {
        return entriesRead;
    }

    /** Number of pending entries. */
    public long pending() {
        return pending;
    }

    /** Number of consumers. */
    public long consumerCount() {
        return consumerCount;
    }

    /** Sets the last delivered ID and the read count. */
    public void lastId(StreamId id, long read) {
        lastId = id;
        entriesRead = read;
        changed = true;
    }

    /** Writes the changed rows of the group and its consumers. */
    public void store() {
        for (StreamConsumer consumer : known.values()) {
            if (consumer.hasChanged()) {
                stream.batch.rows().put(Family.ROWS, consumerKey(consumer.name()), consumer.row());
            }
        }
        if (changed) {
            byte[] row = StreamRows.group(lastId, entriesRead, pending, consumerCount);
            stream.batch.rows().put(Family.ROWS, StreamRows.groupKey(stream.version, name), row);
        }
    }

    void destroy() {
        stream.batch.needs().expectRows(2 * pending + consumerCount);
        byte[] kinds = {
            StreamRows.CONSUMER,
            StreamRows.PENDING,
            StreamRows.CLAIMED,
            StreamRows.OWNER,
            StreamRows.NACKED,
            StreamRows.QUEUED
        };
        for (byte kind : kinds) {
            byte[] scope = StreamRows.scope(stream.version, kind, name);
            stream.deleteRows(scope, StreamRows.prefixEnd(scope), key -> {});
        }
        stream.batch.rows().delete(Family.ROWS, StreamRows.groupKey(stream.version, name));
    }

    // ---- consumers

    /** The consumer of that name, or null. */
    public @Nullable StreamConsumer consumer(byte[] consumer) {
        StreamConsumer found = known.get(ByteBuffer.wrap(consumer));
        if (found == null && consumerCount > 0) {
            byte[] row = stream.batch.rows().get(Family.ROWS, consumerKey(consumer));
            if (row != null) {
                reserveKnown(consumer);
                found = new StreamConsumer(consumer, row);
                known.put(ByteBuffer.wrap(consumer), found);
            }
        }
        return found;
    }

    private void reserveKnown(byte[] consumer) {
        if (ofKnown == null) {
            ofKnown = stream.batch.needs().gather(0);
        }
        ofKnown.addNew(KNOWN_BYTES + consumer.length);
    }

    /** Creates a consumer that does not exist yet. */
    public StreamConsumer createConsumer(byte[] consumer, long nowMillis) {
        StreamConsumer created =
                new StreamConsumer(consumer, StreamRows.consumer(nowMillis, StreamPart.Consumer.NEVER, 0));
        created.pending(0);
        known.put(ByteBuffer.wrap(consumer), created);
        consumerCount++;
        changed = true;
        return created;
    }

    /** Visits all stored consumers in the order of their names. */
    public void visitConsumers(Consumer<StreamConsumer> visitor) {
        byte[] scope = StreamRows.scope(stream.version, StreamRows.CONSUMER, name);
        try (RowCursor cursor = stream.batch.rows().cursor(Family.ROWS, scope, StreamRows.prefixEnd(scope))) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                byte[] key = cursor.key();
                visitor.accept(new StreamConsumer(Arrays.copyOfRange(key, scope.length, key.length), cursor.value()));
            }
        }
    }

    /** Deletes a consumer with its pending entries. */
    public void delete(StreamConsumer consumer) {
        stream.batch.needs().expectRows(2 * consumer.pending());
        byte[] claims = StreamRows.claims(stream.version, name, consumer.name());
        if (consumer.pending() > 0) {
            boolean hasOwnerRows = hasOwnerRows(); // spares a lookup of each entry
            stream.deleteRows(claims, StreamRows.prefixEnd(claims), claim -> {
                removePending(StreamRows.id(claim), hasOwnerRows);
                pending--;
            });
        }
        stream.batch.rows().delete(Family.ROWS, consumerKey(consumer.name()));
        known.remove(ByteBuffer.wrap(consumer.name()));
        consumerCount--;
        changed = true;
    }

    private boolean hasOwnerRows() {
        byte[] scope = StreamRows.scope(stream.version, StreamRows.OWNER, name);
        try (RowCursor cursor = stream.batch.rows().cursor(Family.ROWS, scope, StreamRows.prefixEnd(scope))) {
            cursor.seekToFirst();
            return cursor.valid();
        }
    }

    private byte[] consumerKey(byte[] consumer) {
        return StreamRows.consumerKey(stream.version, name, consumer);
    }

    // ---- pending entries

    /** The pending entry with this id, or null. */
    public @Nullable PendingEntry pending(StreamId id) {
        byte[] row = pending == 0 ? null : stream.batch.rows().get(Family.ROWS, key(StreamRows.PENDING, id));
        return row == null ? null : entry(id, row);
    }

    private PendingEntry entry(StreamId id, byte[] row) {
        boolean named = StreamRows.isNamed(row);
        byte[] consumer =
                named ? StreamRows.consumerOf(row) : stream.batch.rows().get(Family.ROWS, key(StreamRows.OWNER, id));
        long millis = StreamRows.deliveredMillis(row);
        if (consumer != null) {
            return new PendingEntry(id, consumer, millis, StreamRows.deliveries(row), named, PendingEntry.OWNED);
        }
        byte[] nacked = stream.batch.rows().get(Family.ROWS, key(StreamRows.NACKED, id));
        if (nacked == null) {
            throw new StorageException(
                    "stream of version " + stream.version + " has a pending entry without a consumer at " + id);
        }
        return new PendingEntry(
                id,
                ElementRows.NOTHING,
                millis,
                StreamRows.deliveries(row),
                false,
                ByteBuffer.wrap(nacked).getLong());
    }

    /**
     * Assigns a pending entry to a consumer.
     *
     * @param before the entry's previous state, or null if it was not pending
     */
    public void claim(
            @Nullable PendingEntry before, StreamId id, StreamConsumer consumer, long millis, long deliveries) {
        delivers(millis);
        boolean same = before != null && !before.isNacked() && Arrays.equals(before.consumer(), consumer.name());
        if (before != null && !same) {
            detach(before);
        }
        byte[] row = StreamRows.pending(millis, deliveries, consumer.name(), before == null || !same || before.named());
        if (before == null) {
            stream.batch.rows().putNew(Family.ROWS, key(StreamRows.PENDING, id), row);
        } else {
            stream.batch.rows().put(Family.ROWS, key(StreamRows.PENDING, id), row);
        }
        if (!same) {
            stream.batch.rows().putNew(Family.ROWS, claimKey(id, consumer.name()), ElementRows.NOTHING);
            consumer.pending(1);
        }
        if (before == null) {
            pending++;
            changed = true;
        }
    }

    /**
     * Takes a pending entry from its consumer, and puts it after the group's other nacked entries.
     *
     * @param before the entry's previous state, or null if it was not pending
     */
    public void nack(@Nullable PendingEntry before, StreamId id, long deliveries) {
        if (nextNackNumber < 0) {
            nextNackNumber = lastNackNumber() + 1;
        }
        if (before != null) {
            release(before);
        }
        long number = nextNackNumber++;
        byte[] row = StreamRows.pending(0, deliveries, ElementRows.NOTHING, false);
        stream.batch.rows().put(Family.ROWS, key(StreamRows.PENDING, id), row);
        stream.batch.rows().put(Family.ROWS, key(StreamRows.NACKED, id), StreamRows.nacked(number));
        stream.batch
                .rows()
                .put(Family.ROWS, StreamRows.queuedKey(stream.version, name, number, id), ElementRows.NOTHING);
        pending++;
        changed = true;
    }

    OldestDeliveries.Group identity() {
        return new OldestDeliveries.Group(stream.version, ByteBuffer.wrap(name));
    }

    /** Forgets the oldest deliveries if an entry with this time may belong among them. */
    void delivers(long millis) {
        OldestDeliveries oldest = stream.batch.rows().oldestDeliveries();
        OldestDeliveries.Head head = oldest.isEmpty() ? null : oldest.get(identity());
        if (head != null && !head.precedes(millis)) {
            oldest.put(identity(), null);
        }
    }

    /** Returns the number of the entry that was nacked last, or -1 if there is none. */
    private long lastNackNumber() {
        byte[] scope = StreamRows.scope(stream.version, StreamRows.QUEUED, name);
        try (RowCursor cursor = stream.batch.rows().cursor(Family.ROWS, scope, StreamRows.prefixEnd(scope))) {
            cursor.seekToLast();
            return cursor.valid() ? ByteBuffer.wrap(cursor.key()).getLong(scope.length) : -1;
        }
    }

    /** Visits the IDs of the nacked entries in the order of their release, until the visitor returns false. */
    public void visitNacked(Predicate<StreamId> visitor) {
        byte[] scope = StreamRows.scope(stream.version, StreamRows.QUEUED, name);
        try (RowCursor cursor = stream.batch.rows().cursor(Family.ROWS, scope, StreamRows.prefixEnd(scope))) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                if (!visitor.test(StreamRows.id(cursor.key()))) {
                    return;
                }
            }
        }
    }

    /** Removes an entry from the pending entries list. */
    public void release(PendingEntry entry) {
        detach(entry);
        pending--;
        changed = true;
    }

    /** Deletes the rows of a pending entry without changing the group's count. */
    private void detach(PendingEntry entry) {
        StreamId id = entry.id();
        if (entry.isNacked()) {
            stream.batch.rows().delete(Family.ROWS, key(StreamRows.PENDING, id));
            stream.batch.rows().delete(Family.ROWS, key(StreamRows.NACKED, id));
            stream.batch.rows().delete(Family.ROWS, StreamRows.queuedKey(stream.version, name, entry.nackNumber(), id));
        } else {
            removePending(id, !entry.named());
            stream.batch.rows().delete(Family.ROWS, claimKey(id, entry.consumer()));
            owner(entry).pending(-1);
        }
    }

    private StreamConsumer owner(PendingEntry entry) {
        StreamConsumer owner = consumer(entry.consumer());
        if (owner == null) {
            throw new StorageException("stream of version " + stream.version + " has no consumer for " + entry.id());
        }
        return owner;
    }

    private void removePending(StreamId id, boolean mayHaveOwnerRow) {
        if (mayHaveOwnerRow) {
            stream.batch.rows().delete(Family.ROWS, key(StreamRows.OWNER, id));
        }
        stream.batch.rows().delete(Family.ROWS, key(StreamRows.PENDING, id));
    }

    /** Visits the pending entries between two IDs, both inclusive, until the visitor returns false. */
    public void visitPending(StreamId from, StreamId to, Predicate<PendingEntry> visitor) {
        byte[] scope = StreamRows.scope(stream.version, StreamRows.PENDING, name);
        try (RowCursor cursor = pending == 0 || from.isAfter(to) ? null : between(scope, from, to)) {
            if (cursor == null) {
                return;
            }
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                if (!visitor.test(entry(StreamRows.id(cursor.key()), cursor.value()))) {
                    return;
                }
            }
        }
    }

    /** Like {@link #visitPending}, for the entries of one consumer. */
    public void visitClaimed(StreamConsumer consumer, StreamId from, StreamId to, Predicate<PendingEntry> visitor) {
        byte[] scope = StreamRows.claims(stream.version, name, consumer.name());
        try (RowCursor cursor = consumer.pending() == 0 || from.isAfter(to) ? null : between(scope, from, to)) {
            if (cursor == null) {
                return;
            }
            int visited = 0;
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                StreamId id = StreamRows.id(cursor.key());
                if (visited++ == LOOKUPS_BEFORE_SCAN && consumer.pending() > pending / 2) {
                    visitPending(
                            id,
                            to,
                            entry -> entry.isNacked()
                                    || !Arrays.equals(entry.consumer(), consumer.name())
                                    || visitor.test(entry));
                    return;
                }
                PendingEntry entry = pending(id);
                if (entry == null) {
                    throw new StorageException("stream of version " + stream.version
                            + " has a claim on an entry that is not pending: " + id);
                }
                if (!visitor.test(entry)) {
                    return;
                }
            }
        }
    }

    /** Returns the ID of the first or last pending entry. There must be at least one. */
    public StreamId edge(boolean last) {
        byte[] scope = StreamRows.scope(stream.version, StreamRows.PENDING, name);
        try (RowCursor cursor = between(scope, StreamId.ZERO, StreamId.LAST)) {
            if (last) {
                cursor.seekToLast();
            } else {
                cursor.seekToFirst();
            }
            return StreamRows.id(cursor.key());
        }
    }

    private RowCursor between(byte[] scope, StreamId from, StreamId to) {
        byte[] end = to.isLast() ? StreamRows.prefixEnd(scope) : StreamRows.at(scope, to.next());
        return stream.batch.rows().cursor(Family.ROWS, StreamRows.at(scope, from), end);
    }

    private byte[] key(byte kind, StreamId id) {
        return StreamRows.at(StreamRows.scope(stream.version, kind, name), id);
    }

    private byte[] claimKey(StreamId id, byte[] consumer) {
        return StreamRows.at(StreamRows.claims(stream.version, name, consumer), id);
    }
}
