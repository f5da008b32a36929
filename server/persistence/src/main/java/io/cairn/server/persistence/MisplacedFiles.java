package io.cairn.server.persistence;

import io.cairn.engine.inspect.StoppedDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks for the files of Redis below a data directory that is about to start empty. {@code cp -r SOURCE TARGET} leaves
 * them there if the target exists.
 *
 * <p>The start is refused if the directory has no other purpose. If it also has hidden files or unrelated
 * subdirectories, as a home directory or a checkout does, the files probably belong to something else, and are only
 * logged. The data directories of other Cairn servers are ignored.
 *
 * <p><i>Confined to the starting thread.</i>
 */
final class MisplacedFiles {
    private static final Logger LOG = LoggerFactory.getLogger(MisplacedFiles.class);

    /** The second level covers a copy of {@code redis/6379}. */
    private static final int LEVELS = 2;

    /** Bounds the search in a large home directory. */
    private static final int ENTRIES_MAX = 200;

    /** The directories of the server, of the Debian package's other instances, and of the file system. */
    private static final Pattern EXPECTED =
            Pattern.compile("(gen|temp)-.*|checkpoints|archive|search|cut-off|replaced|instances|lost\\+found");

    /** Returns the files that a first start in a directory could load. */
    interface Loadable {
        List<Path> in(Path directory) throws IOException;
    }

    private MisplacedFiles() {}

    /** Throws or warns if there are loadable files below the directory. */
    static void check(Path directory, Loadable loadable) throws IOException {
        List<Path> files = new ArrayList<>();
        boolean isShared = false;
        for (Path entry : entries(directory)) {
            if (isHidden(entry)) {
                isShared = true;
            } else if (isCandidate(entry) && !EXPECTED.matcher(name(entry)).matches()) {
                isShared |= !files.addAll(search(entry, LEVELS, loadable));
            }
        }
        if (files.isEmpty()) {
            return;
        }
        if (!isShared) {
            throw new IOException(
                    "data directory " + directory.normalize() + " has no data, but a subdirectory has " + files
                            + ": move the files up or name one with load-rdb; to start empty, move the subdirectory away or"
                            + " choose another dir");
        }
        LOG.warn("starting empty, because only the files in dir itself or in load-rdb are loaded ignored={}", files);
    }

    private static List<Path> search(Path directory, int levels, Loadable loadable) {
        try {
            List<Path> files = new ArrayList<>(loadable.in(directory.normalize()));
            if (files.isEmpty() && levels > 1) {
                for (Path entry : entries(directory)) {
                    if (!isHidden(entry) && isCandidate(entry)) {
                        files.addAll(search(entry, levels - 1, loadable));
                    }
                }
            }
            return files;
        } catch (IOException | UncheckedIOException e) {
            LOG.warn("cannot look for files of Redis in a subdirectory path={} reason=\"{}\"", directory, e.toString());
            return List.of();
        }
    }

    private static boolean isCandidate(Path entry) {
        return Files.isDirectory(entry) && !StoppedDirectory.isDataDirectory(entry);
    }

    private static boolean isHidden(Path entry) {
        return name(entry).startsWith(".");
    }

    private static String name(Path entry) {
        return String.valueOf(entry.getFileName());
    }

    private static List<Path> entries(Path directory) throws IOException {
        try (Stream<Path> all = Files.list(directory)) {
            return all.limit(ENTRIES_MAX).sorted().toList();
        }
    }
}
