package io.cairn.replication.replica;

import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.Staging;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.platform.SystemError;
import io.cairn.replication.peer.ChunkedSnapshot;
import io.cairn.replication.peer.SyncProgress;
import io.cairn.snapshot.chunk.Chunk;
import io.cairn.snapshot.chunk.ChunkParser;
import io.cairn.snapshot.chunk.ChunkPosition;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A snapshot that arrives in chunks, over any number of connections. Verified chunks are appended to a
 * {@link ChunkSpool}, from which a {@link SegmentLoader} loads them, also while there is no connection.
 *
 * <p>The result is installed only while the download is {@linkplain #attach attached}, that is, after a handshake in
 * which the primary has confirmed the transfer. The failover protocol therefore treats a resumed full resync exactly
 * like a new one.
 *
 * <p><i>Confined to the link thread.</i>
 */
final class ChunkDownload implements Download {
    private static final Logger LOG = LoggerFactory.getLogger(ChunkDownload.class);

    private final LinkContext context;
    private final SnapshotSpace space;
    private final Staging staging;
    private final ResyncNote note;
    private final SegmentLoader loader;
    private final ChunkSpool spool;
    private final AtomicLong readBytes = new AtomicLong();
    private volatile SyncProgress progress;
    private ChunkParser parser;
    private @Nullable Events events; // while attached
    private boolean isPaused;
    private boolean isLoaded;
    private boolean isOver;

    private ChunkDownload(
            LinkContext context,
            SnapshotSpace space,
            Staging staging,
            ResyncNote note,
            int segment,
            ChunkPosition start) {
        Path directory = staging.directory().resolve("chunks");
        this.context = context;
        this.space = space;
        this.staging = staging;
        this.note = note;
        this.loader = new SegmentLoader(context, staging, note, directory, segment, new Outcome());
        this.spool = new ChunkSpool(directory, staging.partBytes(), segment, start, loader::load);
        this.parser = new ChunkParser(start);
        this.progress = new SyncProgress(0, -1, context.clock());
    }

    /** Starts a download in a new generation. */
    static ChunkDownload begin(LinkContext context, SnapshotSpace space, SnapshotPoint point, ChunkedSnapshot snapshot)
            throws IOException {
        EngineOptions options = context.engine().options();
        Staging staging = context.engine().stage(point.id(), 0);
        ResyncNote note = new ResyncNote(point, snapshot, ResyncNote.layoutOf(options));
        ChunkDownload download = new ChunkDownload(context, space, staging, note, 0, ChunkPosition.START);
        try {
            if (!options.memory()) {
                note.record(staging, ResyncNote.progress(0, ChunkPosition.START));
            }
            download.spool.recover();
            return download;
        } catch (IOException | RuntimeException e) {
            download.discard();
            throw e;
        }
    }

    /** Continues the download in a generation that an earlier link or process left. The caller closes it on failure. */
    static ChunkDownload reopen(LinkContext context, SnapshotSpace space, Staging staging) throws IOException {
        EngineOptions options = context.engine().options();
        ResyncNote note = ResyncNote.parse(staging.note());
        if (options.memory() || !note.layout().equals(ResyncNote.layoutOf(options))) {
            throw new IOException("the engine, the number of databases or the cluster mode has changed");
        }
        AppliedState stored = staging.storedState();
        long segments = stored == null ? 0 : stored.offset();
        ChunkPosition start = ResyncNote.position(staging.note().progress(), segments);
        if (stored != null) {
            staging.resumeKeys(stored);
        } else if (start.isEnd()) {
            throw new IOException("the loaded rows are missing");
        } else {
            staging.beginKeys(note.point().id(), 0);
        }
        ChunkDownload download =
                new ChunkDownload(context, space, staging, note, start.isEnd() ? 0 : (int) segments, start);
        try {
            download.spool.recover();
        } catch (IOException | RuntimeException e) {
            download.discard();
            throw e;
        }
        if (start.isEnd()) {
            download.loader.completeOnly();
        }
        return download;
    }

    SnapshotPoint point() {
        return note.point();
    }

    String token() {
        return note.snapshot().token();
    }

    ChunkedSnapshot.Content content() {
        return note.snapshot().content();
    }

    /** The position from which the primary must continue. */
    ChunkPosition position() {
        return spool.position();
    }

    /** The disk space that has been used so far. */
    long diskBytes() {
        return size(staging.directory().toFile());
    }

    /** Unlike {@code Files.walk}, this tolerates files that are deleted meanwhile. */
    private static long size(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Arrays.stream(children).mapToLong(ChunkDownload::size).sum();
    }

    /** Whether the download has been handed over for installation, suspended or discarded. */
    boolean isOver() {
        return isOver;
    }

    /** Starts receiving from a connection on which the primary continues at {@link #position}. */
    void attach(Events ofConnection) {
        events = ofConnection;
        isPaused = false;
        readBytes.set(0);
        parser = new ChunkParser(position());
        progress = new SyncProgress(position().rows(), note.snapshot().rows(), context.clock());
        if (isComplete()) {
            progress.finish();
        }
        onLink(this::deliver);
    }

    @Override
    public long totalBytes() {
        return -1;
    }

    @Override
    public long readBytes() {
        return readBytes.get();
    }

    @Override
    public SyncProgress progress() {
        return progress;
    }

    @Override
    public boolean isStarved() {
        return !isPaused && !isComplete();
    }

    @Override
    public boolean isComplete() {
        return !isOver && position().isEnd();
    }

    @Override
    public void receive(ByteBuffer bytes) throws IOException {
        long length = bytes.remaining();
        long before = readBytes.getAndAdd(length);
        if (before / SPACE_CHECK_BYTES != (before + length) / SPACE_CHECK_BYTES) {
            space.requireRest();
        }
        for (Chunk chunk = parser.next(bytes); chunk != null; chunk = parser.next(bytes)) {
            try {
                spool.append(chunk, parser.position());
            } catch (IOException e) {
                fail(e);
                return;
            }
        }
        if (isComplete()) {
            progress.finish();
        }
        pauseIfBehind();
    }

    @Override
    public long done() {
        return position().rows();
    }

    private void pauseIfBehind() {
        boolean pauses = loader.isBehind() && !isComplete();
        if (events != null && pauses != isPaused) {
            isPaused = pauses;
            events.reading(!pauses);
        }
    }

    private void deliver() {
        Events attached = events;
        if (attached != null && isLoaded) {
            isOver = true;
            events = null;
            attached.received(staging, ByteBuffer.allocate(0), staging.state().allKeys(), readBytes());
        }
    }

    private void fail(Exception cause) {
        Events attached = events;
        discard();
        if (attached == null) {
            LOG.error("snapshot rejected, keeping the old data reason=\"{}\"", cause.getMessage(), cause);
        } else if (SystemError.NO_SPACE.isReportedBy(cause)) {
            String message = "cannot store the snapshot: " + SystemError.NO_SPACE.english();
            attached.failed(new StoreFullException(message, cause));
        } else {
            attached.failed(cause);
        }
    }

    /** Keeps what has been received for the next connection. */
    @Override
    public void cancel() {
        events = null;
    }

    /** Closes the files, and keeps them for another link or process. */
    void suspend() {
        if (stop()) {
            try {
                staging.suspend();
            } catch (IOException | StorageException e) {
                LOG.warn("cannot close the partly received snapshot", e);
            }
        }
    }

    /** Deletes what has been received. */
    void discard() {
        if (stop()) {
            staging.close();
        }
    }

    private boolean stop() {
        if (isOver) {
            return false;
        }
        isOver = true;
        events = null;
        loader.stop();
        try {
            spool.close();
        } catch (IOException e) {
            LOG.warn("cannot close the file of received chunks", e);
        }
        return true;
    }

    private void onLink(Runnable task) {
        context.connector().execute(() -> {
            if (!isOver) {
                task.run();
            }
        });
    }

    /** Forwards events from the snapshot threads to the link thread. */
    private final class Outcome implements SegmentLoader.Outcome {
        @Override
        public void committed() {
            onLink(ChunkDownload.this::pauseIfBehind);
        }

        @Override
        public void complete() {
            onLink(() -> {
                isLoaded = true;
                deliver();
            });
        }

        @Override
        public void failed(Exception cause) {
            onLink(() -> fail(cause));
        }
    }
}
