package io.cairn.bench.micro;

import io.cairn.bench.process.Scratch;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.WriteAdmission.Writer;
import io.cairn.engine.types.string.Strings;
import io.cairn.platform.files.FsDirectory;
import io.cairn.wal.Wal;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ThreadLocalRandom;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;

/**
 * A JMH benchmark of the cost of a write without the network: batches of a hundred SETs, committed to the WAL and the
 * row store. Results are per SET.
 *
 * <p><i>Confined to the benchmark's threads.</i>
 */
@SuppressWarnings("NullAway.Init") // JMH runs the setup method first
public class Batches extends MicroBenchmark {
    private static final int KEYS = 200_000;
    private static final int COMMANDS = 100;
    private static final byte[] SET = "SET".getBytes(StandardCharsets.US_ASCII);

    /** The storage engine. */
    @Param({"rocksdb", "memory"})
    public String engine = "rocksdb";

    private final byte[][] keys = Sample.keys(KEYS);
    private final byte[] value = Sample.bytes(Sample.VALUE_BYTES);
    private Scratch scratch;
    private Wal wal;
    private CommittableBatch batch;

    /** Opens an empty keyspace with a WAL. */
    @Setup
    public void open() throws IOException {
        scratch = Scratch.create();
        WalOptions options = WalOptions.defaults().withRetention(256 << 20, 0);
        wal = Wal.open(
                FsDirectory.open(scratch.directory("wal")), options, System::currentTimeMillis, 0, () -> Sample.ID);
        batch = Sample.openKeyspace(engine, scratch, wal);
    }

    /** Closes and deletes the keyspace. */
    @TearDown
    public void close() throws IOException {
        batch.context().keyspace().close();
        wal.close();
        scratch.close();
    }

    /** Runs one batch. */
    @Benchmark
    @OperationsPerInvocation(COMMANDS)
    public long sets() throws IOException {
        batch.context().admission().await(Writer.BACKGROUND);
        batch.begin(System.currentTimeMillis());
        for (int i = 0; i < COMMANDS; i++) {
            byte[] key = keys[ThreadLocalRandom.current().nextInt(KEYS)];
            if (!batch.tryLock(0, key)) {
                throw new IllegalStateException("a key is locked, but no other batch exists");
            }
            batch.beginUnit(true);
            Strings.set(batch, 0, key, value, MetaRow.NO_EXPIRY);
            batch.effect(0, SET, key, value);
            batch.endUnit();
        }
        long end = batch.commit();
        if (wal.rolled() > 0) {
            wal.sync(); // The server does this on a background thread.
            wal.floor(wal.durable());
            wal.retain(System.currentTimeMillis());
        }
        return end;
    }
}
