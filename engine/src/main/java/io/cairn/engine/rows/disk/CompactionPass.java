package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.ManualCompaction.Result;
import io.cairn.engine.rows.disk.CompactionPlan.Part;
import io.cairn.engine.rows.rocks.FamilyFiles;
import io.cairn.engine.rows.rocks.FamilyFiles.Sst;
import io.cairn.engine.rows.rocks.InputVerifier;
import io.cairn.engine.rows.rocks.RocksWriter;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Compacts a list of parts, one at a time. It must never stop the writes of clients, so it skips a part whose output may
 * not fit into the spare disk space, or that has a corrupt file.
 *
 * <p><i>Confined to the {@code idle-compaction} thread.</i>
 */
final class CompactionPass {
    /** The space that a part needs per byte of its files. Its output may be compressed less, and clients write too. */
    private static final double SPACE_FACTOR = 1.5;

    private final RocksWriter writer;
    private final InputVerifier verifier;
    private final Queue<Part> parts;
    private final BooleanSupplier isCancelled;
    private final long marginBytes;
    private final long totalBytes;
    private long doneBytes;
    private long readBytes;
    private boolean collectsBlobs;
    private Result result = Result.OK;

    /**
     * Creates a pass. Any thread may evaluate {@code isCancelled}.
     *
     * @param marginBytes the spare disk space below which no part is compacted
     */
    CompactionPass(RocksWriter writer, List<Part> parts, long marginBytes, BooleanSupplier isCancelled) {
        this.writer = writer;
        this.verifier = writer.newVerifier();
        this.parts = new ArrayDeque<>(parts);
        this.isCancelled = isCancelled;
        this.marginBytes = marginBytes;
        this.totalBytes = parts.stream().mapToLong(Part::bytes).sum();
    }

    /** Whether there is enough spare disk space to compact some files. */
    static boolean fits(List<Sst> inputs, long spareBytes) {
        return spareBytes
                >= SPACE_FACTOR * inputs.stream().mapToLong(Sst::bytes).sum();
    }

    /** Returns the next part, or null if the pass is complete or cancelled. */
    @Nullable
    Part next() {
        return isCancelled.getAsBoolean() ? null : parts.peek();
    }

    int percent() {
        return (int) Math.min(99, 100 * doneBytes / Math.max(1, totalBytes));
    }

    /** The bytes that the compactions have read beyond the size of the parts. */
    long overheadBytes() {
        return Math.max(0, readBytes - doneBytes);
    }

    Result result() {
        return result;
    }

    /** Extends a complete pass by parts whose live blobs are moved to new files. Only the first call has an effect. */
    void collectBlobs(List<String> blobFiles, List<Part> more) {
        if (collectsBlobs) {
            return;
        }
        collectsBlobs = true;
        if (verify(blobFiles)) {
            parts.addAll(more);
        }
    }

    private boolean verify(List<String> names) {
        if (verifier.areIntact(names, isCancelled)) {
            return true;
        }
        result = isCancelled.getAsBoolean() ? Result.CANCELLED : Result.ERR;
        return false;
    }

    /** Returns whether files fit and are intact, and otherwise records the reason as the result. */
    private boolean admit(List<Sst> inputs, long spareBytes) {
        if (spareBytes < marginBytes || !fits(inputs, spareBytes)) {
            result = result == Result.OK ? Result.NO_SPACE : result;
            return false;
        }
        return verify(inputs.stream().map(Sst::name).toList());
    }

    /**
     * Compacts or skips the next part, and returns about how many bytes its compaction has read.
     *
     * @param listing lists the current files of the part's column family
     */
    long compactNext(Supplier<FamilyFiles> listing, LongSupplier spareBytes, boolean isIdle) {
        Part part = parts.remove();
        doneBytes += part.bytes();
        FamilyFiles files = listing.get();
        List<Sst> inputs = files.inputs(part.from(), part.to(), writer.maxCompactionBytes(part.family()));
        // RocksDB moves a file that overlaps no other into the last level with its tombstones.
        boolean rewritesLastLevel = collectsBlobs
                || inputs.stream().anyMatch(file -> file.deletions() > 0 && file.overlaps(part.from(), part.to()));
        if (!rewritesLastLevel && inputs.stream().allMatch(files::isInLastLevel)) {
            return 0;
        }
        if (!admit(inputs, spareBytes.getAsLong())) {
            return 0;
        }
        // A flush during the verification can add inputs. Under writes, waiting for a stable list might never end.
        inputs = listing.get().inputs(part.from(), part.to(), writer.maxCompactionBytes(part.family()));
        if (!admit(inputs, spareBytes.getAsLong())) {
            return 0;
        }
        long bytes = inputs.stream().mapToLong(Sst::bytes).sum();
        Runnable compaction = () -> {
            if (!writer.compact(part.family(), part.from(), part.to(), rewritesLastLevel, isIdle, isCancelled)) {
                result = Result.ERR;
            }
        };
        if (collectsBlobs) {
            writer.collectingBlobs(spareBytes.getAsLong() - bytes, compaction);
            return bytes + (long) ((double) files.blobBytes() * bytes / Math.max(1, files.sum(Sst::bytes)));
        }
        long before = writer.compactedBytes();
        compaction.run();
        writer.adjustBlobCollection();
        long read = Math.min(bytes, writer.compactedBytes() - before); // the counter includes automatic compactions
        readBytes += read;
        return read;
    }
}
