package io.cairn.engine.directory;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.rocks.FileChecksums;
import io.cairn.platform.files.LocalFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The files of a row store that another node may receive: SST files, blob files and the manifest. All others describe
 * the node or its process.
 *
 * <p><i>Thread-safe.</i>
 */
public final class StoreFiles {
    private static final String MANIFEST = "MANIFEST-";
    private static final Pattern NAME = Pattern.compile("[0-9]{6,20}\\.(sst|blob)|" + MANIFEST + "[0-9]{6,20}");

    private StoreFiles() {}

    /** Whether a name is that of such a file. It then cannot denote anything outside a directory. */
    public static boolean isName(String name) {
        return NAME.matcher(name).matches();
    }

    /** Returns such files of a checkpoint on disk, ordered by name. */
    public static List<Path> of(Checkpoint checkpoint) throws IOException {
        return checkpoint.files().stream()
                .filter(file -> isName(String.valueOf(file.getFileName())))
                .toList();
    }

    /**
     * Verifies all checksums in a file that has just been written.
     *
     * @throws CorruptStoreException if it is corrupt
     */
    public static void verify(Path file) throws IOException {
        String name = String.valueOf(file.getFileName());
        try {
            if (name.startsWith(MANIFEST)) {
                FileChecksums.verifyManifest(file);
            } else {
                FileChecksums.verify(file, name, false);
            }
        } catch (CorruptStoreException e) {
            throw new CorruptStoreException("the received file " + name + " is corrupt: " + e.getMessage(), e);
        }
    }

    /** Durably turns a directory of such files into a row store. RocksDB's CURRENT holds a path, so it is never received. */
    public static void writeCurrent(Path directory) throws IOException {
        List<String> manifests;
        try (Stream<Path> files = Files.list(directory)) {
            manifests = files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.startsWith(MANIFEST))
                    .toList();
        }
        if (manifests.size() != 1) {
            throw new IOException("the snapshot has " + manifests.size() + " manifests instead of one");
        }
        LocalFiles.write(directory.resolve("CURRENT"), (manifests.get(0) + "\n").getBytes(StandardCharsets.US_ASCII));
        LocalFiles.sync(directory);
    }
}
