package io.cairn.replication.replica;

import io.cairn.engine.directory.Staging;
import io.cairn.replication.peer.ReplicationSettings;
import io.cairn.replication.peer.SyncProgress;
import io.cairn.snapshot.rdb.RdbReadOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The link thread's side of the transfer of a plain RDB stream: parses the length or EOF mark, forwards the bytes to a
 * {@link SnapshotReception} and reports the result.
 *
 * <p>The progress and the byte counters may be read by any thread.
 *
 * <p><i>Confined to the link thread.</i>
 */
final class SnapshotDownload implements Download {
    private static final int MARK_BYTES = 40;

    private final LinkContext context;
    private final SnapshotPoint point;
    private final SnapshotSpace space;
    private final Events events;
    private final AtomicLong readBytes = new AtomicLong();
    private volatile long totalBytes = -1;
    private volatile SyncProgress progress;
    private volatile @Nullable SnapshotReception reception;
    private boolean cancelled;
    private long remainingBytes;
    private byte @Nullable [] mark;
    private final byte[] newest = new byte[MARK_BYTES]; // the most recent bytes, to detect the EOF mark

    /** Creates a download that is waiting for the line that announces the snapshot. */
    SnapshotDownload(LinkContext context, SnapshotPoint point, SnapshotSpace space, Events events) {
        this.context = context;
        this.point = point;
        this.space = space;
        this.events = events;
        this.progress = new SyncProgress(0, -1, context.clock());
    }

    @Override
    public long totalBytes() {
        return totalBytes;
    }

    @Override
    public SyncProgress progress() {
        SnapshotKeys keys = countedKeys();
        if (keys != null) {
            progress.revise(keys.loaded(), keys.announced());
        }
        return progress;
    }

    /** Returns the keys if progress is measured in them, because the snapshot has no length. */
    private @Nullable SnapshotKeys countedKeys() {
        SnapshotReception receiving = reception;
        return receiving == null || totalBytes >= 0 ? null : receiving.keys();
    }

    @Override
    public long readBytes() {
        return readBytes.get();
    }

    @Override
    public long done() {
        SnapshotKeys keys = countedKeys();
        return keys == null ? readBytes() : keys.loaded();
    }

    @Override
    public boolean isStarved() {
        SnapshotReception receiving = reception;
        return receiving == null || receiving.isStarved();
    }

    /** Handles the line that announces the snapshot. */
    void announced(String line) throws IOException {
        if (!line.startsWith("$")) {
            throw new IOException("primary sent \"" + line + "\" instead of a snapshot");
        }
        if (line.startsWith("$EOF:")) {
            byte[] announced = line.substring(5).getBytes(StandardCharsets.US_ASCII);
            if (announced.length != MARK_BYTES) {
                throw new IOException(
                        "primary announced a snapshot with an EOF mark of " + announced.length + " bytes");
            }
            mark = announced;
            remainingBytes = Long.MAX_VALUE;
        } else {
            try {
                remainingBytes = Long.parseLong(line.substring(1));
            } catch (NumberFormatException e) {
                throw new IOException("primary sent \"" + line + "\" instead of the snapshot length", e);
            }
            totalBytes = remainingBytes;
            progress = new SyncProgress(0, totalBytes, context.clock());
            space.require(totalBytes);
        }
        ReplicationSettings settings = context.settings().get();
        SnapshotReception begun = new SnapshotReception(
                context.engine(),
                point.id(),
                point.offset(),
                mark,
                RdbReadOptions.DEFAULT
                        .withDatabases(settings.databases())
                        .withSkipUnsupported(settings.skipUnsupportedKeys()),
                new Outcome());
        reception = begun;
        context.snapshots().execute(begun);
    }

    /** Forwards snapshot bytes. Bytes that follow a snapshot of known length are left in the buffer. */
    @Override
    public void receive(ByteBuffer bytes) throws IOException {
        SnapshotReception receiving = reception;
        if (receiving == null || remainingBytes == 0) {
            return;
        }
        int length = (int) Math.min(bytes.remaining(), remainingBytes);
        if (length > 0) {
            ByteBuffer part = bytes.slice(bytes.position(), length);
            bytes.position(bytes.position() + length);
            long before = readBytes.getAndAdd(length);
            if (before / SPACE_CHECK_BYTES != (before + length) / SPACE_CHECK_BYTES) {
                space.requireRest();
            }
            int kept = Math.min(length, MARK_BYTES);
            System.arraycopy(newest, kept, newest, 0, MARK_BYTES - kept);
            part.get(length - kept, newest, MARK_BYTES - kept, kept);
            if (totalBytes >= 0) {
                remainingBytes -= length;
            }
            if (!receiving.offer(part)) {
                events.reading(false);
            }
        }
        if (remainingBytes == 0) {
            progress.finish();
            receiving.end();
            events.reading(false); // later bytes wait in the socket until the keyspace is installed
        }
    }

    @Override
    public boolean isComplete() {
        byte[] expected = mark;
        return reception != null && (expected == null ? remainingBytes == 0 : Arrays.equals(expected, newest));
    }

    /** Cancels the download and discards its result. */
    @Override
    public void cancel() {
        cancelled = true;
        SnapshotReception receiving = reception;
        if (receiving != null) {
            receiving.cancel();
        }
    }

    /** Forwards events from the snapshot thread to the link thread. */
    private final class Outcome implements SnapshotReception.Outcome {
        private void onLink(Runnable task, Runnable otherwise) {
            context.connector().execute(() -> {
                if (cancelled) {
                    otherwise.run();
                } else {
                    task.run();
                }
            });
        }

        @Override
        public void hasSpace() {
            onLink(
                    () -> {
                        if (remainingBytes > 0) {
                            events.reading(true);
                        }
                    },
                    () -> {});
        }

        @Override
        public void complete(Staging staging, ByteBuffer rest, long keys, long bytes) {
            onLink(() -> events.received(staging, rest, keys, bytes), staging::close);
        }

        @Override
        public void failed(Exception cause) {
            onLink(() -> events.failed(cause), () -> {});
        }
    }
}
