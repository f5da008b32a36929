package io.cairn.server.crash;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Deletes and compares directory trees.
 *
 * <p><i>Immutable.</i>
 */
public final class Directories {
    private Directories() {}

    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> walk = Files.walk(directory)) {
            return walk.sorted(Comparator.reverseOrder()).toList();
        }
    }

    public static void delete(Path directory) throws IOException {
        if (Files.exists(directory)) {
            for (Path file : files(directory)) {
                Files.delete(file);
            }
        }
    }

    /** The modification time and a hash of the contents of every file and directory, by path. */
    public static Map<String, String> snapshot(Path directory) throws IOException {
        Map<String, String> all = new TreeMap<>();
        for (Path file : files(directory)) {
            int hash = Files.isDirectory(file) ? 0 : Arrays.hashCode(Files.readAllBytes(file));
            all.put(directory.relativize(file).toString(), Files.getLastModifiedTime(file) + " " + hash);
        }
        return all;
    }

    /** Path to a hash of the contents, of every file but locks. */
    public static Map<String, Integer> fingerprint(Path directory) throws IOException {
        Map<String, Integer> prints = new TreeMap<>();
        for (Path file : files(directory)) {
            String name = file.getFileName().toString();
            if (!name.equalsIgnoreCase("lock")) {
                prints.put(
                        directory.relativize(file).toString(),
                        Files.isDirectory(file) ? 0 : Arrays.hashCode(Files.readAllBytes(file)));
            }
        }
        return prints;
    }
}
