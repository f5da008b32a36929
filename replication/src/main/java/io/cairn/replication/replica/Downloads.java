package io.cairn.replication.replica;

import io.cairn.engine.directory.Staging;
import io.cairn.replication.peer.Capabilities;
import io.cairn.replication.peer.ChunkedSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the downloads of a link, and keeps one in chunks across connections until it is installed or useless.
 *
 * <p><i>Confined to the link thread.</i>
 */
final class Downloads {
    private static final Logger LOG = LoggerFactory.getLogger(Downloads.class);

    private final LinkContext context;
    private final SnapshotSpace space;
    private final LinkStatistics statistics;
    private @Nullable ChunkDownload chunks;
    private boolean hasReopened;
    private boolean hasRequestedFiles; // in the last handshake
    private boolean haveFilesFailed; // since the link was last up

    Downloads(LinkContext context, SnapshotSpace space, LinkStatistics statistics) {
        this.context = context;
        this.space = space;
        this.statistics = statistics;
    }

    /** On the first call, takes over the download that an earlier link or process left in the data directory. */
    void reopen() {
        if (hasReopened) {
            return;
        }
        hasReopened = true;
        Staging staging = null;
        try {
            staging = context.engine().interruptedResync();
            chunks = staging == null ? null : ChunkDownload.reopen(context, space, staging);
        } catch (IOException | RuntimeException e) {
            LOG.warn("cannot resume the interrupted full resync; it will start over reason=\"{}\"", e.getMessage(), e);
            statistics.fullResyncRestarted("unusable_files");
            if (staging != null) {
                staging.close();
            }
        }
    }

    private @Nullable ChunkDownload resumable() {
        ChunkDownload download = chunks;
        return download == null || download.isOver() ? null : download;
    }

    /** The capabilities for a new handshake. A node that writes nothing to disk cannot take chunks, and has none. */
    List<String> capabilities() {
        if (!context.hasWal()) {
            return List.of();
        }
        if (chunks != null && chunks.hasFailed()) {
            rejected();
        }
        ChunkDownload download = resumable();
        String position = download == null
                ? ""
                : ":" + download.token() + ":" + download.position().encode();
        List<String> all = new ArrayList<>(List.of(Capabilities.SNAPSHOT_CHUNKS + position));
        hasRequestedFiles = context.settings().get().requestsFiles() && !haveFilesFailed;
        if (hasRequestedFiles) {
            all.add(Capabilities.SNAPSHOT_FILES + context.engine().profile().encode());
        }
        return all;
    }

    /**
     * Records that the last snapshot was unusable. The same files would probably fail again, whereas a primary that
     * encodes RDB data notices its own corruption, or does not need the corrupt blocks.
     */
    void rejected() {
        haveFilesFailed |= chunks != null && chunks.content() == ChunkedSnapshot.Content.FILES;
    }

    /** Forgets earlier snapshots, because the link is up. */
    void online() {
        haveFilesFailed = false;
        discard();
    }

    private void logFallback(String reason) {
        if (context.settings().get().requestsFiles()) {
            LOG.warn(
                    "full resync uses RDB data instead of files reason={}",
                    haveFilesFailed ? "files_rejected" : reason);
        }
    }

    /** Whether part of the snapshot at this replication ID and offset has been received. */
    boolean hasPartOf(SnapshotPoint point) {
        ChunkDownload download = resumable();
        return download != null && download.point().equals(point);
    }

    /** Handles the line that announces a snapshot, and returns the download that receives the following bytes. */
    Download announced(SnapshotPoint point, String line, Download.Events events) throws IOException {
        if (!line.startsWith(ChunkedSnapshot.PREFIX)) {
            if (line.startsWith("$")) {
                startOver("no_chunks");
                logFallback("no_chunks");
            }
            SnapshotDownload plain = new SnapshotDownload(context, point, space, events);
            plain.announced(line);
            return plain;
        }
        ChunkedSnapshot snapshot = ChunkedSnapshot.parse(line);
        if (snapshot.hasFiles()
                && (!hasRequestedFiles || context.engine().options().memory())) {
            throw new IOException("primary sends files that this node cannot accept");
        }
        ChunkDownload download = resumable();
        if (!snapshot.reason().equals(ChunkedSnapshot.RESUMED)) {
            startOver(snapshot.reason());
            if (snapshot.hasFiles()) {
                space.requireFiles(0, snapshot.rows());
                LOG.info("full resync copies the primary's files bytes={}", snapshot.rows());
            } else {
                logFallback(Objects.requireNonNullElse(snapshot.obstacle(), "different_release"));
            }
            download = ChunkDownload.begin(context, space, point, snapshot);
            chunks = download;
            download.attach(events);
            return download;
        }
        if (download == null
                || !hasPartOf(point)
                || !download.token().equals(snapshot.token())
                || download.content() != snapshot.content()) {
            discard();
            throw new IOException("primary resumed a snapshot that this node does not have");
        }
        if (!snapshot.hasFiles()) {
            logFallback("resumed");
        } else if (!download.isComplete()) {
            space.requireFiles(download.done(), snapshot.rows());
        }
        download.attach(events);
        space.resumed(download.diskBytes());
        statistics.fullResyncResumed();
        LOG.info("full resync resumed id={} offset={} {}", point.id(), point.offset(), download.progress());
        return download;
    }

    private void startOver(String reason) throws IOException {
        ChunkDownload download = resumable();
        if (download != null) {
            LOG.warn(
                    "interrupted full resync starts over reason={} id={} offset={}",
                    reason,
                    download.point().id(),
                    download.point().offset());
            statistics.fullResyncRestarted(reason);
            discard();
            space.require(0); // measures the space that the new download starts with
        }
    }

    /** Deletes a partly received snapshot. */
    void discard() {
        if (chunks != null) {
            chunks.discard();
            chunks = null;
        }
    }

    /** Closes a partly received snapshot, and keeps it for another link or process. */
    void suspend() {
        if (chunks != null) {
            chunks.suspend();
            chunks = null;
        }
    }
}
