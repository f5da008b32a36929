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
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A snapshot that arrives in chunks, over any number of connections. Verified chunks are appended to a
 * {@link ChunkTarget}, which loads them, also while there is no connection.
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
    private final ChunkTarget target;
    private final AtomicLong readBytes = new AtomicLong();
    private volatile SyncProgress progress;
    private ChunkParser parser;
    private @Nullable Events events; // while attached
    private boolean isPaused;
    private boolean isLoaded;
    private boolean isOver;
    private boolean hasFailed;

    private ChunkDownload(
            LinkContext context,
            SnapshotSpace space,
            Staging staging,
            ResyncNote note,
            int segment,
            ChunkPosition start) {
        this.context = context;
        this.space = space;
        this.staging = staging;
        this.note = note;
        this.target = note.snapshot().hasFiles()
                ? new FileLoader(context, staging, note, start, new Outcome())
                : new SegmentLoader(context, staging, note, segment, start, new Outcome());
        this.parser = new ChunkParser(start);
        this.progress = new SyncProgress(0, -1, context.clock());
    }

    /** Starts a download in a new generation. */
    static ChunkDownload begin(LinkContext context, SnapshotSpace space, SnapshotPoint point, ChunkedSnapshot snapshot)
            throws IOException {
        EngineOptions options = context.engine().options();
        Staging staging = snapshot.hasFiles()
                ? context.engine().stageFiles()
                : context.engine().stage(point.id(), 0);
        ResyncNote note = new ResyncNote(point, snapshot, ResyncNote.layoutOf(options));
        ChunkDownload download = new ChunkDownload(context, space, staging, note, 0, ChunkPosition.START);
        try {
            if (!options.memory()) {
                note.record(staging, ResyncNote.progress(0, ChunkPosition.START));
            }
            download.target.recover();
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
        if (note.snapshot().hasFiles()) {
            return new ChunkDownload(
                            context,
                            space,
                            staging,
                            note,
                            0,
                            ResyncNote.position(staging.note().progress(), 0))
                    .recovered();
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
        return new ChunkDownload(context, space, staging, note, start.isEnd() ? 0 : (int) segments, start).recovered();
    }

    private ChunkDownload recovered() throws IOException {
        try {
            target.recover();
            return this;
        } catch (IOException | RuntimeException e) {
            discard();
            throw e;
        }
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
        return target.position();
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

    /** Whether the snapshot could not be loaded, for another reason than a lack of space. */
    boolean hasFailed() {
        return hasFailed;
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
                target.append(chunk, parser.position());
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
        boolean pauses = target.isBehind() && !isComplete();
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
        hasFailed = !SystemError.NO_SPACE.isReportedBy(cause) && !(cause instanceof StoreFullException);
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
        try {
            target.close();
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
    private final class Outcome implements ChunkTarget.Outcome {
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
