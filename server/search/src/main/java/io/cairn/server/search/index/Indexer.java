package io.cairn.server.search.index;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.rows.StorageException;
import io.cairn.platform.files.LocalFiles;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.search.lucene.CommitPoint;
import io.cairn.server.search.lucene.IndexFiles;
import io.cairn.server.search.lucene.Resources;
import io.cairn.wal.Wal;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.lucene.index.CorruptIndexException;
import org.apache.lucene.index.IndexFormatTooNewException;
import org.apache.lucene.index.IndexFormatTooOldException;
import org.apache.lucene.util.IOUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that opens, advances and closes all indexes, in turns. No failure of an index ends it or reaches the
 * keyspace: the index is closed, releases the writers and the WAL, and is opened again later.
 *
 * <p><i>Confined to the indexer thread</i>, except for the counters.
 */
final class Indexer {
    private static final Logger LOG = LoggerFactory.getLogger(Indexer.class);
    private static final int MAX_RETRY_SECONDS = 64;
    private static final long MIN_BUILD_SPARE_BYTES = 8 << 20;
    private static final long FORGET_FAILURES_NANOS = TimeUnit.MINUTES.toNanos(10);

    final AtomicLong builds = new AtomicLong();
    final AtomicLong failures = new AtomicLong();

    private final Engine engine;
    private final EngineContext context;
    private final CommandExecutor executor;
    private final Path directory;
    private final Resources resources;
    private final DocumentReader reader;
    private final Readers readers;
    private final Backlog backlog;

    Indexer(
            Engine engine,
            CommandExecutor executor,
            Path directory,
            Resources resources,
            Backlog backlog,
            Readers readers) {
        this.readers = readers;
        this.engine = engine;
        this.context = engine.context();
        this.executor = executor;
        this.directory = directory;
        this.resources = resources;
        this.backlog = backlog;
        this.reader = new DocumentReader(context);
    }

    /** Gives each index a turn, and returns whether there is more work. */
    boolean advance(Collection<Index> indexes) {
        boolean hasMore = false;
        for (Index index : indexes) {
            try {
                hasMore |= index.state() != Index.State.UNSUPPORTED && !index.isDropped && advance(index);
                limitBuffers(index, indexes);
            } catch (IOException | RuntimeException | VirtualMachineError | LinkageError | AssertionError e) {
                fail(index, e);
            }
        }
        return hasMore;
    }

    private boolean advance(Index index) throws IOException {
        OpenIndex open = index.open;
        boolean isOutdated = open != null && open.pending().isOutdated();
        Throwable reported = index.reported;
        if (reported != null) {
            fail(index, reported);
            return true;
        }
        if (isOutdated) {
            close(index);
            return true;
        }
        if (open == null) {
            return Stopwatch.nanos() - index.retryNanos >= 0 && open(index);
        }
        boolean wasReady = open.isReady();
        boolean isPaused = !wasReady && open.isNew() && !hasSpace(open);
        if (isPaused && index.problem == null) {
            LOG.warn("pausing the build of a search index, free up disk space index={}", index.name());
        }
        index.problem = isPaused ? "its build is paused because the disk is nearly full" : null;
        boolean hasMore = open.advance(reader, !isPaused);
        if (!wasReady && open.isReady()) {
            LOG.info(
                    "search index is ready index={} source={} keys={} millis={}",
                    index.name(),
                    open.isNew() ? "keyspace" : "wal",
                    open.sourceKeys(),
                    index.unreadyMillis());
        }
        return hasMore;
    }

    /** A build stops before its files would make the keyspace refuse writes. */
    private boolean hasSpace(OpenIndex open) {
        return resources.spareBytes().getAsLong() >= 2 * open.files().bufferedBytes() + MIN_BUILD_SPARE_BYTES;
    }

    private boolean open(Index index) throws IOException {
        IndexFiles.initialize(); // before writers can be made to wait
        Path path = directory.resolve(index.id());
        if (index.needsRebuild) {
            LocalFiles.deleteRecursively(path);
        }
        Files.createDirectories(path);
        List<String> lineage = new ArrayList<>();
        context.shared(() -> {
            lineage.addAll(engine.lineage());
            context.keyspace()
                    .runBetweenCommits(
                            () -> index.pending = new PendingWrites(context.keyspace(), index.schema(), backlog));
        });
        PendingWrites pending = Objects.requireNonNull(index.pending);
        IndexFiles files = new IndexFiles(
                path,
                index.schema(),
                resources,
                point -> lineage.contains(point.generation()) && continues(pending, point));
        try {
            CommitPoint start = files.start();
            KeySource source = start == null
                    ? new PrefixScan(index.schema())
                    : new WalScan(
                            index.schema(),
                            executor,
                            Wal.require(pending.keyspace().wal()),
                            start.from(),
                            pending.keyspace().state().offset(),
                            Runtime.getRuntime().maxMemory() / 8);
            index.open = new OpenIndex(
                    index.schema(),
                    pending,
                    files,
                    new SourceDocuments(source, index.schema(), pending, readers),
                    lineage.get(0),
                    resources.clock());
            builds.addAndGet(start == null ? 1 : 0);
        } catch (IOException | RuntimeException e) {
            IOUtils.closeWhileHandlingException(files);
            throw e;
        }
        index.needsRebuild = false;
        index.problem = null;
        return true;
    }

    private static boolean continues(PendingWrites pending, CommitPoint point) {
        AppliedState state = pending.keyspace().state();
        return pending.keyspace().wal() instanceof Wal wal
                && point.layout() == pending.layout()
                && point.from() >= wal.start()
                && point.from() <= point.to()
                && point.to() <= state.offset()
                && wal.identity().isValid(point.id(), point.to());
    }

    /** Flushes the index that has just had its turn if the buffers of all indexes exceed their share of the heap. */
    private void limitBuffers(Index index, Collection<Index> indexes) throws IOException {
        OpenIndex open = index.open;
        if (open == null || open.isReady()) {
            return; // a complete index is flushed in each turn
        }
        long building = indexes.stream()
                .filter(other -> other.open != null && other.state() != Index.State.READY)
                .count();
        if (building > 1 && open.files().bufferedBytes() > resources.bufferBytes() / building) {
            open.files().flush();
        }
    }

    private void fail(Index index, Throwable cause) {
        PendingWrites pending = index.pending;
        boolean isReplaced = pending != null && pending.keyspace() != context.keyspace();
        close(index);
        index.reported = null;
        boolean cannotCatchUp = cause instanceof WalScan.CannotCatchUpException;
        if (isReplaced || cannotCatchUp) {
            index.needsRebuild = !isReplaced;
            LOG.info(
                    "reopening a search index index={} rebuild={} reason=\"{}\"",
                    index.name(),
                    index.needsRebuild,
                    cause.getMessage());
            backlog.wakeIndexer();
            return;
        }
        failures.incrementAndGet();
        long now = Stopwatch.nanos();
        index.failures = index.failures > 0 && now - index.failedNanos < FORGET_FAILURES_NANOS ? index.failures + 1 : 1;
        index.failedNanos = now;
        index.needsRebuild |= isCorruption(cause);
        if (index.needsRebuild && index.failures == 1) {
            LOG.warn(
                    "search index is corrupt and will be rebuilt index={} reason=\"{}\"",
                    index.name(),
                    cause.toString());
            backlog.wakeIndexer();
            return;
        }
        int seconds = Math.min(MAX_RETRY_SECONDS, 1 << Math.min(index.failures - 1, Byte.SIZE));
        index.retryNanos = now + TimeUnit.SECONDS.toNanos(seconds);
        index.problem = cause.toString().replaceAll("\\p{Cntrl}", " ");
        LOG.warn("search index has failed and will be reopened index={} seconds={}", index.name(), seconds, cause);
    }

    /** Anything but an error of the file system or the keyspace may come from reading corrupt bytes. */
    private static boolean isCorruption(Throwable failure) {
        Throwable cause = failure;
        while (!(cause instanceof CorruptIndexException || cause instanceof StorageException)
                && cause.getCause() != null) {
            cause = cause.getCause();
        }
        boolean isExternal =
                cause instanceof IOException || cause instanceof StorageException || cause instanceof OutOfMemoryError;
        return !isExternal
                || cause instanceof CorruptIndexException
                || cause instanceof IndexFormatTooOldException
                || cause instanceof IndexFormatTooNewException
                || cause instanceof EOFException
                || cause instanceof NoSuchFileException;
    }

    /** Closes an index without a commit. */
    void close(Index index) {
        OpenIndex open = index.open;
        PendingWrites pending = index.pending;
        if (pending != null) {
            pending.outdate();
            index.unreadyNanos = pending.outdatedNanos();
        }
        index.open = null;
        index.pending = null;
        try {
            IOUtils.close(open);
        } catch (IOException | RuntimeException e) {
            LOG.warn("search index did not close cleanly index={} reason=\"{}\"", index.name(), e.toString());
        }
    }

    /** Closes a dropped index and deletes its files, so that an index with the same definition starts without them. */
    void drop(Index index) {
        close(index);
        try {
            LocalFiles.deleteRecursively(directory.resolve(index.id()));
        } catch (IOException | UncheckedIOException e) {
            LOG.warn(
                    "cannot delete the files of a dropped search index index={} reason=\"{}\"",
                    index.name(),
                    e.toString());
        }
    }

    /** Deletes the directories of all other indexes, and the parent if there are none. */
    void deleteAllBut(Collection<Index> indexes) {
        Set<String> kept = indexes.stream().map(Index::id).collect(Collectors.toSet());
        try {
            for (Path path : list()) {
                String name = String.valueOf(path.getFileName());
                if (name.matches("[0-9a-f]{32}") && !kept.contains(name)) {
                    LocalFiles.deleteRecursively(path);
                }
            }
            if (kept.isEmpty() && list().isEmpty() && !Files.isSymbolicLink(directory)) {
                Files.deleteIfExists(directory);
            }
        } catch (IOException | UncheckedIOException e) {
            LOG.warn(
                    "cannot delete the files of a dropped search index directory={} reason=\"{}\"",
                    directory,
                    e.toString());
        }
    }

    private List<Path> list() throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> paths = Files.list(directory)) {
            return paths.toList();
        }
    }
}
