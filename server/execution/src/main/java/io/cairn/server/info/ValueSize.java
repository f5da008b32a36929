package io.cairn.server.info;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.types.DataTypes;
import io.cairn.engine.types.element.BatchElements;
import io.cairn.engine.types.stream.StreamSize;
import java.io.IOException;
import java.io.InputStream;

/**
 * Estimates the size of a value by sampling its first elements.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class ValueSize implements EntrySink {
    /** Overhead per element in a row. */
    private static final int ELEMENT_BYTES = 8;

    private final long samples;
    private long count = 1;
    private long seen;
    private long seenBytes;

    private ValueSize(long samples) {
        this.samples = samples;
    }

    /** Stops reading a value once enough elements have been sampled. */
    private static final class EnoughException extends IOException {
        private static final long serialVersionUID = 1;

        @Override
        public synchronized Throwable fillInStackTrace() {
            return this;
        }
    }

    /**
     * Returns the estimated size of a value.
     *
     * @param row the row stored under its key
     * @param samples number of elements to read; the rest are assumed to have the same average size
     */
    static long of(CommandBatch batch, byte[] row, long samples) {
        if (MetaRow.type(row) == ValueType.STREAM) {
            return StreamSize.of(row, new BatchElements(batch), samples);
        }
        ValueSize size = new ValueSize(samples);
        try {
            DataTypes.drain(batch, 0, new byte[0], row, size);
        } catch (EnoughException e) {
            return Math.round((double) size.seenBytes / size.seen * size.count);
        } catch (IOException e) {
            throw new IllegalStateException("unexpected I/O error on in-memory data", e);
        }
        return size.seenBytes;
    }

    private void add(byte[]... parts) throws IOException {
        if (seen == samples) {
            throw new EnoughException();
        }
        seen++;
        seenBytes += ELEMENT_BYTES;
        for (byte[] part : parts) {
            seenBytes += part.length;
        }
    }

    @Override
    public void string(int db, byte[] key, long expireAtMillis, byte[] value) throws IOException {
        add(value);
    }

    @Override
    public void longString(int db, byte[] key, long expireAtMillis, int length, InputStream value) throws IOException {
        add();
        seenBytes += length;
    }

    @Override
    public void module(int db, byte[] key, long expireAtMillis, ValueType type, ModuleValue value) throws IOException {
        add();
        for (ModuleValue.Field field = value.next(); field != null; field = value.next()) {
            seenBytes += field instanceof ModuleValue.Text text ? text.length() : Long.BYTES;
        }
    }

    @Override
    public void begin(int db, byte[] key, long expireAtMillis, ValueType type, long elements) {
        count = elements;
    }

    @Override
    public void element(byte[] element) throws IOException {
        add(element);
    }

    @Override
    public void pair(byte[] field, byte[] value) throws IOException {
        add(field, value);
    }

    @Override
    public void scored(byte[] member, double score) throws IOException {
        add(member);
        seenBytes += Double.BYTES;
    }

    @Override
    public void part(StreamPart part) {
        throw new IllegalStateException("a stream is not drained for its size");
    }

    @Override
    public void end() {}
}
