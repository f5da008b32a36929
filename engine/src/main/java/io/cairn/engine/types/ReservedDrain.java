package io.cairn.engine.types;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.FilteringSink;
import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.rows.ElementHeap;
import io.cairn.engine.rows.LargeRows;
import java.io.IOException;
import java.util.function.LongConsumer;

/**
 * The sink of a value that is drained outside a command. While it is open, each large row that its thread reads has an
 * {@link ElementHeap}, until a small element follows.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class ReservedDrain extends FilteringSink implements AutoCloseable {
    private final EntrySink sink;
    private final ElementHeap heap = new ElementHeap();
    private final LongConsumer outer;
    private boolean isLarge;

    ReservedDrain(EntrySink sink) {
        super(sink);
        this.sink = sink;
        this.outer = LargeRows.ask(this::reading);
    }

    private void reading(long bytes) {
        outer.accept(bytes);
        heap.cover(bytes);
        isLarge = true;
    }

    /** The callers still refer to the element that has just been passed on, so only a small one ends the reservation. */
    private void passed() {
        if (!isLarge) {
            heap.release();
        }
        isLarge = false;
    }

    @Override
    public void element(byte[] element) throws IOException {
        sink.element(element);
        passed();
    }

    @Override
    public void pair(byte[] field, byte[] value) throws IOException {
        sink.pair(field, value);
        passed();
    }

    @Override
    public void timedPair(byte[] field, byte[] value, long fieldExpireAtMillis) throws IOException {
        sink.timedPair(field, value, fieldExpireAtMillis);
        passed();
    }

    @Override
    public void scored(byte[] member, double score) throws IOException {
        sink.scored(member, score);
        passed();
    }

    @Override
    public void part(StreamPart part) throws IOException {
        sink.part(part);
        passed();
    }

    @Override
    public boolean wantsMissingEntries() {
        return sink.wantsMissingEntries();
    }

    @Override
    public void missingEntry(int db, byte[] key, StreamId id) throws IOException {
        sink.missingEntry(db, key, id);
    }

    @Override
    public void close() {
        LargeRows.ask(outer);
        heap.close();
    }
}
