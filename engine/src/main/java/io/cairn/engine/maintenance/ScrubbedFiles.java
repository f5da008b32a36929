package io.cairn.engine.maintenance;

import io.cairn.engine.directory.ActiveGeneration;
import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.Generation;
import io.cairn.engine.directory.Image;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Corruption;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.RowStore;
import io.cairn.platform.SystemError;
import io.cairn.platform.files.Directory;
import io.cairn.platform.files.FsDirectory;
import io.cairn.wal.CommitLog;
import io.cairn.wal.CorruptWalException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files that a start needs from a generation that is in use, and those of them that are corrupt. A WAL segment has
 * the name {@code wal/BASE}, with its base offset. Compaction and retention may delete a file at any time.
 *
 * <p>A corrupt file whose content the server still has is rewritten. After a corrupt WAL segment, the rows are
 * persisted, so that a start does not need it.
 *
 * <p><i>Thread-safe.</i>
 */
final class ScrubbedFiles {
    /** The files of the row store from the oldest to the newest, and then the WAL segments likewise. */
    static final Comparator<String> ORDER = Comparator.comparing(ScrubbedFiles::isSegment)
            .thenComparingInt(name -> name.replaceAll("[^0-9]", "").length())
            .thenComparing(Comparator.naturalOrder());

    private static final Logger LOG = LoggerFactory.getLogger(ScrubbedFiles.class);
    private static final String SEGMENT = "wal/";
    private static final String MANIFEST = "MANIFEST-";

    private final DataDirectory data;
    private final ActiveGeneration active;
    private final Generation generation;
    private final RowStore store;
    private final CommitLog wal;
    private final Runnable onRewrite;
    private final Corruption outsideStore = new Corruption();

    // ---- confined to the scrub thread
    private long intactFrom;
    private long rolledFrom; // the value of intactFrom for which the WAL was last rolled
    private long unneededTo; // the offset up to which the rows must be persisted

    /** @param onRewrite is called for each corrupt file that has been rewritten */
    ScrubbedFiles(DataDirectory data, ActiveGeneration active, Generation generation, Runnable onRewrite) {
        this.data = data;
        this.active = active;
        this.generation = generation;
        this.store = generation.keyspace().store();
        this.wal = generation.keyspace().wal();
        this.onRewrite = onRewrite;
    }

    boolean areOf(Generation other) {
        return generation == other;
    }

    static boolean isSegment(String name) {
        return name.startsWith(SEGMENT);
    }

    /** Returns the current data files in their {@link #ORDER}. */
    List<String> list() {
        List<String> names = new ArrayList<>(store instanceof DiskStore disk ? disk.files() : List.of());
        if (generation.image() != null) {
            names.add(Image.FILE);
        }
        wal.bases().forEach(base -> names.add(SEGMENT + base));
        names.sort(ORDER);
        return names;
    }

    private Directory walDirectory() {
        return FsDirectory.uncached(data.effectiveWal(generation.name()));
    }

    /** Returns the approximate size of all files. */
    long totalBytes() {
        long imageBytes = generation.image() == null
                ? 0
                : data.image(generation.name()).toFile().length();
        long storeBytes = store instanceof DiskStore disk ? disk.fileBytes() : 0;
        return storeBytes + imageBytes + wal.end() - wal.start();
    }

    /** Verifies the small files that describe the data files, and rewrites the corrupt ones. */
    void verifyMetadata() throws IOException {
        if (store instanceof DiskStore disk) {
            disk.scrubMetadata().forEach(name -> rewrote("store/" + name));
        }
        if (!active.scrubCurrent()) {
            rewrote("CURRENT");
        }
        if (wal.failure() == null && !wal.scrubIdentity(walDirectory())) {
            rewrote("wal/identity");
        }
    }

    /** Reports a corrupt file that has been rewritten. */
    void rewrote(String name) {
        LOG.error("rewrote a corrupt file; no data is lost, but check the disk file={}", name);
        onRewrite.run();
    }

    /** Verifies a data file and records the result. Returns its size, or 0 if it is corrupt or has been deleted. */
    long verify(String name) throws IOException {
        String problem;
        try {
            long bytes = isSegment(name) ? verifySegment(name) : verifyStored(name);
            corruption(name).forget(List.of(name));
            return bytes;
        } catch (CorruptWalException e) {
            problem = e.reason() + " in " + e.file();
        } catch (NoSuchFileException e) {
            problem = "the file is missing";
        } catch (CorruptStoreException e) {
            problem = String.valueOf(e.getMessage());
        } catch (IOException e) {
            if (!SystemError.isDataLoss(e) && list().contains(name)) {
                throw e;
            }
            problem = e.toString();
        }
        if (list().contains(name) && areOf(active.generation())) {
            report(name, problem);
            if (name.equals(Image.FILE)) {
                active.rewriteRows();
                rewrote(name);
                outsideStore.forget(List.of(name));
            }
        }
        return 0;
    }

    private long verifyStored(String name) throws IOException {
        if (name.equals(Image.FILE)) {
            return Image.verify(data.image(generation.name()));
        }
        Path file = data.store(generation.name()).resolve(name);
        long bytes = Files.size(file);
        Checkpoint.verify(file, name, true);
        return bytes;
    }

    private long verifySegment(String name) throws IOException {
        return wal.scrubSegment(Long.parseLong(name.substring(SEGMENT.length())), walDirectory());
    }

    /** Restores a report from before the last start, which has replaced the manifest. */
    void restore(String name, String problem) {
        if (!name.startsWith(MANIFEST)) {
            report(name, problem);
        }
    }

    private void report(String name, String problem) {
        corruption(name).report(name, problem);
    }

    private Corruption corruption(String name) {
        return isSegment(name) || name.equals(Image.FILE)
                ? outsideStore
                : generation.keyspace().corruption();
    }

    /** Returns the problem of each corrupt file. */
    Map<String, String> corrupt() {
        Map<String, String> all =
                new TreeMap<>(generation.keyspace().corruption().files());
        all.putAll(outsideStore.files());
        return all;
    }

    /** Adds the segment in which a reader of the WAL has found corruption, and forgets the files that were deleted. */
    void refresh() {
        long from = wal.intactFrom();
        if (from > intactFrom) {
            intactFrom = from;
            wal.bases().stream()
                    .filter(base -> base < from)
                    .max(Long::compare)
                    .ifPresent(base -> report(SEGMENT + base, "a record before offset " + from + " is corrupt"));
        }
        List<String> deleted = new ArrayList<>(corrupt().keySet());
        deleted.removeIf(name -> name.equals(Corruption.UNKNOWN_FILE) || name.startsWith(MANIFEST));
        if (!deleted.isEmpty()) {
            deleted.removeAll(list());
            deleted.forEach(name -> corruption(name).forget(List.of(name)));
        }
    }

    /** Ends a corrupt WAL segment and persists the rows, unless a start already needs none that is corrupt. */
    void bypassCorruptSegments() throws IOException {
        Keyspace keyspace = generation.keyspace();
        if (keyspace.failure() != null || !areOf(active.generation())) {
            return;
        }
        long from = wal.intactFrom();
        if (from > rolledFrom && keyspace.appender().rollCorruptWal()) {
            rolledFrom = from;
            unneededTo = wal.end();
            wal.sync();
        }
        if (unneededTo > 0 && keyspace.state().offset() >= unneededTo) { // a replica applies the WAL later
            active.keepRows();
            LOG.info("a start no longer needs the corrupt part of the WAL offset={}", unneededTo);
            unneededTo = 0;
        }
    }

    /** Called after a complete scrub, which has found the name of every corrupt file. */
    void forgetUnknown() {
        generation.keyspace().corruption().forget(List.of(Corruption.UNKNOWN_FILE));
    }
}
