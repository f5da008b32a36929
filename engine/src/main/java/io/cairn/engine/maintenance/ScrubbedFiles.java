package io.cairn.engine.maintenance;

import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.Generation;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Corruption;
import io.cairn.engine.rows.RowStore;
import io.cairn.wal.CorruptLogException;
import io.cairn.wal.FsDirectory;
import io.cairn.wal.Wal;
import io.cairn.wal.WalCursor;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The SST files, blob files and WAL segments of a generation that is in use, and those of them that are corrupt. A WAL
 * segment has the name {@code wal/BASE}, with its base offset. Compaction and retention may delete a file at any time.
 *
 * <p><i>Thread-safe.</i>
 */
final class ScrubbedFiles {
    /** The files of the row store from the oldest to the newest, and then the WAL segments likewise. */
    static final Comparator<String> ORDER = Comparator.comparing(ScrubbedFiles::isSegment)
            .thenComparingInt(name -> name.replaceAll("[^0-9]", "").length())
            .thenComparing(Comparator.naturalOrder());

    private static final String SEGMENT = "wal/";

    private final DataDirectory data;
    private final Generation generation;
    private final RowStore store;
    private final @Nullable Wal wal;
    private final Corruption segments = new Corruption();
    private long intactFrom; // confined to the scrub thread

    ScrubbedFiles(DataDirectory data, Generation generation) {
        this.data = data;
        this.generation = generation;
        this.store = generation.keyspace().store();
        this.wal = generation.keyspace().wal();
    }

    boolean areOf(Generation other) {
        return generation == other;
    }

    static boolean isSegment(String name) {
        return name.startsWith(SEGMENT);
    }

    /** Returns the current files in their {@link #ORDER}. */
    List<String> list() throws IOException {
        List<String> names = new ArrayList<>(store.files());
        bases().forEach(base -> names.add(SEGMENT + base));
        names.sort(ORDER);
        return names;
    }

    private List<Long> bases() throws IOException {
        return wal == null ? List.of() : WalCursor.Extent.of(walDirectory()).segments();
    }

    private FsDirectory walDirectory() throws IOException {
        return FsDirectory.existing(data.effectiveWal(generation.name()));
    }

    /** Returns the approximate size of all files. */
    long totalBytes() {
        return store.fileBytes() + (wal == null ? 0 : wal.end() - wal.start());
    }

    /** Verifies a file and records the result. Returns its size, or 0 if it has been deleted. */
    long verify(String name) throws IOException {
        try {
            long bytes = isSegment(name) ? verifySegment(name) : verifyStored(name);
            corruption(name).forget(List.of(name));
            return bytes;
        } catch (CorruptLogException e) {
            reportIfLive(name, e.reason() + " in " + e.file());
        } catch (NoSuchFileException e) {
            reportIfLive(name, "the file is missing");
        } catch (CorruptStoreException e) {
            reportIfLive(name, String.valueOf(e.getMessage()));
        } catch (IOException e) {
            if (String.valueOf(e.getMessage()).contains("Input/output error")) {
                reportIfLive(name, e.toString()); // a sector that cannot be read has lost its data too
            } else if (list().contains(name)) {
                throw e; // an error such as a lack of file descriptors says nothing about the file
            }
        }
        return 0;
    }

    private void reportIfLive(String name, String problem) throws IOException {
        if (list().contains(name)) {
            report(name, problem);
        }
    }

    private long verifyStored(String name) throws IOException {
        Path file = data.store(generation.name()).resolve(name);
        long bytes = Files.size(file);
        Checkpoint.verify(file, name);
        return bytes;
    }

    private long verifySegment(String name) throws IOException {
        long base = Long.parseLong(name.substring(SEGMENT.length()));
        long written = wal == null ? base : wal.end(); // read first, so that a later segment is in the list
        long end = bases().stream().filter(next -> next > base).findFirst().orElse(written);
        try (WalCursor records = new WalCursor(walDirectory(), WalOptions.defaults(), base)) {
            while (records.end() < end) {
                // This process has written or recovered all these records, so none of them is a torn tail.
                if (!records.next() || !records.verify()) {
                    throw new CorruptLogException(name, records.end(), "a record is corrupt or missing");
                }
            }
        }
        return end - base;
    }

    void report(String name, String problem) {
        corruption(name).report(name, problem);
    }

    private Corruption corruption(String name) {
        return isSegment(name) ? segments : store.corruption();
    }

    /** Returns the problem of each corrupt file. */
    Map<String, String> corrupt() {
        Map<String, String> all = new TreeMap<>(store.corruption().files());
        all.putAll(segments.files());
        return all;
    }

    /** Adds the segment in which a reader of the WAL has found corruption, and forgets the files that were deleted. */
    void refresh() throws IOException {
        long from = wal == null ? 0 : wal.intactFrom();
        if (from > intactFrom) {
            intactFrom = from;
            bases().stream()
                    .filter(base -> base < from)
                    .max(Long::compare)
                    .ifPresent(base -> report(SEGMENT + base, "a record before offset " + from + " is corrupt"));
        }
        List<String> deleted = new ArrayList<>(corrupt().keySet());
        deleted.remove(Corruption.UNKNOWN_FILE);
        if (!deleted.isEmpty()) {
            deleted.removeAll(list());
            deleted.forEach(name -> corruption(name).forget(List.of(name)));
        }
    }

    /** Called after a complete scrub, which has found the name of every corrupt file. */
    void forgetUnknown() {
        store.corruption().forget(List.of(Corruption.UNKNOWN_FILE));
    }
}
