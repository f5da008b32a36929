package io.cairn.engine.inspect;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.Generation;
import io.cairn.engine.directory.ImageView;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Divergence;
import io.cairn.engine.keyspace.state.StateRows;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.rocks.FileChecksums;
import io.cairn.engine.rows.rocks.InspectedStore;
import io.cairn.platform.files.Directory;
import io.cairn.platform.files.FsDirectory;
import io.cairn.wal.CorruptWalException;
import io.cairn.wal.ExaminedWal;
import io.cairn.wal.WalCursor;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Verifies a stopped data directory without changing it.
 *
 * <ol>
 *   <li>The checksums of all SST and blob files, or of the image.
 *   <li>The rows as of the last flush ({@link KeyspaceCheck}), unless a file is corrupt.
 *   <li>That the WAL has no gap and continues the rows, and the checksums of all its records.
 * </ol>
 *
 * <p>Whatever a start would discard is ignored: a torn WAL tail, other generations and temporary files. So is the
 * journal, because the WAL has all its data.
 *
 * <p><i>Confined to the calling thread; {@link #progress} may be called from any thread.</i>
 */
public final class DirectoryCheck {
    /**
     * How far the check is.
     *
     * @param step what is being checked
     * @param done the completed fraction of that step
     */
    public record Progress(String step, double done) {}

    private final Path root;
    private final CheckReport report = new CheckReport();
    private volatile Supplier<Progress> progress = () -> new Progress("opening the directory", 0);

    public DirectoryCheck(Path root) {
        this.root = root;
    }

    /** Returns the current step. */
    public Progress progress() {
        return progress.get();
    }

    /**
     * Runs the check once. A shared lock keeps servers out of the directory meanwhile.
     *
     * @throws IOException if the directory cannot be checked, for example because it is in use or of a newer version
     */
    public CheckReport run() throws IOException {
        ReadableDirectory.requireRoot(root);
        try (DataDirectory data = DataDirectory.openReadOnly(root)) {
            if (data == null) {
                throw new IOException("data directory " + root + " is in use by a running process: stop it first, or"
                        + " check a snapshot of the file system");
            }
            DataDirectory.Current current = data.current();
            data.requireComplete();
            if (current == null || current.stage() == DataDirectory.Stage.MAKING) {
                report.note("The directory holds no data yet.");
            } else {
                check(data, current.generation());
            }
            return report;
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private void check(DataDirectory data, String generation) throws IOException {
        Path store = data.store(generation);
        Path image = data.image(generation);
        Path wal = data.effectiveWal(generation);
        for (Path directory : List.of(data.generation(generation), store, wal)) {
            ReadableDirectory.requireFiles(directory, "*");
        }
        boolean hasRows = Files.exists(store) || Files.exists(image);
        if (!hasRows && !Files.exists(wal)) {
            throw new IOException(data.generation(generation) + " holds neither rows nor a WAL: unless its server runs"
                    + " with wal no, put them back or restore a backup");
        }
        // A directory has both after a change of the engine. The newer rows are those of the last run.
        AppliedState flushed = Files.exists(store) ? checkRows(store, () -> openStore(store)) : null;
        AppliedState saved = Files.exists(image) ? checkRows(image, () -> openImage(image)) : null;
        boolean isImage = saved != null && (flushed == null || saved.offset() >= flushed.offset());
        AppliedState state = isImage ? saved : flushed;
        if (state != null) {
            report.keys = state.allKeys();
            report.appliedOffset = state.offset();
        }
        ExaminedWal log = checkWal(wal, state == null ? -1 : state.offset());
        if (log != null && state != null) {
            checkContinuity(wal, log, state, isImage);
        } else if (log != null && !hasRows && log.version() == 1) {
            report.note(
                    "An early build with engine memory left only a WAL. A start takes the rows from it or from the RDB file.");
        } else if (!hasRows) {
            report.add(
                    Finding.Kind.CORRUPT_FILE, name(data.generation(generation)), "both store and image are missing");
        }
        Path diverged = data.generation(generation).resolve(Divergence.FILE);
        Divergence.First first = new Divergence(diverged).first();
        if (first != null) {
            report.add(
                    Finding.Kind.DIVERGED,
                    name(diverged),
                    "this replica differs from its primary, because it skipped a command at offset " + first.offset());
        }
    }

    private String name(Path file) {
        return root.relativize(file).toString();
    }

    /** Verifies the files of a set of rows and opens them; returns null if it has reported a corrupt file. */
    private interface Opener {
        @Nullable
        RowView open() throws IOException;
    }

    private @Nullable AppliedState checkRows(Path path, Opener opener) throws IOException {
        try (RowView rows = opener.open()) {
            if (rows != null) {
                AppliedState state = readState(rows);
                KeyspaceCheck keyspace = new KeyspaceCheck(rows, state, report);
                progress = () -> new Progress("checking keys and indexes", keyspace.progress());
                keyspace.run();
                return state;
            }
        } catch (CorruptStoreException e) {
            report.add(Finding.Kind.CORRUPT_FILE, name(path), problem(e));
        }
        report.note("The keys in " + name(path) + " were not checked, because its files are corrupt.");
        return null;
    }

    private static AppliedState readState(RowView rows) {
        try {
            AppliedState state = StateRows.read(rows, AppliedState.MAX_DATABASES);
            if (state == null) {
                throw new CorruptStoreException("the applied state is missing");
            }
            return state;
        } catch (BufferUnderflowException | IndexOutOfBoundsException | IllegalArgumentException e) {
            throw new CorruptStoreException("the applied state is malformed", e);
        }
    }

    private static String problem(CorruptStoreException e) {
        return String.valueOf(e.getMessage())
                .replace(CorruptStoreException.ADVICE, "")
                .replaceAll("\\s+", " ")
                .strip();
    }

    private RowView openImage(Path image) throws IOException {
        step("verifying the image", 0, 1);
        report.files++;
        return ImageView.open(image);
    }

    private @Nullable RowView openStore(Path directory) throws IOException {
        InspectedStore store = InspectedStore.open(directory);
        boolean isHealthy = false;
        try {
            long errors = report.errors();
            List<Path> files = store.files();
            for (int i = 0; i < files.size(); i++, report.files++) {
                step("verifying SST and blob files", i, files.size());
                try {
                    FileChecksums.verify(files.get(i));
                } catch (CorruptStoreException e) {
                    report.add(Finding.Kind.CORRUPT_FILE, name(files.get(i)), problem(e));
                }
            }
            if (report.errors() > errors) {
                return null;
            }
            if (store.completeFlush()) {
                report.note("A crash interrupted a flush, which the next start completes. Its rows were checked too.");
            }
            isHealthy = true;
            return store;
        } finally {
            if (!isHealthy) {
                store.close();
            }
        }
    }

    private void step(String what, int done, int total) {
        progress = () -> new Progress(what, (double) done / total);
    }

    /**
     * Checks the WAL, and returns its extent unless that cannot be determined.
     *
     * @param applied the offset from which recovery needs the WAL, or -1 if that is unknown
     */
    private @Nullable ExaminedWal checkWal(Path path, long applied) throws IOException {
        if (!Files.isDirectory(path)) {
            report.add(Finding.Kind.CORRUPT_FILE, name(path), "the WAL is missing");
            return null;
        }
        Directory directory = FsDirectory.existing(path);
        WalOptions options = WalOptions.defaults();
        List<Long> bases = List.of();
        ExaminedWal log;
        try {
            bases = WalCursor.Extent.of(directory).segments();
            log = ExaminedWal.of(directory, options, applied < 0 ? Long.MAX_VALUE - 1 : applied);
        } catch (CorruptWalException e) {
            corruptWal(path, e, bases, applied);
            report.note("The WAL was not checked any further.");
            return null;
        }
        report.walStart = log.start();
        report.walEnd = log.end();
        for (int i = 0; i < bases.size(); i++) {
            long base = bases.get(i);
            long end = i + 1 < bases.size() ? Math.min(log.end(), bases.get(i + 1)) : log.end();
            if (base >= log.start() && base < end) {
                step("verifying WAL segments", i, bases.size());
                report.files++;
                try (WalCursor records = new WalCursor(directory, options, base)) {
                    while (records.end() < end && records.next() && records.verify()) {
                        // The cursor throws at a corrupt record.
                    }
                } catch (CorruptWalException e) {
                    corruptWal(path, e, bases, applied);
                }
            }
        }
        return log;
    }

    private void corruptWal(Path path, CorruptWalException e, List<Long> bases, long applied) {
        boolean isOld = e.position() >= 0 && bases.stream().anyMatch(base -> base > e.position() && base <= applied);
        report.add(
                isOld ? Finding.Kind.CORRUPT_OLD_WAL : Finding.Kind.CORRUPT_FILE,
                name(path.resolve(e.file())) + (e.position() < 0 ? "" : " at offset " + e.position()),
                e.reason());
    }

    private void checkContinuity(Path path, ExaminedWal log, AppliedState state, boolean isImage) {
        if (!Generation.continues(log, state, isImage)) {
            report.add(
                    Finding.Kind.CORRUPT_FILE,
                    name(path),
                    "the WAL (ID " + log.identity().id() + ", offsets " + log.start() + " to " + log.end()
                            + ") does not continue the rows (ID "
                            + state.identity().id() + ", offset " + state.offset() + ")");
        } else if (state.offset() > log.end()) {
            report.note("The rows are ahead of the WAL, whose end was lost. The next start begins a new WAL at offset "
                    + state.offset() + ".");
        } else if (state.offset() < log.end()) {
            report.note("The keys were checked as of offset " + state.offset()
                    + ". The next start replays the WAL from there.");
        }
    }
}
