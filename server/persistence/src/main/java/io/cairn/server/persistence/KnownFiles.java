package io.cairn.server.persistence;

import io.cairn.platform.files.StateFile;
import io.cairn.snapshot.rdb.RdbWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Records the dump and append-only files in the data directory that the node has seen, so that it can detect files
 * added later, and knows which dump file a save may replace.
 *
 * <pre>
 *   KNOWN-FILES := 'cairn 1' LF ( [ 'loaded:' | 'ignored:' ] bytes ' ' modified ' ' name LF )*
 * </pre>
 *
 * The time is in Unix milliseconds. A line without a label stands for a file that the node has saved. Up to release 1.5
 * no line had a label, so such a line counts as a save only if the file is also in the form that Cairn writes.
 *
 * <p>A file that has changed since it was recorded is unknown. If this list is missing or has another format, all are.
 *
 * <p><i>Thread-safe.</i>
 */
final class KnownFiles {
    private static final String NAME = "KNOWN-FILES";
    private static final String FORMAT = "cairn 1";
    private static final int FIELDS = 3;

    /** What the node has done with a file. */
    enum Use {
        SAVED(""),
        LOADED("loaded:"),
        IGNORED("ignored:");

        private final String label;

        Use(String label) {
            this.label = label;
        }
    }

    private final Path directory;
    private final StateFile list;

    KnownFiles(Path directory) {
        this.directory = directory;
        this.list = new StateFile(directory.resolve(NAME), ".tmp");
    }

    /** Returns whether the node has saved this file, and it is unchanged. */
    synchronized boolean isSaved(Path file) throws IOException {
        return has(file, Use.SAVED) && RdbWriter.hasWritten(file);
    }

    /** Returns whether the node has loaded this file, and it is unchanged. */
    synchronized boolean isLoaded(Path file) throws IOException {
        return has(file, Use.LOADED);
    }

    /** Records a file as ignored unless it is known, and returns whether it was unknown. */
    synchronized boolean addIfUnknown(Path file) throws IOException {
        for (Use use : Use.values()) {
            if (has(file, use)) {
                return false;
            }
        }
        add(file, Use.IGNORED);
        return true;
    }

    /** Records a file with its current size and modification time. */
    synchronized void add(Path file, Use use) throws IOException {
        List<String> lines = new ArrayList<>(lines());
        lines.removeIf(line ->
                line.split(" ", FIELDS).length == FIELDS && line.split(" ", FIELDS)[FIELDS - 1].equals(name(file)));
        lines.add(use.label + line(file));
        list.writeUnsynced(out -> out.write((String.join("\n", lines) + "\n").getBytes(StandardCharsets.UTF_8)));
    }

    private boolean has(Path file, Use use) throws IOException {
        return lines().contains(use.label + line(file));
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
