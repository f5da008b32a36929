package io.cairn.engine.inspect;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a path that is not a readable data directory, with the cause and the remedy. Without this, a file that the
 * user may not read would look like a missing one.
 *
 * <p><i>Immutable.</i>
 */
final class ReadableDirectory {
    private ReadableDirectory() {}

    /** Throws unless the path is a data directory whose file CURRENT can be read. */
    static void requireRoot(Path root) throws IOException {
        try {
            if (!Files.readAttributes(root, BasicFileAttributes.class).isDirectory()) {
                throw notData(root + " is not a directory");
            }
            try (Stream<Path> files = Files.list(root)) {
                if (files.noneMatch(file -> file.getFileName().toString().matches("gen-[0-9]+|LOADING|RESTORING"))
                        && !(Files.exists(root.resolve("CURRENT")) && isCairns(root.resolve("CURRENT")))) {
                    throw notData(root + " is not a Cairn data directory");
                }
            }
            requireFiles(root, "{CURRENT,LOCK,gen-*}");
        } catch (NoSuchFileException e) {
            throw notData(root + " does not exist");
        } catch (AccessDeniedException e) {
            throw denied(e.getFile());
        }
    }

    /** RocksDB's directory has a file of the same name. */
    private static boolean isCairns(Path current) throws IOException {
        try (InputStream in = Files.newInputStream(current)) {
            return new String(in.readNBytes(5), StandardCharsets.ISO_8859_1).equals("cairn");
        }
    }

    /** Throws unless the matching files in a directory can be read. The directory need not exist. */
    static void requireFiles(Path directory, String glob) throws IOException {
        if (!Files.isDirectory(directory)) {
            return;
        }
        if (!Files.isReadable(directory) || !Files.isExecutable(directory)) {
            throw denied(directory.toString());
        }
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, glob)) {
            for (Path file : files) {
                boolean isAccessible = Files.isReadable(file) && (!Files.isDirectory(file) || Files.isExecutable(file));
                if (!isAccessible && Files.exists(file)) {
                    throw denied(file.toString());
                }
            }
        }
    }

    private static IOException notData(String problem) {
        return new IOException(problem + ": give the directory that the server's directive dir names");
    }

    private static IOException denied(@Nullable String file) {
        return new IOException(
                "no permission to read " + file + ": run the command as the user that owns the data directory");
    }
}
