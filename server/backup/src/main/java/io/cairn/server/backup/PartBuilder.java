package io.cairn.server.backup;

import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.state.DialectHistory;
import io.cairn.platform.files.FsDirectory;
import io.cairn.platform.files.LocalFiles;
import io.cairn.server.backup.archive.CorruptBackupException;
import io.cairn.server.backup.archive.LogPart;
import io.cairn.server.backup.storage.ArchiveFile;
import io.cairn.wal.RecordClock;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the parts of the WAL that the {@link Archiver} sends, one at a time, in its directory.
 *
 * <pre>
 *   part            the staged part; {@code part.new} while it is written
 *   rest/           hard links to the unarchived rest of a WAL that a full resync has replaced
 *   rest.dialects   the {@link DialectHistory} of that WAL, unless it is empty
 * </pre>
 *
 * <p>A staged part survives a power failure, because a different part for the same offset would fork the history. The thread
 * that replaces the WAL calls {@link #keepRest}.
 *
 * <p><i>Confined to the archiver thread.</i>
 */
final class PartBuilder {
    private static final Logger LOG = LoggerFactory.getLogger(PartBuilder.class);

    private final EngineOptions options;
    private final NodeState node;
    private final Path workDir;
    private final Path staged;
    private final Path rest;
    private final Path restDialects;

    PartBuilder(EngineOptions options, NodeState node, Path workDir) {
        this.options = options;
        this.node = node;
        this.workDir = workDir;
        this.staged = workDir.resolve("part");
        this.rest = workDir.resolve("rest");
        this.restDialects = workDir.resolve("rest.dialects");
    }

    /** The end of a part of about one segment, at a record boundary. */
    long fullPartEnd(Wal wal, long from) throws IOException {
        long end = wal.boundaryBefore(from + options.wal().segmentBytes());
        if (end > from) {
            return end;
        }
        try (RecordClock times = wal.clock()) { // a single record is larger than a segment
            times.millisAt(from + 1);
            return times.recordEnd();
        }
    }

    /** Stages the part that continues the archived WAL up to an offset. */
    LogPart stage(Wal wal, DialectHistory dialects, Progress known, long to) throws IOException {
        Path written = workDir.resolve("part.new");
        LogPart part = LogPart.write(
                written,
                wal,
                known.history(),
                known.end(),
                to,
                dialects,
                node.origin(wal),
                node.coverage().outages(),
                !known.keyId().isEmpty());
        Files.move(written, staged);
        LocalFiles.sync(workDir);
        return part.at(ArchiveFile.local(staged), part.checksum());
    }

    Path stagedFile() {
        return staged;
    }

    /** The part whose transfer failed or was interrupted, or null if there is no intact one. */
    @Nullable
    LogPart staged() throws IOException {
        try {
            return Files.exists(staged) ? LogPart.readStaged(ArchiveFile.local(staged)) : null;
        } catch (CorruptBackupException e) {
            LOG.warn("a WAL file that was staged for archiving is corrupt and will be written again", e);
            return null;
        }
    }

    void deleteStaged() throws IOException {
        Files.deleteIfExists(staged);
    }

    /** Preserves a WAL that is about to be replaced, so that parts can still be built from it. */
    void keepRest(Wal wal, DialectHistory dialects) throws IOException {
        Path making = workDir.resolve("rest.new");
        LocalFiles.deleteRecursively(making);
        wal.copyTo(FsDirectory.open(making), wal.end(), wal.streamDbAt(wal.end()), wal.identity());
        Files.deleteIfExists(restDialects);
        if (!dialects.isEmpty()) {
            LocalFiles.write(restDialects, dialects.toString().getBytes(StandardCharsets.US_ASCII));
            LocalFiles.sync(workDir);
        }
        Files.move(making, rest);
    }

    boolean hasRest() {
        return Files.exists(rest);
    }

    /** Opens the preserved WAL, which has been archived up to the given offset. */
    Wal openRest(long archived) throws IOException {
        return Wal.open(FsDirectory.open(rest), options.wal(), options.clock()::wallMillis, archived, options.newId());
    }

    DialectHistory restDialects() throws IOException {
        return DialectHistory.parse(
                Files.exists(restDialects) ? Files.readString(restDialects, StandardCharsets.US_ASCII) : "");
    }

    void deleteRest() throws IOException {
        LocalFiles.deleteRecursively(rest);
    }
}
