package io.cairn.bench.micro;

import io.cairn.bench.process.Scratch;
import io.cairn.platform.files.FsDirectory;
import io.cairn.wal.Wal;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;

/**
 * A JMH benchmark that appends one batch of requests to the WAL, syncing once per segment. Results are per request.
 *
 * <p><i>Confined to the benchmark's threads.</i>
 */
@SuppressWarnings("NullAway.Init") // JMH runs the setup method first
public class LogAppend extends MicroBenchmark {
    private static final int REQUESTS = 100;

    private final ByteBuffer record = ByteBuffer.wrap(Sample.setRequests(REQUESTS));
    private Scratch scratch;
    private Wal wal;

    /** Opens an empty WAL. */
    @Setup
    public void open() throws IOException {
        scratch = Scratch.create();
        WalOptions options = WalOptions.defaults().withRetention(256 << 20, 0);
        wal = Wal.open(
                FsDirectory.open(scratch.directory("wal")),
                options,
                System::currentTimeMillis,
                0,
                () -> "a".repeat(40));
    }

    /** Closes and deletes the WAL. */
    @TearDown
    public void close() throws IOException {
        wal.close();
        scratch.close();
    }

    /** Appends one record. */
    @Benchmark
    @OperationsPerInvocation(REQUESTS)
    public long append() throws IOException {
        long end = wal.append(record.rewind(), 0, System.currentTimeMillis());
        if (wal.rolled() > 0) {
            wal.sync(); // The server does this on a background thread.
            wal.floor(wal.durable());
            wal.retain(System.currentTimeMillis());
        }
        return end;
    }
}
