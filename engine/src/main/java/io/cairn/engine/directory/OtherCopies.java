package io.cairn.engine.directory;

import io.cairn.engine.keyspace.state.Divergence;
import io.cairn.platform.files.LocalFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Lists the entries of a data directory that can have keys or values, apart from the rows and the WAL that are in use. A purge
 * deletes none of them, because they are being read or may be the last copy of their data.
 *
 * <p><i>Immutable.</i>
 */
public final class OtherCopies {
    private final DataDirectory data;
    private final String generation;
    private final boolean isInMemory;

    public OtherCopies(DataDirectory data, String currentGeneration, boolean isInMemory) {
        this.data = data;
        this.generation = currentGeneration;
        this.isInMemory = isInMemory;
    }

    /** Returns those that stay until an operator or their retention removes them. */
    public List<Path> kept() throws IOException {
        List<Path> kept = entries(data.root(), "repair-gen-*.txt");
        for (Path directory : List.of(data.root().resolve("replaced"), data.cutOffWrites())) {
            if (!entries(directory, "*").isEmpty()) {
                kept.add(directory);
            }
        }
        if (isInMemory) {
            kept.addAll(entries(data.generation(generation), "{store,rollback,hints}"));
        }
        // A node that has diverged may have skipped deletions, and the recorded error can quote arguments.
        kept.addAll(entries(data.generation(generation), Divergence.FILE));
        return kept;
    }

    /** Returns those of the work in progress, such as a full resync or a save. */
    public List<Path> temporary() throws IOException {
        List<Path> temporary = entries(data.root(), "gen-[0-9]*");
        temporary.remove(data.generation(generation));
        temporary.addAll(entries(data.root(), "temp-*"));
        temporary.addAll(entries(data.generation(generation), "{wal.*,chunks}"));
        return temporary;
    }

    /** Returns the checkpoints that are being read. */
    public List<Path> checkpoints() throws IOException {
        return entries(data.root().resolve("checkpoints"), "*");
    }

    /** Makes the deletions of files durable. */
    public void syncDirectories() throws IOException {
        List<Path> parents = new ArrayList<>(List.of(data.root(), data.generation(generation)));
        parents.addAll(entries(data.root(), "{archive,checkpoints,cut-off,replaced}"));
        parents.addAll(entries(data.generation(generation), "{store,wal,hints,rollback}"));
        for (Path parent : parents) {
            LocalFiles.sync(parent);
        }
    }

    private static List<Path> entries(Path directory, String glob) throws IOException {
        List<Path> found = new ArrayList<>();
        if (!Files.notExists(directory)) {
            try (DirectoryStream<Path> all = Files.newDirectoryStream(directory, glob)) {
                all.forEach(found::add);
            }
        }
        return found;
    }
}
