package io.cairn.engine.replay;

import io.cairn.engine.keyspace.batch.DryRun;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.batch.Prefetch;
import io.cairn.engine.keyspace.batch.RowPrefetcher;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.resp.RequestDecoder;
import io.cairn.engine.rows.ReadPool;
import io.cairn.platform.time.Stopwatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the rows that samples of another node's commands would read. The commands are only {@linkplain DryRun dry runs},
 * so no sample can change data.
 *
 * <p>Each sample has one disk read in flight at a time, and those that arrive while {@value #MAX_SAMPLES} are in progress
 * are dropped. That leaves most of the volume's queue to the WAL and to clients.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SamplePrefetcher {
    static final int MAX_SAMPLES = 4;

    private static final Logger LOG = LoggerFactory.getLogger(SamplePrefetcher.class);
    private static final long MAX_COMMAND_BYTES = 64 << 10;

    /** The rest of a sample is dropped after this time, because closing the store waits for it. */
    private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final EngineContext context;
    private final CommandExecutor executor;
    private final BooleanSupplier isWanted;
    private final RowPrefetcher prefetcher;
    private final LongAdder commands = new LongAdder();
    private final List<Prefetch> started = new ArrayList<>(); // guarded by this
    private @Nullable ReadPool pool; // on which they were started; guarded by this

    /** @param isWanted is asked before each command, and drops the rest of a sample by returning false */
    public SamplePrefetcher(EngineContext context, CommandExecutor executor, BooleanSupplier isWanted) {
        this.context = context;
        this.executor = executor;
        this.isWanted = isWanted;
        this.prefetcher = new RowPrefetcher(context);
    }

    /** Starts on a RESP stream that begins in database 0, without blocking. Returns false if it is dropped. */
    public synchronized boolean offer(byte[] sample) {
        ReadPool current = context.keyspace().readPool();
        if (current != null && !current.equals(pool)) {
            started.clear(); // The pool of a closed store may never have run them.
            pool = current;
        }
        started.removeIf(Prefetch::isDone);
        if (current == null || started.size() >= MAX_SAMPLES) {
            return false;
        }
        started.add(prefetcher.start(() -> load(sample)));
        return true;
    }

    void load(byte[] sample) {
        ByteBuffer bytes = ByteBuffer.wrap(sample);
        RequestDecoder decoder = RequestDecoder.ofStream();
        decoder.failAbove(MAX_COMMAND_BYTES);
        StreamState state = new StreamState(0);
        long begunNanos = Stopwatch.nanos();
        try {
            while (isWanted.getAsBoolean() && Stopwatch.nanos() - begunNanos < MAX_NANOS) {
                byte[][] args = decoder.next(bytes);
                if (args == null) {
                    return;
                }
                DryRun run = state.advance(args) == ControlCommand.OTHER ? executor.dryRun(state.db(), args) : null;
                if (run != null) {
                    prefetcher.load(new DryRun(DryRun.ALL, run.command()));
                    commands.increment();
                }
            }
        } catch (ProtocolException e) {
            LOG.debug("dropping the rest of an invalid sample of reads", e);
        }
    }

    /** The number of commands whose rows have been looked up. */
    public long commands() {
        return commands.sum();
    }
}
