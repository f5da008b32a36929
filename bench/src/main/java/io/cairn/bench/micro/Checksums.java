package io.cairn.bench.micro;

import io.cairn.snapshot.rdb.Crc64;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OperationsPerInvocation;

/**
 * A JMH benchmark of the CRC64 checksum of snapshots. Results are per byte.
 *
 * <p><i>Confined to the benchmark's threads.</i>
 */
public class Checksums extends MicroBenchmark {
    private static final int BYTES = 64 << 10;

    private final byte[] bytes = Sample.bytes(BYTES);

    /** Checksums one buffer. */
    @Benchmark
    @OperationsPerInvocation(BYTES)
    public long crc64() {
        return Crc64.update(0, bytes, 0, bytes.length);
    }
}
