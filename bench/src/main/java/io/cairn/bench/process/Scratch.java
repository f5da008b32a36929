package io.cairn.bench.process;

import io.cairn.platform.files.LocalFiles;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A temporary directory for the servers' data, deleted at the end of a run.
 *
 * <p>It is created in {@code java.io.tmpdir}. Use {@code CAIRN_JAVA_OPTS=-Djava.io.tmpdir=...} to put it on the disk
 * under test.
 *
 * <p><i>Immutable.</i>
 */
public record Scratch(Path path) implements AutoCloseable {
    /** Creates a new temporary directory. */
    public static Scratch create() throws IOException {
        return new Scratch(Files.createTempDirectory("cairn-bench-"));
    }

    /** Returns the checkout whose launchers are used, from the system property {@code cairn.root}. */
    public static Path root() {
        String root = System.getProperty("cairn.root");
        if (root == null) {
            throw new IllegalStateException(
                    "the system property cairn.root must name the checkout; bin/cairn-bench sets it");
        }
        return Path.of(root);
    }

    /** Creates a subdirectory for one server. */
    public Path directory(String name) throws IOException {
        return Files.createDirectories(path.resolve(name));
    }

    @Override
    public void close() throws IOException {
        delete(path);
    }

    /** Returns the total size of the files under a directory whose names have the given suffix. */
    public static long bytes(Path directory, String ending) throws IOException {
        return sizes(directory).entrySet().stream()
                .filter(file -> file.getKey().toString().endsWith(ending))
                .mapToLong(Map.Entry::getValue)
                .sum();
    }

    /** Returns the size of each file under a directory, tolerating concurrent deletions. */
    public static Map<Path, Long> sizes(Path directory) throws IOException {
        Map<Path, Long> sizes = new HashMap<>();
        Files.walkFileTree(directory, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                sizes.put(file, attributes.size());
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException failure) throws IOException {
                return failure instanceof NoSuchFileException
                        ? FileVisitResult.CONTINUE
                        : super.visitFileFailed(file, failure);
            }
        });
        return sizes;
    }

    /** Deletes a directory recursively. */
    public static void delete(Path directory) throws IOException {
        Files.walkFileTree(directory, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                Files.deleteIfExists(file);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException failure) {
                return FileVisitResult.CONTINUE; // An exiting server may delete files concurrently.
            }

            @Override
            public FileVisitResult postVisitDirectory(
                    Path visited, @org.jspecify.annotations.Nullable IOException failure) throws IOException {
                Files.delete(visited);
                return FileVisitResult.CONTINUE;
            }
        });
    }

    /**
     * Copies a data directory. A file that never changes becomes a hard link, unless another copy already links to it:
     * two servers would share its pages in the page cache.
     */
    public static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> paths = Files.walk(from)) {
            for (Path path : paths.toList()) {
                Path target = to.resolve(from.relativize(path));
                if (Files.isDirectory(path)) {
                    Files.createDirectories(target);
                } else if (!isTable(path)) {
                    Files.copy(path, target);
                } else if (Files.getAttribute(path, "unix:nlink").equals(1)) {
                    Files.createLink(target, path);
                } else {
                    LocalFiles.sync(Files.copy(path, target)); // Dirty pages cannot be evicted.
                }
            }
        }
    }

    /** Returns whether a file is an SST or blob file. */
    public static boolean isTable(Path file) {
        return file.toString().endsWith(".sst") || file.toString().endsWith(".blob");
    }
}
