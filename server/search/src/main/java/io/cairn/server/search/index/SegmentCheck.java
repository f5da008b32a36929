package io.cairn.server.search.index;

import io.cairn.server.search.lucene.IndexFiles;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.apache.lucene.index.CorruptIndexException;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.SegmentReader;

/**
 * Verifies the checksums of one segment, and has its index rebuilt if they are wrong. It returns the number of bytes
 * that it has read. A segment that is gone has been verified by its merge.
 *
 * <p><i>Thread-safe.</i>
 */
record SegmentCheck(Index index, String name) implements LongSupplier {
    private interface Visitor {
        void visit(SegmentReader segment) throws IOException;
    }

    /** Returns the checks for the current segments of an index, or none if it is not ready. */
    static List<LongSupplier> of(Index index) {
        List<LongSupplier> checks = new ArrayList<>();
        forEachSegment(index, segment -> checks.add(new SegmentCheck(index, segment.getSegmentName())));
        return checks;
    }

    @Override
    public long getAsLong() {
        long[] bytes = {0};
        forEachSegment(index, segment -> {
            if (segment.getSegmentName().equals(name)) {
                segment.checkIntegrity();
                bytes[0] = IndexFiles.diskBytes(
                        segment.directory(), segment.getSegmentInfo().files());
            }
        });
        return bytes[0];
    }

    /** A file that cannot be read is as useless as a corrupt one. */
    private static void forEachSegment(Index index, Visitor visitor) {
        OpenIndex open = index.open();
        DirectoryReader reader = open == null ? null : open.pending().acquireReader();
        if (reader == null) {
            return;
        }
        try {
            try {
                for (LeafReaderContext leaf : reader.leaves()) {
                    visitor.visit((SegmentReader) leaf.reader());
                }
            } finally {
                reader.decRef();
            }
        } catch (IOException e) {
            index.report(open, new CorruptIndexException(String.valueOf(e.getMessage()), index.name(), e));
        } catch (RuntimeException | VirtualMachineError | AssertionError e) {
            index.report(open, e);
        }
    }
}
