package io.cairn.server;

import io.cairn.platform.files.LocalFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The small data directory of an idle server, as a kill would leave it. With this, {@link CdsTrainingRun} recovers from
 * a crash without a second JVM.
 *
 * <p><i>Immutable.</i>
 */
final class CrashImage {
    private static final String JOURNAL = "buffer-";

    private final Path directory;
    private final Map<Path, ByteBuffer> files;

    private CrashImage(Path directory, Map<Path, ByteBuffer> files) {
        this.directory = directory;
        this.files = files;
    }

    /** Reads the files until two passes agree, so that they show the directory at one moment. */
    static CrashImage of(Path directory) throws IOException {
        Map<Path, ByteBuffer> previous = Map.of();
        while (true) {
            Map<Path, ByteBuffer> files = read(directory);
            if (!files.isEmpty() && files.equals(previous)) {
                return new CrashImage(directory, files);
            }
            previous = files;
        }
    }

    /** Returns no files if the server deletes one meanwhile. */
    private static Map<Path, ByteBuffer> read(Path directory) throws IOException {
        Map<Path, ByteBuffer> files = new HashMap<>();
        try {
            for (Path file : list(directory)) {
                files.put(file, ByteBuffer.wrap(Files.readAllBytes(file)));
            }
        } catch (NoSuchFileException e) {
            files.clear();
        }
        return files;
    }

    private static List<Path> list(Path directory) throws IOException {
        try (Stream<Path> paths = Files.walk(directory)) {
            return paths.filter(Files::isRegularFile).toList();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /**
     * Undoes the server's shutdown. Unchanged files stay in place, because recovery ignores the journal in a copy of a
     * store. The journal's last frame is torn, so that recovery also has to replay the WAL.
     */
    void restore() throws IOException {
        Map<Path, ByteBuffer> present = read(directory);
        for (Path file : present.keySet()) {
            if (!files.containsKey(file)) {
                Files.delete(file);
            }
        }
        for (Map.Entry<Path, ByteBuffer> entry : files.entrySet()) {
            Path file = entry.getKey();
            byte[] bytes = entry.getValue().array();
            if (String.valueOf(file.getFileName()).startsWith(JOURNAL)) {
                Files.write(file, Arrays.copyOf(bytes, Math.max(0, bytes.length - 1)));
            } else if (!entry.getValue().equals(present.get(file))) {
                LocalFiles.createDirectories(file.resolveSibling(""));
                Files.write(file, bytes);
            }
        }
    }
}
