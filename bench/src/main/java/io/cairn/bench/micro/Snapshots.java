package io.cairn.bench.micro;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbHeader;
import io.cairn.snapshot.rdb.RdbInput;
import io.cairn.snapshot.rdb.RdbOutput;
import io.cairn.snapshot.rdb.RdbReadOptions;
import io.cairn.snapshot.rdb.RdbReader;
import io.cairn.snapshot.rdb.RdbWriteOptions;
import io.cairn.snapshot.rdb.RdbWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;

/**
 * A JMH benchmark of the RDB codec on string keys. Results are per key.
 *
 * <p><i>Confined to the benchmark's threads.</i>
 */
public class Snapshots extends MicroBenchmark {
    private static final int KEYS = 10_000;

    private final byte[][] keys = Sample.keys(KEYS);
    private final byte[] value = Sample.bytes(Sample.VALUE_BYTES);
    private byte[] encoded = new byte[0];

    /** Creates the input for decoding. */
    @Setup
    public void prepare() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        write(RdbOutput.to(out));
        encoded = out.toByteArray();
    }

    /** Releases the encoded input. */
    @TearDown
    public void close() {
        encoded = new byte[0];
    }

    /** Encodes to an output that discards the bytes. */
    @Benchmark
    @OperationsPerInvocation(KEYS)
    public long encode() throws IOException {
        return write(bytes -> bytes.position(bytes.limit()));
    }

    private long write(RdbOutput output) throws IOException {
        RdbWriter writer = new RdbWriter(output, RdbWriteOptions.STREAM);
        writer.header(new RdbHeader(0, 0, null));
        writer.database(0, KEYS, 0);
        for (byte[] key : keys) {
            writer.string(0, key, -1, value);
        }
        writer.finish();
        return writer.writtenBytes();
    }

    /** Decodes into a sink that only counts. */
    @Benchmark
    @OperationsPerInvocation(KEYS)
    public long decode() throws IOException {
        Counter counter = new Counter();
        new RdbReader(RdbInput.from(ByteBuffer.wrap(encoded)), RdbReadOptions.DEFAULT).read(counter, RdbEvents.NONE);
        return counter.bytes;
    }

    private static final class Counter implements EntrySink {
        private long bytes;

        @Override
        public void string(int db, byte[] key, long expireAtMillis, byte[] content) {
            bytes += key.length + content.length;
        }

        @Override
        public void module(int db, byte[] key, long expireAtMillis, ValueType type, ModuleValue value) {
            bytes += key.length;
        }

        @Override
        public void begin(int db, byte[] key, long expireAtMillis, ValueType type, long count) {
            bytes += key.length;
        }

        @Override
        public void element(byte[] element) {
            bytes += element.length;
        }

        @Override
        public void pair(byte[] field, byte[] content) {
            bytes += field.length + content.length;
        }

        @Override
        public void scored(byte[] member, double score) {
            bytes += member.length;
        }

        @Override
        public void part(StreamPart part) {
            bytes++;
        }

        @Override
        public void end() {
            bytes++;
        }
    }
}
