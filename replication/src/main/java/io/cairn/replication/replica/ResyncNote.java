package io.cairn.replication.replica;

import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.ResumeNote;
import io.cairn.engine.directory.Staging;
import io.cairn.replication.peer.ChunkedSnapshot;
import io.cairn.snapshot.chunk.ChunkPosition;
import java.io.IOException;

/**
 * What a full resync records in the {@link ResumeNote}.
 *
 * <pre>
 *   input    := '+FULLRESYNC ' id ' ' offset LF announcement LF layout
 *   progress := 'loaded' | segment ' ' position [ ' ' segment ' ' position ]
 * </pre>
 *
 * <p>The applied offset of the new generation is the number of segments that it contains. Before a segment is
 * committed, the progress gets the start positions of that segment and of the next, so it covers both outcomes of a
 * crash. {@code loaded} is recorded after the last segment, before the applied offset becomes the replication offset.
 * A snapshot of files has only segment 0, before whose position all files are verified and durable.
 *
 * @param layout this node's databases or slots, which must not change during the full resync
 */
record ResyncNote(SnapshotPoint point, ChunkedSnapshot snapshot, String layout) {
    static final String LOADED = "loaded";

    static String layoutOf(EngineOptions options) {
        return options.slots() ? "slots" : options.databases() + " databases";
    }

    static ResyncNote parse(ResumeNote note) throws IOException {
        String[] lines = note.input().split("\n", -1);
        if (lines.length != 3) {
            throw new IOException("the resume note is corrupt");
        }
        return new ResyncNote(SnapshotPoint.of(lines[0]), ChunkedSnapshot.parse(lines[1]), lines[2]);
    }

    /** Formats the position at which a segment starts. */
    static String progress(int segment, ChunkPosition start) {
        return segment + " " + start.encode();
    }

    /** Returns the position after the given number of committed segments. */
    static ChunkPosition position(String progress, long segments) throws IOException {
        if (progress.equals(LOADED)) {
            return ChunkPosition.END;
        }
        String[] words = progress.split(" ", -1);
        for (int i = 0; i + 1 < words.length; i += 2) {
            if (words[i].equals(Long.toString(segments))) {
                return ChunkPosition.parse(words[i + 1]);
            }
        }
        throw new IOException("the resume note has no position for segment " + segments);
    }

    void record(Staging staging, String progress) throws IOException {
        String input = "+FULLRESYNC " + point.id() + " " + point.offset() + "\n" + snapshot.encode() + "\n" + layout;
        staging.record(ResumeNote.Kind.RESYNC, progress, input);
    }
}
