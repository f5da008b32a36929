package io.cairn.replication.replica;

import io.cairn.platform.files.LocalFiles;
import io.cairn.snapshot.chunk.Chunk;
import io.cairn.snapshot.chunk.ChunkParser;
import io.cairn.snapshot.chunk.ChunkPosition;
import io.cairn.snapshot.chunk.CorruptChunkException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The chunks that have been received but not loaded yet, in numbered files. Each file is a <em>segment</em> that starts
 * and ends between keys, so it can be decoded on its own. A value of any size lies within one segment. The keys
 * of a segment are all in key order or all in version order.
 *
 * <p>The files are not synced, and most are deleted before they reach the disk. They survive the death of the process.
 * After a power failure, the checksums and positions of the chunks show how much is left.
 *
 * <p><i>Confined to the link thread.</i>
 */
final class ChunkSpool implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(ChunkSpool.class);

    /** Segments grow to eight times their initial size, so that a large snapshot needs fewer commits. */
    private static final int GROWTH_MAX = 8;

    private static final int SEGMENTS_PER_GROWTH = 128;

    /** A complete segment. */
    record Segment(int number, Path file, ChunkPosition start, ChunkPosition end) {}

    private final Path directory;
    private final long segmentBytes;
    private final Consumer<Segment> onSegment;
    private int number;
    private ChunkPosition start;
    private ChunkPosition position;
    private long bytes;
    private @Nullable FileChannel file;

    /**
     * Creates a spool that continues with the given segment. Call {@link #recover} next.
     *
     * @param onSegment receives each complete segment, and must delete its file after loading it
     */
    ChunkSpool(Path directory, long segmentBytes, int number, ChunkPosition start, Consumer<Segment> onSegment) {
        this.directory = directory;
        this.segmentBytes = segmentBytes;
        this.onSegment = onSegment;
        this.number = number;
        this.start = start;
        this.position = start;
    }

    /** The position at which the next chunk must start. */
    ChunkPosition position() {
        return position;
    }

    /** Takes over the valid chunks that an earlier process left, and deletes the rest. */
    void recover() throws IOException {
        LocalFiles.createDirectories(directory);
        int first = number;
        List<Segment> complete = new ArrayList<>();
        do {
            readValidChunks();
            if (!isFull() && !(bytes > 0 && position.isBetweenKeys() && Files.exists(path(number + 1)))) {
                break;
            }
            complete.add(endSegment());
        } while (!position.isEnd());
        Set<Path> kept =
                IntStream.rangeClosed(first, number).mapToObj(this::path).collect(Collectors.toSet());
        try (Stream<Path> files = Files.list(directory)) {
            for (Path stale : files.filter(each -> !kept.contains(each)).toList()) {
                Files.delete(stale);
            }
        }
        complete.forEach(onSegment);
    }

    private void readValidChunks() throws IOException {
        FileChannel channel = file();
        ChunkParser parser = new ChunkParser(position);
        long validBytes = 0;
        try {
            for (Chunk chunk = parser.next(channel); chunk != null; chunk = parser.next(channel)) {
                validBytes = channel.position();
                count(chunk, parser.position());
            }
        } catch (CorruptChunkException e) {
            LOG.warn(
                    "discarding the end of the received snapshot file={} offset={} reason=\"{}\"",
                    path(number),
                    validBytes,
                    e.getMessage());
        }
        channel.truncate(validBytes).position(validBytes);
    }

    /** Appends a verified chunk that ends at the given position. */
    void append(Chunk chunk, ChunkPosition end) throws IOException {
        FileChannel channel = file();
        for (ByteBuffer rest = chunk.bytes(); rest.hasRemaining(); ) {
            channel.write(rest);
        }
        count(chunk, end);
        if (isFull()) {
            onSegment.accept(endSegment());
        }
    }

    private void count(Chunk chunk, ChunkPosition end) {
        bytes += Math.max(chunk.rawBytes(), chunk.bytes().remaining());
        position = end;
    }

    /** The first segment is small, so that loading starts early. */
    private boolean isFull() {
        long limit =
                number == 0 ? segmentBytes / 4 : segmentBytes * Math.min(GROWTH_MAX, 1 + number / SEGMENTS_PER_GROWTH);
        boolean endsKeyOrder = position.isInVersionOrder() && !start.isInVersionOrder();
        return position.isEnd() || (position.isBetweenKeys() && (bytes >= limit || endsKeyOrder));
    }

    private Segment endSegment() throws IOException {
        close();
        Segment segment = new Segment(number, path(number), start, position);
        number++;
        start = position;
        bytes = 0;
        return segment;
    }

    private FileChannel file() throws IOException {
        FileChannel open = file;
        if (open == null) {
            open = FileChannel.open(
                    path(number), StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
            file = open;
        }
        return open;
    }

    private Path path(int segment) {
        return directory.resolve(Integer.toString(segment));
    }

    @Override
    public void close() throws IOException {
        FileChannel open = file;
        file = null;
        if (open != null) {
            open.close();
        }
    }
}
