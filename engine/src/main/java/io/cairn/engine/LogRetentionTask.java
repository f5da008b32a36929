package io.cairn.engine;

import io.cairn.engine.keyspace.EngineContext;
import io.cairn.engine.keyspace.Keyspace;
import io.cairn.engine.keyspace.Step;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.wal.Wal;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the log within bounds: deletes what retention does not keep, and flushes rows before a restart would have too much log to run.
 *
 * <p>Before the disk counts as nearly full the log gives way, as far as nobody needs it.
 *
 * <p><i>Confined to the log-retention thread.</i>
 */
final class LogRetentionTask {
    private static final Logger LOG = LoggerFactory.getLogger(LogRetentionTask.class);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Rows that so much log leads to are flushed now and then, well before a start after a power cut would have too much to run. */
    private static final long EARLY_BYTES = 4 << 20;

    private static final long EARLY_MILLIS = TimeUnit.SECONDS.toMillis(10);

    private final Engine engine;
    private final EngineContext handle;
    private final EngineOptions options;
    private final FreeSpace space;
    private long flushedMillis;
    private final AtomicBoolean keeping = new AtomicBoolean();
    private volatile long notBeforeNanos = System.nanoTime();
    private boolean isRetaining = true;
    private volatile boolean isKeeping = true;

    LogRetentionTask(Engine engine, EngineContext handle, EngineOptions options, FreeSpace space) {
        this.engine = engine;
        this.handle = handle;
        this.options = options;
        this.space = space;
        this.flushedMillis = options.wallMillis().getAsLong();
    }

    void runOnce() throws IOException {
        Keyspace keyspace = handle.keyspace();
        Wal wal = keyspace.wal();
        if (wal == null || wal.failure() != null) {
            return;
        }
        boolean isSound = keyspace.failure() == null; // or old log goes all the same: it may be what the disk lacks
        if (isSound && options.memory()) {
            keepMemory(keyspace, wal.retentionBytes());
        } else if (isSound && isFlushDue(keyspace)) {
            retain(keyspace, wal); // a flush may last
            flushedMillis = options.wallMillis().getAsLong();
            flush(keyspace);
        }
        if (!options.memory()) {
            wal.floor(keyspace.durableOffset());
        }
        retain(keyspace, wal);
    }

    /** What is logged and not applied a flush would not make durable, and retention keeps it anyway. */
    private boolean isFlushDue(Keyspace keyspace) {
        long most = space.missingBytes() > 0
                ? Math.min(options.replayBytesMax(), options.wal().segmentBytes())
                : options.replayBytesMax();
        boolean isLongAgo = Math.abs(options.wallMillis().getAsLong() - flushedMillis) >= EARLY_MILLIS;
        boolean isFar =
                keyspace.state().offset() - keyspace.durableOffset() > (isLongAgo ? Math.min(EARLY_BYTES, most) : most);
        return isFar && !keyspace.store().isFlushing() || !keyspace.isIdentityDurable();
    }

    private void retain(Keyspace keyspace, Wal wal) throws IOException {
        try {
            wal.retain(options.wallMillis().getAsLong(), space.missingBytes());
            isRetaining = true;
        } catch (IOException e) {
            if (handle.keyspace() != keyspace) {
                return; // another took its place meanwhile, and its log was closed
            }
            if (wal.failure() != null) {
                throw e;
            }
            if (isRetaining) { // it takes some bytes to delete any: expiry and all else go on meanwhile
                LOG.warn("old log could not be deleted, it will be tried again reason=\"{}\"", e.toString());
            }
            isRetaining = false;
        }
    }

    private void flush(Keyspace keyspace) {
        handle.steps().at(Step.BEFORE_FLUSH);
        try {
            keyspace.flush();
        } catch (StoreFullException e) {
            LOG.debug("rows wait for room on the disk, and the log behind them", e);
        }
        handle.steps().at(Step.AFTER_FLUSH);
    }

    /** All rows are written, however few have changed: so that is done once for as much log as is to be retained. */
    private void keepMemory(Keyspace keyspace, long retainedBytes) {
        long bytesMax =
                retainedBytes > 0 ? retainedBytes : WalOptions.defaults().retentionBytes();
        boolean isDue = keyspace.state().offset() - engine.kept() > bytesMax;
        if (isDue && System.nanoTime() - notBeforeNanos >= 0 && keeping.compareAndSet(false, true)) {
            Thread thread = new Thread(this::keepRows, "image");
            thread.setDaemon(true);
            thread.start();
        }
    }

    private void keepRows() {
        try {
            engine.keepRows();
            isKeeping = true;
        } catch (IOException | RuntimeException | Error e) {
            notBeforeNanos = System.nanoTime() + RETRY_NANOS;
            if (isKeeping) {
                LOG.warn("rows in memory could not be stored, the log before them stays; it will be tried again", e);
            }
            isKeeping = false;
        } finally {
            keeping.set(false);
        }
    }
}
