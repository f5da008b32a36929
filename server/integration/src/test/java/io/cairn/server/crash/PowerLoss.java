package io.cairn.server.crash;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.cairn.testing.nodes.PreloadedLibrary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Simulates a power loss for a whole data directory. The library {@code record-syncs.c} records what each sync of one
 * process makes durable: the bytes of a file, or the entries of a directory. Nothing else is guaranteed to survive, not
 * even the name of a synced file. Sectors are not reordered, and files that existed at the start count as durable.
 *
 * <p>Life cycle: {@link #watch}, run one process with the {@link #environment}, and read the result after it has exited.
 *
 * <p><i>Immutable.</i>
 */
final class PowerLoss {
    /**
     * One recorded sync.
     *
     * @param path the path at that time, which is {@code /} for the data directory
     * @param content the bytes of a file, or the entries of a directory, in ISO 8859-1
     */
    record Sync(boolean isDirectory, long inode, String path, String content) {}

    private final Path library;
    private final Path data;
    private final Path records;

    private PowerLoss(Path library, Path data, Path records) {
        this.library = library;
        this.data = data;
        this.records = records;
    }

    /** Prepares to record the syncs below {@code data}. The library and the records are stored in {@code work}. */
    static PowerLoss watch(Path data, Path work) throws IOException, InterruptedException {
        Path library = PreloadedLibrary.compile("record-syncs", work);
        Path records = Files.createTempDirectory(work, "syncs");
        Files.writeString(records.resolve("boot_id"), UUID.randomUUID() + "\n");
        return new PowerLoss(library, Files.createDirectories(data).toRealPath(), records);
    }

    Map<String, String> environment() {
        return Map.of("LD_PRELOAD", library.toString(), "SYNCS_OF", data.toString(), "SYNCS_TO", records.toString());
    }

    /** Returns the number of syncs of the calling process so far. It must run with an {@link #environment}. */
    static long ownSyncs() throws IOException {
        try (Stream<Path> files = Files.list(Path.of(System.getenv("SYNCS_TO")))) {
            return files.filter(file -> file.getFileName().toString().matches("[0-9]+"))
                    .count();
        }
    }

    /** Returns all syncs in order. The first is that of the data directory as the process found it. */
    List<Sync> syncs() throws IOException {
        List<Sync> syncs = new ArrayList<>();
        while (Files.exists(records.resolve(Integer.toString(syncs.size())))) {
            String text = Files.readString(records.resolve(Integer.toString(syncs.size())), ISO_8859_1);
            int lineEnd = text.indexOf('\n');
            String[] words = text.substring(0, lineEnd).split(" ", 3);
            syncs.add(new Sync(words[0].equals("d"), Long.parseLong(words[1]), words[2], text.substring(lineEnd + 1)));
        }
        return syncs;
    }

    /**
     * Returns the tree that survives if only these syncs have happened and nothing else was written back. It maps
     * relative paths to contents, and the path of a directory ends with a slash.
     */
    static Map<String, String> durableTree(List<Sync> syncs) {
        Map<String, String> tree = new TreeMap<>();
        Map<Long, String> durable = latest(syncs);
        inodes(syncs)
                .forEach((path, inode) -> tree.put(path, path.endsWith("/") ? "" : durable.getOrDefault(inode, "")));
        return tree;
    }

    /** Returns the syncs with the last one interrupted: if it extends a file, only half of the new bytes are written. */
    static List<Sync> torn(List<Sync> syncs) {
        List<Sync> torn = new ArrayList<>(syncs);
        Sync last = torn.remove(torn.size() - 1);
        int before = latest(torn).getOrDefault(last.inode(), "").length();
        int after = last.content().length();
        if (!last.isDirectory() && after > before) {
            torn.add(new Sync(false, last.inode(), last.path(), last.content().substring(0, (before + after) / 2)));
        }
        return torn;
    }

    private static Map<Long, String> latest(List<Sync> syncs) {
        Map<Long, String> latest = new HashMap<>();
        syncs.forEach(sync -> latest.put(sync.inode(), sync.content()));
        return latest;
    }

    /** Returns the inode of every path whose directory entries are all durable. */
    private static Map<String, Long> inodes(List<Sync> syncs) {
        Map<String, Long> inodes = new TreeMap<>();
        addEntries(latest(syncs), syncs.get(0).inode(), "", inodes);
        return inodes;
    }

    private static void addEntries(Map<Long, String> durable, long directory, String prefix, Map<String, Long> into) {
        for (String entry : durable.getOrDefault(directory, "").lines().toList()) {
            String[] words = entry.split(" ", 3);
            long inode = Long.parseLong(words[1]);
            boolean isDirectory = words[0].equals("d");
            into.put(prefix + words[2] + (isDirectory ? "/" : ""), inode);
            if (isDirectory) {
                addEntries(durable, inode, prefix + words[2] + "/", into);
            }
        }
    }

    /** Creates the directory {@code target} with the files of a tree. */
    static void write(Map<String, String> tree, Path target) throws IOException {
        Files.createDirectories(target);
        for (Map.Entry<String, String> file : new TreeMap<>(tree).entrySet()) {
            if (file.getKey().endsWith("/")) {
                Files.createDirectory(target.resolve(file.getKey()));
            } else {
                Files.writeString(target.resolve(file.getKey()), file.getValue(), ISO_8859_1);
            }
        }
    }

    /**
     * Turns the data directory of the exited process into one that a power loss could have left. Either all unsynced
     * changes to directories are lost or none is. Each file loses all, some or none of its unsynced bytes.
     */
    void cut(SplittableRandom random) throws IOException {
        List<Sync> syncs = syncs();
        Map<Long, String> durable = latest(syncs);
        Map<String, Long> currentInodes = new TreeMap<>();
        Map<Long, String> written = new HashMap<>();
        try (Stream<Path> files = Files.walk(data)) {
            for (Path file : files.skip(1).toList()) {
                long inode = (Long) Files.getAttribute(file, "unix:ino");
                currentInodes.put(data.relativize(file) + (Files.isDirectory(file) ? "/" : ""), inode);
                if (!Files.isDirectory(file)) {
                    written.put(inode, Files.readString(file, ISO_8859_1));
                }
            }
        }
        Map<String, String> tree = new TreeMap<>();
        Map<Long, String> surviving = new HashMap<>(); // hard links have the same bytes
        (random.nextBoolean() ? currentInodes : inodes(syncs)).forEach((path, inode) -> {
            String synced = path.endsWith("/") ? "" : durable.getOrDefault(inode, "");
            tree.put(
                    path,
                    surviving.computeIfAbsent(
                            inode, key -> between(synced, written.getOrDefault(key, synced), random)));
        });
        Directories.delete(data);
        write(tree, data);
    }

    private static String between(String synced, String written, SplittableRandom random) {
        return switch (random.nextInt(4)) {
            case 0 -> written;
            case 1 ->
                written.substring(0, random.nextInt(Math.min(synced.length(), written.length()), written.length() + 1));
            default -> synced;
        };
    }
}
