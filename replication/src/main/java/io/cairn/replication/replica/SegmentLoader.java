package io.cairn.replication.replica;

import io.cairn.engine.directory.Staging;
import io.cairn.platform.files.LocalFiles;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.platform.threads.Threads;
import io.cairn.snapshot.chunk.ChunkDecoder;
import io.cairn.snapshot.chunk.ChunkParser;
import java.io.IOException;
import java.io.InterruptedIOException;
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
 * Loads the segments of a {@link ChunkSpool} into a new generation. Segments are decoded in parallel and committed in
 * order. No thread waits for the network or for a segment that is not being decoded.
 *
 * <p><i>Thread-safe.</i>
 */
final class SegmentLoader {
    /** Callbacks, which run on a snapshot thread. */
    interface Outcome {
        /** The {@link #isBehind backlog} has shrunk. */
        void committed();

        /** The generation is ready to be installed. */
        void complete();

        void failed(Exception cause);
    }

    private record Decoded(ChunkSpool.Segment segment, Staging.Part part) {}

    private final LinkContext context;
    private final Staging staging;
    private final ResyncNote note;
    private final Path spool;
    private final Outcome outcome;
    private final int threadsMax;
    private final LargeElements largeElements;

    /** Held while segments are committed, and taken before this object's monitor. */
    private final Object committing = new Object();

    private final Map<Integer, Decoded> decoded = new ConcurrentHashMap<>();
    private int nextCommit; // guarded by committing
    private final Deque<ChunkSpool.Segment> waiting = new ArrayDeque<>(); // guarded by this, like the counters
    private int uncommitted;
    private int decoders; // submitted to the executor
    private int running;
    private volatile boolean isStopped;

    /** @param spool the directory of the segments, which is deleted at the end */
    SegmentLoader(
            LinkContext context, Staging staging, ResyncNote note, Path spool, int firstSegment, Outcome outcome) {
        this.context = context;
        this.staging = staging;
        this.note = note;
        this.spool = spool;
        this.nextCommit = firstSegment;
        this.outcome = outcome;
        this.threadsMax = staging.parallelism();
        this.largeElements = new LargeElements(
                HeapLimit.heapBytes(), context.engine().context().settings().maxHeapBytes(), threadsMax);
    }

    /** Queues the next segment. */
    synchronized void load(ChunkSpool.Segment segment) {
        waiting.add(segment);
        uncommitted++;
        if (decoders < threadsMax) {
            decoders++;
            execute(this::decodeWaiting);
        }
    }

    /** Completes a generation whose last segment an earlier process has committed. */
    void completeOnly() {
        execute(() -> complete(true));
    }

    /** Whether a segment is ready for the next free thread, so that receiving more would only use disk space. */
    synchronized boolean isBehind() {
        return uncommitted > threadsMax;
    }

    private interface Work {
        void run() throws IOException;
    }

    private void execute(Work work) {
        context.snapshots().execute(() -> {
            if (!enter()) {
                return;
            }
            try {
                work.run();
            } catch (IOException | RuntimeException e) {
                outcome.failed(e);
            } catch (Error e) {
                outcome.failed(new IOException("cannot load the snapshot: " + e, e));
            } finally {
                leave();
            }
        });
    }

    private synchronized boolean enter() {
        if (isStopped) {
            return false;
        }
        running++;
        return true;
    }

    private synchronized void leave() {
        running--;
        notifyAll();
    }

    private synchronized ChunkSpool.@Nullable Segment nextWaiting() {
        ChunkSpool.Segment next = isStopped ? null : waiting.poll();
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
                        requireRunning();
                        return parser.next(file);
                    });
            try (Staging.Part part = segment.start().isInVersionOrder()
                    ? staging.unorderedPart(segment.number())
                    : staging.part(segment.number(), note.snapshot().hasSlots(), decoder::checkOrder)) {
                decoder.decode(part.sink(), context.settings().get().databases(), largeElements);
                if (!parser.position().encode().equals(segment.end().encode())) {
                    throw new IOException("file " + segment.file() + " was truncated");
                }
                part.flush();
                return part;
            } finally {
                largeElements.release();
            }
        }
    }

    private void commit(ChunkSpool.Segment segment, Staging.Part part) throws IOException {
        requireRunning();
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
        LocalFiles.deleteRecursively(spool);
        staging.complete(note.point().offset(), note.snapshot().streamDb());
        outcome.complete();
    }

    /** The memory engine has no durable rows to resume from. */
    private void record(String progress) throws IOException {
        if (!context.engine().options().memory()) {
            note.record(staging, progress);
        }
    }

    private void requireRunning() throws IOException {
        if (isStopped) {
            throw new InterruptedIOException("loading the snapshot was cancelled");
        }
    }

    /** Stops loading, and waits until no thread uses the generation. */
    void stop() {
        isStopped = true;
        staging.cancel();
        synchronized (this) {
            Threads.waitWhile(this, () -> running > 0);
        }
    }
}
