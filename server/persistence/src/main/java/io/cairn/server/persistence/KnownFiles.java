package io.cairn.server.persistence;

import io.cairn.platform.files.StateFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Records the dump and append-only files in the data directory that the node has seen, so that it can detect files
 * added later.
 *
 * <pre>
 *   KNOWN-FILES := 'cairn 1' LF ( bytes ' ' modified ' ' name LF )*      modified in Unix milliseconds
 * </pre>
 *
 * A file that has changed since it was recorded is unknown. If this list is missing or has another format, all are.
 *
 * <p><i>Thread-safe.</i>
 */
final class KnownFiles {
    private static final String NAME = "KNOWN-FILES";
    private static final String FORMAT = "cairn 1";
    private static final int FIELDS = 3;

    private final Path directory;
    private final StateFile list;

    KnownFiles(Path directory) {
        this.directory = directory;
        this.list = new StateFile(directory.resolve(NAME), ".tmp");
    }

    /**
     * Returns whether the file is known and unchanged: the node has written it, loaded it, or logged that it was
     * ignored.
     */
    synchronized boolean contains(Path file) throws IOException {
        return lines().contains(line(file));
    }

    /** Records a file with its current size and modification time. */
    synchronized void add(Path file) throws IOException {
        List<String> lines = new ArrayList<>(lines());
        lines.removeIf(line ->
                line.split(" ", FIELDS).length == FIELDS && line.split(" ", FIELDS)[FIELDS - 1].equals(name(file)));
        lines.add(line(file));
        list.writeUnsynced(out -> out.write((String.join("\n", lines) + "\n").getBytes(StandardCharsets.UTF_8)));
    }

    private List<String> lines() throws IOException {
        String text = list.read(StandardCharsets.UTF_8);
        List<String> lines = text == null ? List.of() : text.lines().toList();
        return !lines.isEmpty() && lines.get(0).equals(FORMAT) ? lines : List.of(FORMAT);
    }

    private String line(Path file) throws IOException {
        return Files.size(file) + " " + Files.getLastModifiedTime(file).toMillis() + " " + name(file);
    }

    private String name(Path file) {
        return directory.relativize(file).toString();
    }
}
