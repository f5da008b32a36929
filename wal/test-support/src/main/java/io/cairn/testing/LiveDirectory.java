package io.cairn.testing;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Lists and copies a directory that may be in use. Background threads create and delete files at any time, which makes
 * {@link Files#walk} fail.
 *
 * <p><i>Thread-safe.</i>
 */
public final class LiveDirectory {
    private static final int ATTEMPTS = 200;
    private static final long PAUSE_MILLIS = 10;

    private LiveDirectory() {}

    /** Returns the regular files at any depth, sorted by path. */
    public static List<Path> files(Path root) {
        return tree(root).filter(Files::isRegularFile).toList();
    }

    /**
     * Copies a directory as a kill at that moment would leave it. The copy is repeated until the names and sizes of the
     * files are the same before and after it. The caller must not write meanwhile, and {@code to} must not exist.
     */
    public static void copy(Path from, Path to) throws IOException {
        if (!Files.isDirectory(from)) {
            throw new NoSuchFileException(from.toString());
        }
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            Map<Path, Long> before = sizes(from);
            if (tryCopy(from, to) && before.equals(sizes(from))) {
                return;
            }
            List<Path> copied = tree(to).toList();
            for (int i = copied.size() - 1; i >= 0; i--) {
                Files.delete(copied.get(i));
            }
            pause();
        }
        throw new IOException(from + " changed during each of " + ATTEMPTS + " attempts to copy it");
    }

    /** Returns false if a file was deleted before it could be copied. */
    private static boolean tryCopy(Path from, Path to) throws IOException {
        for (Path file : tree(from).toList()) {
            Path target = to.resolve(from.relativize(file));
            try {
                if (Files.isDirectory(file)) {
                    Files.createDirectories(target);
                } else {
                    Files.copy(file, target);
                }
            } catch (NoSuchFileException e) {
                return false;
            }
        }
        return true;
    }

    /** RocksDB's info log is left out, because it has no effect on recovery. */
    private static Map<Path, Long> sizes(Path root) {
        Map<Path, Long> sizes = new TreeMap<>();
        files(root).stream()
                .filter(file -> !file.endsWith("LOG"))
                .forEach(file -> sizes.put(file, file.toFile().length()));
        return sizes;
    }

    /** Each directory precedes its contents. */
    private static Stream<Path> tree(Path root) {
        File[] children = root.toFile().listFiles();
        return children == null
                ? Stream.of(root)
                : Stream.concat(
                        Stream.of(root),
                        Stream.of(children).map(File::toPath).sorted().flatMap(LiveDirectory::tree));
    }

    private static void pause() throws IOException {
        try {
            Thread.sleep(PAUSE_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }
}
