package io.cairn.engine.types.stream;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.types.element.CollectionLoader;
import io.cairn.engine.types.element.ElementRows;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Builds a stream during a bulk load.
 *
 * <p>A group's pending entries arrive before the consumers that own them. Up to {@link #KEPT_MAX} of them are buffered
 * until the owner is known. If there are more, their rows are written without the consumer, which is stored in a
 * separate row.
 *
 * <p><i>Confined to the loading thread.</i>
 */
public final class StreamLoader implements CollectionLoader {
    static final int KEPT_MAX = 1 << 15;

    private final long expireAtMillis;
    private final RowBatch batch;
    private final long version;
    private final int keptMax;
    private int widestBytes;
    private StreamPart.@Nullable State state;
    private StreamPart.@Nullable Group group;
    private byte[] consumer = ElementRows.NOTHING;
    private boolean keeps;
    private StreamPart.Pending[] kept = {};
    private int keptCount;
    private long invalidClaims;
    private long nacked;
    private ProducerState producers = ProducerState.NONE;
    private byte[] producer = ElementRows.NOTHING;
    private int producersSeen;
    private long messages;
    private long missing;

    public StreamLoader(long expireAtMillis, RowBatch batch, long version) {
        this(expireAtMillis, batch, version, KEPT_MAX);
    }

    public StreamLoader(long expireAtMillis, RowBatch batch, long version, int keptMax) {
        this.expireAtMillis = expireAtMillis;
        this.batch = batch;
        this.version = version;
        this.keptMax = keptMax;
    }

    @Override
    public void part(StreamPart part) {
        switch (part) {
            case StreamPart.Entry entry -> {
                byte[] value = StreamRows.words(entry.words(), 0);
                widestBytes = Math.max(widestBytes, value.length);
                batch.put(Family.ROWS, StreamRows.entryKey(version, entry.id()), value);
            }
            case StreamPart.State stated -> state = stated;
            case StreamPart.Group begun -> {
                group = begun;
                keeps = begun.pending() <= keptMax;
                kept = new StreamPart.Pending[keeps ? (int) begun.pending() : 0];
                keptCount = 0;
            }
            case StreamPart.Pending pending -> pending(pending);
            case StreamPart.Consumers consumers -> {
                StreamPart.Group of = group();
                byte[] row = StreamRows.group(of.lastId(), of.entriesRead(), of.pending(), consumers.count());
                batch.put(Family.ROWS, StreamRows.groupKey(version, of.name()), row);
            }
            case StreamPart.Consumer begun -> {
                consumer = begun.name();
                byte[] row = StreamRows.consumer(begun.seenMillis(), begun.activeMillis(), begun.pending());
                batch.put(Family.ROWS, StreamRows.consumerKey(version, group().name(), consumer), row);
            }
            case StreamPart.Claimed claimed -> claimed(claimed.id());
            case StreamPart.Nacked next -> nacked(next.id());
            case StreamPart.Producers all -> producers = new ProducerState(all.durationSeconds(), all.max(), 0, 0, 0);
            case StreamPart.Producer begun -> {
                producer = begun.name();
                producersSeen++;
                messages = 0;
                missing = begun.messages();
            }
            case StreamPart.Message message -> message(message);
            case StreamPart.Sent sent ->
                producers = new ProducerState(
                        producers.durationSeconds(), producers.max(), producersSeen, sent.added(), sent.duplicates());
            case StreamPart.Head _ -> {}
        }
    }

    private void message(StreamPart.Message message) {
        batch.put(
                Family.ROWS,
                StreamRows.messageKey(version, producer, message.name()),
                StreamProducers.message(message.id()));
        batch.put(
                Family.ROWS,
                StreamRows.orderKey(version, producer, messages++),
                StreamProducers.order(message.id(), message.name()));
        if (--missing == 0) {
            batch.put(
                    Family.ROWS,
                    StreamRows.producerKey(version, producer),
                    StreamProducers.producer(messages, message.id()));
        }
    }

    private StreamPart.Group group() {
        StreamPart.Group of = group;
        if (of == null) {
            throw new IllegalStateException("no group was begun");
        }
        return of;
    }

    private void pending(StreamPart.Pending pending) {
        if (keeps) {
            kept[keptCount++] = pending;
        } else {
            byte[] row =
                    StreamRows.pending(pending.deliveredMillis(), pending.deliveries(), ElementRows.NOTHING, false);
            batch.put(Family.ROWS, key(StreamRows.PENDING, pending.id()), row);
        }
    }

    private void claimed(StreamId id) {
        if (keeps) {
            putKept(id, true);
        } else {
            batch.put(Family.ROWS, key(StreamRows.OWNER, id), consumer);
        }
        byte[] claims = StreamRows.claims(version, group().name(), consumer);
        batch.put(Family.ROWS, StreamRows.at(claims, id), ElementRows.NOTHING);
    }

    private void nacked(StreamId id) {
        if (keeps) {
            putKept(id, false);
        }
        batch.put(Family.ROWS, key(StreamRows.NACKED, id), StreamRows.nacked(nacked));
        batch.put(Family.ROWS, StreamRows.queuedKey(version, group().name(), nacked++, id), ElementRows.NOTHING);
    }

    /** Writes the row of a buffered pending entry, with the current consumer if {@code named}. */
    private void putKept(StreamId id, boolean named) {
        StreamPart.Pending wanted = new StreamPart.Pending(id, 0, 0);
        int at = Arrays.binarySearch(
                kept, 0, keptCount, wanted, (one, other) -> one.id().compareTo(other.id()));
        if (at < 0) {
            invalidClaims++;
            return;
        }
        byte[] row = StreamRows.pending(kept[at].deliveredMillis(), kept[at].deliveries(), consumer, named);
        batch.put(Family.ROWS, key(StreamRows.PENDING, id), row);
    }

    private byte[] key(byte kind, StreamId id) {
        return StreamRows.at(StreamRows.scope(version, kind, group().name()), id);
    }

    @Override
    public byte[] row() {
        StreamPart.State stated = state;
        if (stated == null || invalidClaims > 0) {
            throw new IllegalStateException("stream has no state, or claims entries that are not pending");
        }
        return StreamMeta.row(version, expireAtMillis, stated, widestBytes, producers);
    }
}
