package io.cairn.server.persistence;

import io.cairn.engine.resp.ArgumentSplitter;
import io.cairn.platform.text.TextEncoding;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The ordered files that hold a Redis server's data: a dump file, or append-only files.
 *
 * <p>Before Redis 7.0 there is one append-only file in the data directory. Later versions use a subdirectory with a
 * manifest:
 *
 * <pre>
 *   manifest := line*
 *   line     := ( '#' any* | 'file' name 'seq' number 'type' ( 'b' | 'i' | 'h' ) ( word word )* ) LF
 *   words are quoted as in {@link ArgumentSplitter}
 * </pre>
 *
 * It lists at most one base file (b), incremental files in ascending order (i), and history files
 * awaiting deletion (h).
 *
 * <p><i>Immutable.</i>
 *
 * @param named the manifest, or the file itself if there is only one
 * @param files the files, in load order
 */
public record DataFiles(Path named, List<Path> files) {
    private static final String MANIFEST = ".manifest";

    /**
     * Returns the path of the append-only files in a data directory, for {@link #at}, or null if there are none.
     *
     * @param subdirectory the name of the directory in which Redis 7 keeps them
     * @param name the prefix of their file names
     */
    static @Nullable Path appendOnly(Path directory, String subdirectory, String name) throws IOException {
        Path inside = directory.resolve(subdirectory);
        Path manifest = inside.resolve(name + MANIFEST);
        Path single = directory.resolve(name);
        if (Files.exists(manifest)) {
            return manifest;
        }
        if (Files.isRegularFile(single) && Files.size(single) > 0) {
            return single;
        }
        return Files.isDirectory(inside) && !list(inside).isEmpty() ? inside : null;
    }

    /**
     * Resolves a dump file, an append-only file, a manifest, or a directory with exactly one manifest.
     *
     * @throws IOException if any file is missing
     */
    public static DataFiles at(Path path) throws IOException {
        if (!Files.exists(path)) {
            throw new IOException("file " + path + " does not exist");
        }
        if (!Files.isDirectory(path)) {
            if (!Files.isRegularFile(path)) {
                throw new IOException(path + " is a pipe or a device, not a regular file: save its contents to a file");
            }
            boolean isListing = isManifest(path) || FileKind.of(path).form() == FileKind.Form.MANIFEST;
            return isListing ? listedIn(path) : new DataFiles(path, List.of(path));
        }
        List<Path> manifests = list(path).stream().filter(DataFiles::isManifest).toList();
        if (manifests.size() != 1) {
            throw new IOException("directory " + path + " of append-only files has " + manifests.size()
                    + " manifests instead of one: put the right one there, or move the directory away to start without"
                    + " its data");
        }
        return listedIn(manifests.get(0));
    }

    /**
     * Resolves several paths to their files, in order.
     *
     * @throws IOException if a file is missing or a path has no data
     */
    public static DataFiles all(List<Path> paths) throws IOException {
        List<Path> all = new ArrayList<>();
        for (Path path : paths) {
            DataFiles some = given(path);
            long bytes = 0;
            for (Path file : some.files) {
                bytes += Files.size(file);
            }
            if (bytes == 0) {
                throw new IOException("file " + some.named + " is empty");
            }
            all.addAll(some.files);
        }
        return new DataFiles(all.get(0), List.copyOf(all));
    }

    /** Like {@link #at}, but also accepts a compressed dump file, which only {@link DumpMerge} can read. */
    static DataFiles given(Path path) throws IOException {
        Path file = path.toAbsolutePath().normalize();
        if (!Files.isRegularFile(file)) {
            return at(file);
        }
        DumpReader reader = new DumpReader(file);
        if (!reader.packing().isEmpty()) {
            throw new IOException("file " + file + " " + reader.packingProblem());
        }
        return reader.isDump() ? new DataFiles(file, List.of(file)) : at(file);
    }

    /**
     * Records that these paths have been loaded into a data directory, so that the server does not warn about ignoring
     * them.
     */
    public static void loaded(Path directory, List<Path> paths) throws IOException {
        for (Path path : paths) {
            Path named = given(path).named;
            if (named.startsWith(directory)) {
                new KnownFiles(directory).add(named, KnownFiles.Use.LOADED);
            }
        }
    }

    /** Returns a fingerprint of the files: one line each, with size, modification time and name. */
    public String identity() throws IOException {
        StringBuilder text = new StringBuilder();
        for (Path file : files) {
            text.append(Files.size(file)).append(' ');
            text.append(Files.getLastModifiedTime(file).toMillis()).append(' ');
            text.append(file).append('\n');
        }
        return text.toString();
    }

    private static boolean isManifest(Path path) {
        return path.toString().endsWith(MANIFEST);
    }

    private static List<Path> list(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.toList();
        }
    }

    private static DataFiles listedIn(Path manifest) throws IOException {
        Listing listing = new Listing(manifest);
        TextEncoding.decode(Files.readAllBytes(manifest)).lines().forEach(listing.lines::add);
        return listing.files();
    }

    /** A manifest parser. */
    private static final class Listing {
        private final Path manifest;
        private final List<String> lines = new ArrayList<>();
        private final List<Path> increments = new ArrayList<>();
        private @Nullable Path base;
        private long lastIncrement = -1;
        private int number;

        Listing(Path manifest) {
            this.manifest = manifest;
        }

        DataFiles files() throws IOException {
            for (number = 1; number <= lines.size(); number++) {
                String line = lines.get(number - 1).strip();
                if (!line.startsWith("#")) {
                    take(line.getBytes(StandardCharsets.UTF_8));
                }
            }
            List<Path> all = new ArrayList<>(increments);
            if (base != null) {
                all.add(0, base);
            }
            if (all.isEmpty()) {
                throw new IOException(
                        "manifest " + manifest
                                + " lists no files: replace it with a valid one, or move its directory away to start without its data");
            }
            // When it upgrades an older file, Redis 7 lists it in the manifest before moving it into the directory.
            Path single = manifest.resolveSibling("..")
                    .resolve(all.get(0).getFileName())
                    .normalize();
            if (all.size() == 1 && !Files.exists(all.get(0)) && Files.exists(single)) {
                return new DataFiles(single, List.of(single));
            }
            for (Path file : all) {
                if (!Files.exists(file)) {
                    throw new IOException("file " + file + " is missing, which manifest " + manifest
                            + " lists: restore it, or move its directory away to start without its data");
                }
            }
            return new DataFiles(manifest, List.copyOf(all));
        }

        private void take(byte[] line) throws IOException {
            List<byte[]> words = ArgumentSplitter.split(line, 0, line.length);
            if (words == null || words.isEmpty() || words.size() % 2 != 0) {
                throw bad("expected pairs of names and values");
            }
            String file = "";
            String type = "";
            String sequence = "";
            for (int i = 0; i < words.size(); i += 2) {
                String value = new String(words.get(i + 1), StandardCharsets.UTF_8);
                switch (new String(words.get(i), StandardCharsets.UTF_8)) {
                    case "file" -> file = value;
                    case "seq" -> sequence = value;
                    case "type" -> type = value;
                    default -> {} // Fields from later versions are meant to be ignored.
                }
            }
            if (file.isEmpty() || file.indexOf('/') >= 0) {
                throw bad("expected the name of a file in this directory");
            }
            add(manifest.resolveSibling(file), sequence, type);
        }

        private void add(Path file, String sequence, String type) throws IOException {
            if (!sequence.matches("[0-9]{1,18}")) {
                throw bad("seq is not a number");
            }
            switch (type) {
                case "b" -> {
                    if (base != null) {
                        throw bad("more than one base file");
                    }
                    base = file;
                }
                case "i" -> {
                    if (Long.parseLong(sequence) <= lastIncrement) {
                        throw bad("seq must be greater than " + lastIncrement);
                    }
                    lastIncrement = Long.parseLong(sequence);
                    increments.add(file);
                }
                case "h" -> {}
                default -> throw bad("type must be b, i or h");
            }
        }

        private IOException bad(String reason) {
            return new IOException("manifest " + manifest + ", line " + number + " \"" + lines.get(number - 1) + "\": "
                    + reason + "; fix it, or move its directory away to start without its data");
        }
    }
}
