package io.cairn.engine.types.stream;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.types.element.BatchElements;
import io.cairn.engine.types.element.CanonicalInteger;
import io.cairn.engine.types.element.Packed;
import io.cairn.engine.types.spi.ValueChunks;
import io.cairn.engine.types.spi.ValueCommands;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Transfers a stream in chunks: first its groups, consumers and producers, then its entries in ID order, each with its
 * pending state in the groups.
 *
 * <p>A deleted entry may still be pending or recorded as a producer's message. No command can create that state for a
 * missing entry, so a placeholder entry is added and deleted afterwards.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class StreamChunks extends ValueChunks {
    /** The kinds of rows that the transfer holds all at once. */
    private static final byte[] HELD_ROWS = {
        StreamRows.GROUP, StreamRows.CONSUMER, StreamRows.PRODUCER, StreamRows.ORDER, StreamRows.NACKED
    };

    /** The pending entries that one chunk reads, in all groups together. */
    private static final int MAX_PENDING = 16 * MAX_ELEMENTS;

    private record Delivery(Consumer consumer, long millis, long deliveries) {}

    private record Consumer(ByteBuffer group, ByteBuffer name) {
        static Consumer of(StreamGroup group, byte[] name) {
            return new Consumer(ByteBuffer.wrap(group.name()), ByteBuffer.wrap(name));
        }
    }

    private final Set<ByteBuffer> groups = new HashSet<>(); // The groups that exist in the copy.
    private final Set<Consumer> seen = new HashSet<>(); // Consumers whose activity times are wrong in the copy.
    private final Map<Delivery, List<StreamId>> claims = new LinkedHashMap<>();
    private final List<byte[][]> nacks = new ArrayList<>();
    private final List<byte[]> deleted = new ArrayList<>();
    // The producer messages of entries that have not been sent yet.
    private final NavigableMap<StreamId, StreamProducers.Message> messages = new TreeMap<>();
    private final ProducerState producers;
    private final Serializer serializer;
    private StoredStream stream;
    private StreamId sent = StreamId.ZERO; // The copy is complete up to this ID.
    private boolean isBegun;

    StreamChunks(CommandBatch batch, byte[] name, byte[] row, Serializer serializer) {
        super(name, StoredStream.length(row));
        this.serializer = serializer;
        stream = StoredStream.of(batch, row);
        producers = stream.producers();
    }

    private static byte[] text(ByteBuffer name) {
        return name.array();
    }

    @Override
    protected void follow(CommandBatch batch, byte[] row) {
        stream = StoredStream.of(batch, row);
        if (!isBegun) {
            requireHeap(batch, MetaRow.version(row));
            Source groupsOnly = sink -> StreamDrain.drainGroups(0, new byte[0], row, new BatchElements(batch), sink);
            add("RESTORE", MIN_UNFINISHED_MILLIS, serializer.payload(row, groupsOnly));
            for (StreamGroup group : stream.groups()) {
                groups.add(ByteBuffer.wrap(group.name()));
                group.visitConsumers(consumer -> {
                    // A payload stores only one of the two times.
                    if (consumer.activeMillis() != consumer.seenMillis()) {
                        seen.add(Consumer.of(group, consumer.name()));
                    }
                });
            }
            isBegun = true;
        }
    }

    /** A row is on the heap up to three times: in the buffers of the payload, in its array, and as a name. */
    private static void requireHeap(CommandBatch batch, long version) {
        long spareBytes = batch.settings().maxHeapBytes();
        for (byte kind : HELD_ROWS) {
            try (RowCursor rows =
                    batch.rows().cursor(Family.ROWS, StreamRows.start(version, kind), StreamRows.end(version, kind))) {
                for (rows.seekToFirst(); rows.valid() && spareBytes >= 0; rows.next()) {
                    spareBytes -= 3L * (rows.key().length + rows.value().length) + HeapReservation.CHUNK_BYTES;
                }
            }
        }
        if (spareBytes < 0) {
            throw new StorageException("OOM heap budget exceeded by the groups, consumers and producers of a stream."
                    + " Delete some, or raise memory-budget or maxmemory-clients");
        }
    }

    // ---- modified rows

    @Override
    protected boolean resend(CommandBatch batch, byte[] row, byte[] rowKey) {
        if (stream.producers().durationSeconds() != producers.durationSeconds()
                || stream.producers().max() != producers.max()) {
            return false; // Changing these settings clears all producer messages.
        }
        StreamRow written = StreamRow.of(rowKey);
        StreamGroup group = written.kind() == StreamRow.Kind.ENTRY ? null : stream.group(written.group());
        boolean isSent = !written.id().isAfter(sent);
        switch (written.kind()) {
            case ENTRY -> {
                if (isSent && stream.contains(written.id())) {
                    return false; // A different entry has reused the ID.
                }
                if (isSent && isInside(written.id())) {
                    deleted.add(written.id().text());
                }
            }
            case GROUP -> group(written.group(), group);
            case CONSUMER -> {
                if (group != null) {
                    consumer(group, written.consumer());
                }
            }
            case PENDING -> {
                if (group != null && isSent) {
                    pending(group, written.id());
                }
            }
            case MESSAGE -> {
                StreamProducers.Message message = new StreamProducers(stream, batch.nowMillis()).message(rowKey);
                boolean isOfNextEntry =
                        message == null || (message.id().isAfter(sent) && messages.put(message.id(), message) == null);
                if (!isOfNextEntry) {
                    return false; // XIDMPRECORD can refer to any entry, including one already sent.
                }
            }
            case OTHER -> {
                // Other rows already cover this change.
            }
        }
        return true;
    }

    /** Returns whether the ID is at or after the first entry. Earlier entries are removed by trimming the copy. */
    private boolean isInside(StreamId id) {
        return stream.length() > 0 && !id.isBefore(stream.state().firstId());
    }

    private void group(byte[] name, @Nullable StreamGroup group) {
        if (group == null) {
            if (groups.remove(ByteBuffer.wrap(name))) {
                add("XGROUP DESTROY", name);
            }
            return;
        }
        boolean isNew = groups.add(ByteBuffer.wrap(name));
        add(commands.group(isNew, name, group.lastId(), group.entriesRead()));
    }

    private void consumer(StreamGroup group, byte[] name) {
        Consumer consumer = Consumer.of(group, name);
        if (group.consumer(name) == null) {
            seen.remove(consumer);
            add("XGROUP DELCONSUMER", group.name(), name);
        } else {
            seen.add(consumer);
            add(commands.consumer(group.name(), name));
        }
    }

    private void pending(StreamGroup group, StreamId id) {
        PendingEntry entry = group.pending(id);
        if (entry == null) {
            add("XACK", group.name(), id);
        } else {
            claim(group, entry);
        }
    }

    private void claim(StreamGroup group, PendingEntry entry) {
        if (entry.isNacked()) {
            nacks.add(commands.nack(group.name(), entry.id(), entry.deliveries()));
            return;
        }
        Consumer consumer = Consumer.of(group, entry.consumer());
        Delivery delivery = new Delivery(consumer, entry.deliveredMillis(), entry.deliveries());
        claims.computeIfAbsent(delivery, same -> new ArrayList<>()).add(entry.id());
        seen.add(consumer);
    }

    // ---- new entries

    @Override
    protected boolean more(CommandBatch batch, byte[] row) {
        StreamId to = sent.isLast() ? sent : entries();
        claims.forEach((delivery, ids) -> add(commands.claim(
                text(delivery.consumer.group),
                text(delivery.consumer.name),
                ids,
                delivery.millis,
                delivery.deliveries)));
        claims.clear();
        nacks.forEach(this::add);
        nacks.clear();
        if (!deleted.isEmpty()) {
            add("XDEL", deleted);
            deleted.clear();
        }
        trim();
        return to.isLast();
    }

    /**
     * Adds the next entries and their claims. Returns the end of the range covered, which is the maximum ID if no
     * entries remain.
     */
    private StreamId entries() {
        StreamId from = sent.next();
        StreamId to = StreamId.LAST;
        Map<StreamGroup, List<PendingEntry>> pending = new LinkedHashMap<>();
        long perGroup = Math.min(
                MAX_ELEMENTS, 1 + MAX_PENDING / Math.max(1, stream.state().groups()));
        for (StreamGroup group : stream.groups()) {
            List<PendingEntry> found = new ArrayList<>();
            group.visitPending(from, to, entry -> {
                found.add(entry);
                return found.size() < perGroup;
            });
            to = found.size() < perGroup ? to : found.get(found.size() - 1).id();
            pending.put(group, found);
        }
        NavigableMap<StreamId, List<byte[]>> entries = new TreeMap<>();
        long bytes = 0;
        try (EntryCursor cursor = stream.range(from, to, false)) {
            while (cursor.next()) {
                List<byte[]> words = new ArrayList<>();
                for (Packed packed = cursor.words(); packed.next(); ) {
                    words.add(packed.copy());
                    bytes += packed.end() - packed.start();
                }
                entries.put(cursor.id(), words);
                if (entries.size() == MAX_ELEMENTS || bytes >= CHUNK_BYTES) {
                    to = cursor.id();
                    break;
                }
            }
        }
        appended(entries.size());
        for (Map.Entry<StreamGroup, List<PendingEntry>> each : pending.entrySet()) {
            for (PendingEntry entry : each.getValue()) {
                if (entry.id().isAfter(to)) {
                    break;
                }
                placeholder(entries, entry.id());
                claim(each.getKey(), entry);
            }
        }
        Map<StreamId, StreamProducers.Message> named = messages.headMap(to, true);
        named.keySet().forEach(id -> placeholder(entries, id));
        entries.forEach((id, fields) -> add(commands.entry(id, fields)));
        named.forEach((id, message) -> add(commands.message(message.producer(), message.name(), id)));
        named.clear();
        sent = to.isLast() && !entries.isEmpty() ? entries.lastKey() : to.isLast() ? sent : to;
        return to;
    }

    /** Adds a placeholder for a deleted entry, so that claims and producer messages can refer to it. */
    private void placeholder(Map<StreamId, List<byte[]>> entries, StreamId id) {
        if (entries.putIfAbsent(id, ValueCommands.PLACEHOLDER) == null && isInside(id)) {
            deleted.add(id.text());
        }
    }

    /** Trims the copy after every chunk, because placeholders may have been added for trimmed entries. */
    private void trim() {
        StreamPart.State state = stream.state();
        if (state.length() == 0) {
            add("XTRIM", "MAXLEN", 0);
        } else {
            add("XTRIM", "MINID", state.firstId());
        }
    }

    // ---- final state

    @Override
    protected void end() {
        add(commands.state(stream.state()));
        // Sets entries-read again, because it was capped at the number of entries added by then.
        for (ByteBuffer name : groups) {
            group(name.array(), stream.group(name.array()));
        }
        stream.groups().forEach(this::orderNacked);
    }

    /** The chunks have nacked the entries in ID order. Nacking them again restores the order of their release. */
    private void orderNacked(StreamGroup group) {
        List<byte[]> ids = new ArrayList<>();
        group.visitNacked(id -> ids.add(id.text()));
        for (int from = 0; from < ids.size(); from += MAX_ELEMENTS) {
            List<byte[]> part = ids.subList(from, Math.min(ids.size(), from + MAX_ELEMENTS));
            add("XNACK", group.name(), "FAIL", "IDS", part.size(), part);
        }
    }

    @Override
    public List<byte[]> extraState() {
        List<byte[]> words = new ArrayList<>();
        words.add(CanonicalInteger.text(stream.producers().added()));
        words.add(CanonicalInteger.text(stream.producers().duplicates()));
        for (Consumer each : seen) {
            StreamGroup group = stream.group(text(each.group));
            StreamConsumer consumer = group == null ? null : group.consumer(text(each.name));
            if (consumer != null) {
                Collections.addAll(words, text(each.group), text(each.name));
                Collections.addAll(
                        words,
                        CanonicalInteger.text(consumer.seenMillis()),
                        CanonicalInteger.text(consumer.activeMillis()));
            }
        }
        return words;
    }
}
