package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.rocks.FamilyFiles.Sst;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Keeps a few keys of each blob file, chosen in proportion to the sizes of their values. An SST file has only a short
 * reference to a blob, which a sample of its own bytes would miss.
 *
 * <p><i>Confined to one thread.</i>
 */
final class BlobSamples {
    private static final String SUFFIX = ".blob";
    private static final int KEYS_PER_FILE = 16;
    private static final int FILES_PER_UPDATE = 4;

    /** A blob that represents {@code weightBytes} of the file with the given number. */
    record Blob(byte[] key, long fileNumber, long weightBytes) {}

    private final RocksDatabase database;
    private final Path directory;
    private final Map<String, List<Blob>> byFile = new HashMap<>();

    BlobSamples(RocksDatabase database, Path directory) {
        this.database = database;
        this.directory = directory;
    }

    /** Forgets the deleted files, and reads some of the new ones. Returns whether there were any new ones. */
    boolean update() {
        Set<String> names = Set.copyOf(database.blobFiles());
        byFile.keySet().retainAll(names);
        List<String> added = names.stream()
                .filter(name -> !byFile.containsKey(name))
                .limit(FILES_PER_UPDATE)
                .toList();
        added.forEach(this::read);
        return !added.isEmpty();
    }

    private void read(String name) {
        Path file = directory.resolve(name);
        long number = Long.parseLong(name.substring(0, name.length() - SUFFIX.length()));
        List<Blob> blobs = new ArrayList<>();
        byFile.put(name, blobs); // an unreadable file must not keep the others from being read
        try {
            long bytes = Files.size(file);
            long[] offsets = StratifiedSample.offsets(bytes, KEYS_PER_FILE, new SplittableRandom(number));
            BlobFile.keysAt(
                    file,
                    offsets,
                    database::isClosed,
                    (key, count) -> blobs.add(new Blob(key, number, count * bytes / KEYS_PER_FILE)));
        } catch (CorruptStoreException e) {
            database.corruption().report(name, String.valueOf(e.getMessage()));
        } catch (IOException e) {
            if (Files.exists(file)) { // otherwise a compaction has deleted it
                throw RocksFailures.of("sample " + name, e);
            }
        }
    }

    /** Returns the blobs to which a file may refer. */
    List<Blob> within(Sst file) {
        return byFile.values().stream()
                .flatMap(List::stream)
                .filter(blob -> file.overlaps(blob.key, blob.key))
                .toList();
    }
}
