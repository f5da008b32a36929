package io.cairn.replication.primary;

import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.SortQuota;
import io.cairn.engine.directory.StoreFiles;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.platform.time.Clock;
import io.cairn.replication.peer.ChunkedSnapshot;
import io.cairn.replication.peer.SyncProgress;
import io.cairn.snapshot.CheckpointKeys;
import io.cairn.snapshot.chunk.Chunk;
import io.cairn.snapshot.chunk.ChunkPosition;
import io.cairn.snapshot.chunk.ChunkSource;
import io.cairn.snapshot.chunk.FileReadAhead;
import io.cairn.snapshot.rdb.RdbDialect;
import io.cairn.snapshot.rdb.RdbHeader;
import io.cairn.snapshot.rdb.RdbOrigin;
import io.cairn.snapshot.rdb.RdbOutput;
import io.cairn.snapshot.rdb.RdbWriteOptions;
import io.cairn.snapshot.rdb.RdbWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a checkpoint to a replica as RDB data, or as chunks of its files.
 *
 * <pre>
 *   between Cairn nodes: {@link ChunkedSnapshot} CRLF  {@link Chunk}*
 *   with capa eof:   "$EOF:" mark(40) CRLF  rdb  mark(40)
 *   else:            "$" length CRLF  rdb                       written to a file first to find its length
 * </pre>
 *
 * <p><i>Confined to a snapshot thread</i>, except for {@link #output}, {@link #progress} and {@link #cancel}.
 */
final class SnapshotSender {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);
    private static final int COPY_BYTES = 256 << 10;

    private static final long KEEPALIVE_MILLIS = 250;
    private static final int ENCODERS_MAX = 8;

    private final String replica;
    private final Checkpoint checkpoint;
    private final RdbWriteOptions options;
    private final ReplicaHello.Contents contents;
    private final boolean isToCairn;
    private final boolean isToTool;
    private final SnapshotOutput output;
    private final @Nullable ChunkPlan plan;
    private final ChunkPosition start;
    private final long rows;
    private final SyncProgress progress;
    private final CheckpointKeys keys;
    private final Clock clock;
    private volatile @Nullable ChunkSource chunks;
    private volatile @Nullable RdbWriter plain;
    private long writtenMillis; // of the last bytes of a plain RDB stream
    private final boolean isForFile;
    private boolean exportsIndexes;

    /**
     * @param plan the content of chunks, or null for a plain RDB stream
     * @param start the position from which chunks are sent
     */
    SnapshotSender(
            String replica,
            ReplicaHello hello,
            Checkpoint checkpoint,
            @Nullable ChunkPlan plan,
            ChunkPosition start,
            SnapshotOutput output,
            Clock clock)
            throws IOException {
        this.replica = replica;
        this.checkpoint = checkpoint;
        this.options = RdbWriteOptions.STREAM.withDialect(hello.dialect());
        this.contents = hello.contents();
        this.isToCairn = hello.isCairn();
        this.isForFile = hello.rdbOnly();
        this.isToTool = isToCairn && hello.rdbOnly();
        this.output = output;
        this.start = start;
        this.keys = new CheckpointKeys(checkpoint, true);
        this.clock = clock;
        this.writtenMillis = clock.monotonicMillis();
        this.plan = plan;
        this.rows = plan != null && plan.content() == ChunkedSnapshot.Content.FILES
                ? fileBytes(checkpoint)
                : checkpoint.estimatedRows();
        this.progress = new SyncProgress(start.rows(), rows, clock);
    }

    private static long fileBytes(Checkpoint checkpoint) throws IOException {
        long bytes = 0;
        for (Path file : StoreFiles.of(checkpoint)) {
            bytes += Files.size(file);
        }
        return bytes;
    }

    /** Sets whether a server other than Cairn receives the definitions of search indexes. */
    void exportIndexes(boolean on) {
        exportsIndexes = on;
    }

    SnapshotOutput output() {
        return output;
    }

    SyncProgress progress() {
        return progress;
    }

    /** Whether a plain RDB stream has reached a value of a module type. Any thread may call this. */
    boolean hasModuleValues() {
        RdbWriter writer = plain;
        return writer != null && writer.hasModuleValues();
    }

    /** Makes the sender fail with an exception. */
    void cancel() {
        output.cancel();
        ChunkSource source = chunks;
        if (source != null) {
            source.cancel();
        }
    }

    /** Sends chunks. RDB data is encoded on all processors but one. */
    void sendChunks(String token, Resync.Reason reason, Executor threads) throws IOException {
        ChunkPlan chosen = Objects.requireNonNull(plan);
        AppliedState state = checkpoint.state();
        ChunkedSnapshot line = new ChunkedSnapshot(
                token, state.streamDb(), rows, state.hasSlots(), reason.code(), chosen.content(), chosen.obstacle());
        output.send(text(line.encode() + "\r\n"), !start.isEnd());
        if (chosen.content() == ChunkedSnapshot.Content.FILES) {
            try (FileReadAhead source = FileReadAhead.start(StoreFiles.of(checkpoint), start, threads)) {
                sendAll(source::next);
            }
            return;
        }
        int encoders = Math.max(1, Math.min(ENCODERS_MAX, Runtime.getRuntime().availableProcessors() - 1));
        try (ChunkSource source = ChunkSource.start(checkpoint, start, chosen.sort(), threads, encoders)) {
            chunks = source;
            sendAll(source::next);
        }
    }

    private interface Chunks {
        Chunk next() throws IOException;
    }

    private void sendAll(Chunks source) throws IOException {
        for (ChunkPosition position = start; !position.isEnd(); ) {
            Chunk chunk = source.next();
            position = chunk.end(position);
            output.send(chunk.bytes(), !position.isEnd());
            advance(position.rows());
        }
    }

    private void advance(long doneRows) {
        if (progress.advance(doneRows)) {
            LOG.info("sending snapshot replica={} {} bytes={}", replica, progress, output.sentBytes());
        }
    }

    void sendUntilMark(String mark, RdbHeader header, SortQuota sort) throws IOException {
        output.write(text("$EOF:" + mark + "\r\n"));
        drain(header, sort, output);
        output.write(text(mark));
    }

    void sendWithLength(Path directory, RdbHeader header, SortQuota sort) throws IOException {
        Path file = Files.createTempFile(directory, "temp-repl-", ".rdb");
        try (FileChannel channel = FileChannel.open(
                file, StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.DELETE_ON_CLOSE)) {
            drain(header, sort, RdbOutput.to(channel));
            output.write(text("$" + channel.size() + "\r\n"));
            ByteBuffer buffer = ByteBuffer.allocateDirect(COPY_BYTES);
            for (long at = 0; at < channel.size(); ) {
                buffer.clear();
                int read = channel.read(buffer, at);
                if (read < 0) {
                    throw new IOException("snapshot file " + file + " was truncated while it was being sent");
                }
                at += read;
                output.write(buffer.flip());
            }
        } finally {
            Files.deleteIfExists(file);
        }
    }

    RdbHeader header(long wallMillis, long heapBytes) {
        return new RdbHeader(wallMillis / 1000, heapBytes, RdbOrigin.of(checkpoint));
    }

    private void drain(RdbHeader header, SortQuota sort, RdbOutput destination) throws IOException {
        RdbWriter writer = new RdbWriter(
                bytes -> {
                    destination.write(bytes);
                    writtenMillis = clock.monotonicMillis();
                    advance(keys.rowsDone());
                },
                options);
        plain = writer;
        if (isToTool) {
            writer.announceMissingEntries();
        }
        writer.header(header);
        if (contents != ReplicaHello.Contents.NOTHING) {
            checkpoint.drainLibraries(writer);
        }
        if (contents == ReplicaHello.Contents.ALL) {
            if (isToCairn || (isForFile && !exportsIndexes)) {
                writer.indexesForCairn(checkpoint.indexes());
            } else if (exportsIndexes) {
                writer.indexesForRedis(checkpoint.indexes());
            }
            checkpoint.drainImports(writer);
            keys.write(writer, sort, () -> keepAlive(writer));
        }
        writer.finish();
        if (writer.untimedHashes() > 0) {
            LOG.warn(
                    "replica does not support hash field expiration; sent hashes without field TTLs, expired fields are"
                            + " still deleted through replication hashes={}",
                    writer.untimedHashes());
        }
        if (writer.nonPortableValues() > 0 && options.dialect() == RdbDialect.REDIS_8) {
            LOG.warn(
                    "sent stream values that Redis 8.8 and 8.10 cannot read; if the replica runs one of these releases,"
                            + " set dump-format redis-8.8 and repeat its full resync values={}",
                    writer.nonPortableValues());
        }
        if (writer.streamsWithoutProducerState() > 0) {
            LOG.warn(
                    "replica may not support idempotent stream producers; sent streams without producer state,"
                            + " so messages retried after its promotion will be duplicated streams={}",
                    writer.streamsWithoutProducerState());
        }
    }

    /** Keeps the replica from timing out during the sort. A newline would corrupt a plain RDB stream. */
    private void keepAlive(RdbWriter writer) throws IOException {
        if (clock.monotonicMillis() - writtenMillis >= KEEPALIVE_MILLIS) {
            writer.keepalive();
        }
    }

    private static ByteBuffer text(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII));
    }
}
