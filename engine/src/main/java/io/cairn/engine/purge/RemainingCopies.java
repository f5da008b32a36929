package io.cairn.engine.purge;

import io.cairn.engine.directory.ActiveGeneration;
import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.OtherCopies;
import io.cairn.engine.purge.PurgeParticipant.Duration;
import io.cairn.engine.purge.PurgeParticipant.Obstacle;
import io.cairn.engine.rows.DiskStore;
import io.cairn.platform.files.DeletedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The files that can still have deleted data after a {@link PurgeRun} has purged the rows. Checkpoints that are created later
 * have none, so they do not keep the purge waiting.
 *
 * <p><i>Confined to the purge thread.</i>
 */
final class RemainingCopies {
    /** Limits the length of a line of INFO. */
    private static final int MAX_NAMES = 5;

    private final Path root;
    private final ActiveGeneration active;
    private final OtherCopies others;
    private final Supplier<List<Path>> replacedFiles;
    private final Set<Path> checkpoints = new HashSet<>();
    private @Nullable Set<String> openFiles;

    /** @param replacedFiles returns the files that the store has replaced but not deleted */
    RemainingCopies(DataDirectory data, ActiveGeneration active, Supplier<List<Path>> replacedFiles)
            throws IOException {
        this.root = data.root();
        this.active = active;
        this.others = new OtherCopies(
                data, active.generation().name(), !(active.keyspace().store() instanceof DiskStore));
        this.replacedFiles = replacedFiles;
        checkpoints.addAll(currentCheckpoints());
    }

    private Set<Path> currentCheckpoints() throws IOException {
        Set<Path> current = new HashSet<>(active.openCheckpoints());
        current.addAll(others.checkpoints());
        return current;
    }

    /** Returns the copies that still have a name. */
    List<Obstacle> list() throws IOException {
        List<Obstacle> obstacles = new ArrayList<>();
        checkpoints.retainAll(currentCheckpoints());
        if (!checkpoints.isEmpty()) {
            obstacles.add(new Obstacle("checkpoint", Duration.BRIEF));
        }
        // In the order in which a copy can move.
        obstacles.addAll(named(replacedFiles.get(), Duration.BRIEF));
        obstacles.addAll(named(others.temporary(), Duration.BRIEF));
        obstacles.addAll(named(others.kept(), Duration.LASTING));
        return obstacles;
    }

    private List<Obstacle> named(List<Path> paths, Duration duration) {
        return paths.stream()
                .limit(MAX_NAMES)
                .map(path -> new Obstacle(root.relativize(path) + (Files.isDirectory(path) ? "/" : ""), duration))
                .toList();
    }

    /**
     * Returns the deleted files that are still open, for example in the point reader. Files that are deleted after the last copy
     * do not count.
     *
     * @param areAllDeleted whether no copy has a name any more; until then the result is empty
     */
    List<Obstacle> openFiles(boolean areAllDeleted) throws IOException {
        if (!areAllDeleted) {
            openFiles = null;
            return List.of();
        }
        Set<String> open = DeletedFiles.below(root);
        if (openFiles != null) {
            open.retainAll(openFiles);
        }
        openFiles = open;
        return open.stream()
                .limit(MAX_NAMES)
                .map(name -> new Obstacle("open file " + name, Duration.BRIEF))
                .toList();
    }

    /** Keeps a power failure from bringing deleted files back. */
    void syncDeletions() throws IOException {
        others.syncDirectories();
    }
}
