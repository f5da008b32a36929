package io.cairn.replication.replica;

import io.cairn.engine.directory.Staging;
import io.cairn.platform.files.LocalFiles;
import io.cairn.snapshot.chunk.Chunk;
import io.cairn.snapshot.chunk.ChunkDecoder;
import io.cairn.snapshot.chunk.ChunkParser;
import io.cairn.snapshot.chunk.ChunkPosition;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Appends RDB data to a {@link ChunkSpool}, and loads its segments. Segments are decoded in parallel and committed in
 * order. No thread waits for the network or for a segment that is not being decoded.
 *
 * <p>Up to eight threads on each side encode and load ranges of keys, and one large value takes one thread. Each segment
 * owns a range of versions, so the SST files of its elements overlap no others and go to the last level. After a crash,
 * the rows of uncommitted versions are deleted and loaded again from the spool.
 *
 * <p><i>Confined to the link thread</i>, except for its private methods.
 */
final class SegmentLoader implements ChunkTarget {

    private record Decoded(ChunkSpool.Segment segment, Staging.Part part) {}

    private final LinkContext context;
    private final Staging staging;
    private final ResyncNote note;
    private final Path directory;
    private final ChunkSpool spool;
    private final StagingTasks tasks;
    private final Outcome outcome;
    private final int threadsMax;

    /** Held while segments are committed, and taken before this object's monitor. */
    private final Object committing = new Object();

    private final Map<Integer, Decoded> decoded = new ConcurrentHashMap<>();
    private int nextCommit; // guarded by committing
    private final Deque<ChunkSpool.Segment> waiting = new ArrayDeque<>(); // guarded by this, like the counters
    private int uncommitted;
    private int decoders; // submitted to the executor

    SegmentLoader(
            LinkContext context,
            Staging staging,
            ResyncNote note,
            int firstSegment,
            ChunkPosition start,
            Outcome outcome) {
        this.context = context;
        this.staging = staging;
        this.note = note;
        this.directory = staging.directory().resolve("chunks");
        this.spool = new ChunkSpool(directory, staging.partBytes(), firstSegment, start, this::load);
        this.tasks = new StagingTasks(context.snapshots(), staging, outcome::failed);
        this.nextCommit = firstSegment;
        this.outcome = outcome;
        this.threadsMax = staging.parallelism();
    }

    @Override
    public void recover() throws IOException {
        if (position().isEnd()) { // an earlier process has committed the last segment
            tasks.execute(() -> complete(true));
        } else {
            spool.recover();
        }
    }

    @Override
    public ChunkPosition position() {
        return spool.position();
    }

    @Override
    public void append(Chunk chunk, ChunkPosition end) throws IOException {
        spool.append(chunk, end);
    }

    /** Queues the next segment. */
    private synchronized void load(ChunkSpool.Segment segment) {
        waiting.add(segment);
        uncommitted++;
        if (decoders < threadsMax) {
            decoders++;
            tasks.execute(this::decodeWaiting);
        }
    }

    /** Whether a segment is ready for the next free thread, so that receiving more would only use disk space. */
    @Override
    public synchronized boolean isBehind() {
        return uncommitted > threadsMax;
    }

    private synchronized ChunkSpool.@Nullable Segment nextWaiting() {
        ChunkSpool.Segment next = tasks.isStopped() ? null : waiting.poll();
        decoders -= next == null ? 1 : 0;
        return next;
    }

    private void decodeWaiting() throws IOException {
        for (ChunkSpool.Segment segment = nextWaiting(); segment != null; segment = nextWaiting()) {
            decoded.put(segment.number(), new Decoded(segment, decode(segment)));
            synchronized (committing) {
                for (Decoded next = decoded.remove(nextCommit); next != null; next = decoded.remove(nextCommit)) {
                    commit(next.segment(), next.part());
                    nextCommit++;
                }
            }
        }
    }

    private Staging.Part decode(ChunkSpool.Segment segment) throws IOException {
        try (FileChannel file = FileChannel.open(segment.file(), StandardOpenOption.READ)) {
            ChunkParser parser = new ChunkParser(segment.start());
            ChunkDecoder decoder = new ChunkDecoder(
                    segment.start(), segment.end(), note.snapshot().hasSlots(), () -> {
                        tasks.requireRunning();
                        return parser.next(file);
                    });
            try (Staging.Part part = segment.start().isInVersionOrder()
                    ? staging.unorderedPart(segment.number())
                    : staging.part(segment.number(), note.snapshot().hasSlots(), decoder::checkOrder)) {
                decoder.decode(part.sink(), context.settings().get().databases());
                if (!parser.position().encode().equals(segment.end().encode())) {
                    throw new IOException("file " + segment.file() + " was truncated");
                }
                part.flush();
                return part;
            }
        }
    }

    private void commit(ChunkSpool.Segment segment, Staging.Part part) throws IOException {
        tasks.requireRunning();
        record(ResyncNote.progress(segment.number(), segment.start()) + " "
                + ResyncNote.progress(segment.number() + 1, segment.end()));
        part.commit();
        Files.delete(segment.file());
        synchronized (this) {
            uncommitted--;
        }
        outcome.committed();
        if (segment.end().isEnd()) {
            complete(segment.start().isInVersionOrder());
        }
    }

    private void complete(boolean mayHaveDuplicates) throws IOException {
        if (mayHaveDuplicates) {
            staging.requireDistinctKeys();
        }
        record(ResyncNote.LOADED);
        LocalFiles.deleteRecursively(directory);
        staging.complete(note.point().offset(), note.snapshot().streamDb());
        outcome.complete();
    }

    /** The memory engine has no durable rows to resume from. */
    private void record(String progress) throws IOException {
        if (!context.engine().options().memory()) {
            note.record(staging, progress);
        }
    }

    @Override
    public void close() throws IOException {
        tasks.stop();
        spool.close();
    }
}
