package io.cairn.server.info;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.types.StoredValues;
import java.io.IOException;
import java.io.InputStream;

/**
 * How many bytes a value has, from its first elements.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class ValueSize implements EntrySink {
    /** What stands in a row beside an element. */
    private static final int ELEMENT_BYTES = 8;

    private final long samples;
    private long count = 1;
    private long seen;
    private long seenBytes;

    private ValueSize(long samples) {
        this.samples = samples;
    }

    /** Ends the reading of a value of which enough was seen. */
    private static final class EnoughException extends IOException {
        private static final long serialVersionUID = 1;

        @Override
        public synchronized Throwable fillInStackTrace() {
            return this;
        }
    }

    /**
     * Bytes of a value.
     *
     * @param row what stands under its key
     * @param samples elements to look at; the others are taken to be as long
     */
    static long of(CommandBatch batch, byte[] row, long samples) {
        ValueSize size = new ValueSize(samples);
        try {
            StoredValues.drain(batch, 0, new byte[0], row, size);
        } catch (EnoughException e) {
            return Math.round((double) size.seenBytes / size.seen * size.count);
        } catch (IOException e) {
            throw new IllegalStateException("bytes in memory cannot fail", e);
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
    public void part(StreamPart part) throws IOException {
        if (part instanceof StreamPart.Entry entry) {
            add(entry.words());
        }
    }

    @Override
    public void end() {}
}
