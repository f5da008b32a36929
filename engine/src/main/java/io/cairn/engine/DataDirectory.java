package io.cairn.engine;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileStore;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory that holds everything of one node.
 *
 * <pre>
 *   LOCK                 held by the running process
 *   CURRENT              one line: "cairn 1 gen-000007 primary" (format, generation in use, {@link Stage} when last changed)
 *   LOADING              says which generation is being filled from files, see {@link DirectoryLoad}
 *   gen-000007/store/    row store on disk
 *   gen-000007/image     or rows in memory as of a log position, see {@link Image}
 *   gen-000007/wal/      log
 *   gen-000007/rollback/ earlier rows, see {@link RollbackPoints}
 *   gen-000007/wal.new/  log that is about to take its place; wal.old/: the one that it replaced
 *   gen-000008/          a full resynchronization under way, or what a crash left of one
 *   cut-off/             writes that were given up, see {@link LostWrites}
 *   checkpoints/         hard-linked row stores while they are read
 *   temp-gen-000007.*    a file of that generation while it is written
 * </pre>
 *
 * A generation becomes current by renaming a new CURRENT over the old one; everything else that a crash may leave is
 * deleted at the next open. The very first generation is announced in CURRENT before it is made: one without CURRENT is
 * therefore no crash's doing, and refused.
 *
 * <p><i>Guarded by the engine.</i>
 */
final class DataDirectory implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);
    private static final String CURRENT = "CURRENT";
    private static final String FORMAT = "cairn 1 ";
    private static final String GENERATION = "gen-";
    private static final String TEMPORARY = "temp-";

    /** What the current generation is, in the words of CURRENT. */
    enum Stage {
        /** Being made for the first time: holds nothing yet. */
        MAKING,
        /** A primary's data. */
        PRIMARY,
        /** A replica's data. */
        REPLICA;

        private String word() {
            return name().toLowerCase(Locale.ROOT);
        }

        static @Nullable Stage of(String word) {
            for (Stage stage : values()) {
                if (stage.word().equals(word)) {
                    return stage;
                }
            }
            return null;
        }
    }

    /** What CURRENT says. */
    record Current(String generation, Stage stage) {
        boolean replica() {
            return stage == Stage.REPLICA;
        }
    }

    private final Path root;
    private final FileChannel lockChannel;
    private volatile @Nullable FileStore fileSystem; // to find it means reading all that is mounted

    private DataDirectory(Path root, FileChannel lockChannel) {
        this.root = root;
        this.lockChannel = lockChannel;
    }

    /**
     * Locks the directory, making it if need be.
     *
     * @throws IOException if another process has it, named with its pid where that is known, or if the file system is unsuitable
     */
    static DataDirectory open(EngineOptions options) throws IOException {
        Path root = options.directory();
        Files.createDirectories(root);
        Path file = root.resolve("LOCK");
        FileChannel channel =
                FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
        try {
            @Nullable FileLock lock = tryLock(channel);
            if (lock == null) {
                String owner =
                        Files.readString(file, StandardCharsets.ISO_8859_1).strip();
                throw new IOException("data directory " + root + " is in use by a running instance"
                        + (owner.isEmpty() ? "" : " (pid " + owner + ")") + ": stop it, or choose another directory");
            }
            channel.truncate(0);
            channel.write(
                    StandardCharsets.US_ASCII.encode(ProcessHandle.current().pid() + "\n"), 0);
            if (!options.memory()) {
                requireHardLinks(root, file);
            }
            return new DataDirectory(root, channel);
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    /**
     * RocksDB data needs hard links for every flush and checkpoint. Copying is no substitute, because a node that replicates takes a
     * checkpoint of all its data every minute.
     */
    private static void requireHardLinks(Path root, Path existing) throws IOException {
        Path probe = root.resolve(TEMPORARY + "link");
        Files.deleteIfExists(probe);
        try {
            Files.createLink(probe, existing);
        } catch (FileSystemException e) {
            // A full disk also refuses the link, but must not prevent a start.
            if (canCreate(probe)) {
                throw new IOException(
                        "the file system of data directory " + root + " does not support hard links (" + e.getReason()
                                + "): use a directory on another file system, such as ext4 or XFS",
                        e);
            }
        } finally {
            Files.deleteIfExists(probe);
        }
    }

    private static boolean canCreate(Path file) {
        try {
            Files.createFile(file);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private static @Nullable FileLock tryLock(FileChannel channel) throws IOException {
        try {
            return channel.tryLock();
        } catch (OverlappingFileLockException e) {
            return null; // this very process has it
        }
    }

    Path root() {
        return root;
    }

    Path store(String generation) {
        return root.resolve(generation).resolve("store");
    }

    Path generation(String name) {
        return root.resolve(name);
    }

    Path image(String generation) {
        return generation(generation).resolve(Image.FILE);
    }

    /** Earlier rows of a generation, see {@link RollbackPoints}. */
    Path rollbackPoints(String generation) {
        return generation(generation).resolve("rollback");
    }

    /** Writes that were given up, see {@link LostWrites}. */
    Path cutOffWrites() {
        return root.resolve("cut-off");
    }

    /** Where a file is written before it gets its name; the next start deletes what a crash leaves. */
    Path temporary(String name) {
        return root.resolve(TEMPORARY + name);
    }

    Path wal(String generation) {
        return root.resolve(generation).resolve("wal");
    }

    /** A path for a checkpoint; its parent exists. */
    Path checkpoint(String name) throws IOException {
        return Files.createDirectories(root.resolve("checkpoints")).resolve(name);
    }

    /** What is current, or null in a directory that holds no data yet. */
    @Nullable
    Current current() throws IOException {
        Path file = root.resolve(CURRENT);
        if (!Files.exists(file)) {
            List<Path> generations = generations();
            if (!generations.isEmpty()) {
                throw new IOException("data directory " + root + " holds "
                        + generations.get(0).getFileName() + " but no file CURRENT: " + howToRestoreCurrent());
            }
            return null;
        }
        String line = Files.readString(file, StandardCharsets.ISO_8859_1).strip(); // takes whatever damage made of it
        String[] words = line.split(" ", -1);
        if (words.length > 1 && words[0].equals("cairn") && !words[1].equals("1")) {
            throw new IOException("file " + file + " has format " + words[1]
                    + ", this version reads 1: use the version of Cairn that wrote it");
        }
        Stage stage = words.length == 4 ? Stage.of(words[3]) : null;
        if (stage == null || !words[0].equals("cairn") || !words[2].matches(GENERATION + "[0-9]+")) {
            throw new IOException("file " + file + " is damaged, it says \"" + line.replaceAll("[^ -~]", "?") + "\": "
                    + howToRestoreCurrent());
        }
        if (stage != Stage.MAKING && !Files.isDirectory(root.resolve(words[2]))) {
            throw new IOException("file " + file + " names " + words[2] + ", which is missing in " + root
                    + ": put it back, or move the directory away and resynchronize from another node");
        }
        return new Current(words[2], stage);
    }

    /** The oldest generation was in use, if there are several: the others are what was being received. */
    private String howToRestoreCurrent() throws IOException {
        List<Path> generations = generations();
        if (generations.isEmpty()) {
            return "there is no data beside it, delete it";
        }
        return "write the line \"" + FORMAT + generations.get(0).getFileName()
                + " primary\" into it (replica, if the node was one), or move " + root + " away";
    }

    /** Makes a generation, or what it is, current: durable when it returns. */
    void current(String generation, Stage stage) throws IOException {
        if (stage != Stage.MAKING) {
            syncDirectory(root.resolve(generation));
        }
        write(CURRENT, FORMAT + generation + " " + stage.word() + "\n");
    }

    /** Puts a small file of text in place of the one that has its name: durable when it returns. */
    void write(String name, String text) throws IOException {
        Path temporary = root.resolve(name + ".tmp");
        try (FileChannel channel = FileChannel.open(
                temporary, StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING)) {
            ByteBuffer bytes = StandardCharsets.UTF_8.encode(text);
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
            channel.force(true);
        }
        Files.move(temporary, root.resolve(name), StandardCopyOption.ATOMIC_MOVE);
        syncDirectory(root);
    }

    /** Says that the first generation is being made: a crash from here on leaves nothing that is refused. */
    void announceFirst() throws IOException {
        current(name(1), Stage.MAKING);
    }

    private static String name(long number) {
        return String.format(Locale.ROOT, "%s%06d", GENERATION, number);
    }

    /** Makes the folders of a new generation; returns its name. */
    String newGeneration() throws IOException {
        long highest = 0;
        for (Path generation : generations()) {
            highest = Math.max(highest, number(generation));
        }
        String name = name(highest + 1);
        Files.createDirectories(root.resolve(name));
        return name;
    }

    private static long number(Path generation) {
        try {
            return Long.parseLong(generation.getFileName().toString().substring(GENERATION.length()));
        } catch (NumberFormatException e) {
            return 0; // not ours; it cannot clash with a name that we make
        }
    }

    private List<Path> generations() throws IOException {
        return named(GENERATION);
    }

    private List<Path> named(String prefix) throws IOException {
        try (Stream<Path> files = Files.list(root)) {
            return files.filter(path -> path.getFileName().toString().startsWith(prefix))
                    .sorted()
                    .toList();
        }
    }

    /** Deletes what a crash left: generations that are not current, checkpoints, unfinished files. */
    void deleteLeftovers(@Nullable String currentGeneration) throws IOException {
        for (Path generation : generations()) {
            if (!generation.getFileName().toString().equals(currentGeneration)) {
                LOG.info("leftover deleted path={}", generation);
                delete(generation);
            }
        }
        for (Path unfinished : named(TEMPORARY + GENERATION)) {
            delete(unfinished);
        }
        delete(root.resolve("checkpoints"));
        delete(temporary("cut-off"));
        Files.deleteIfExists(root.resolve(CURRENT + ".tmp"));
    }

    void delete(String generation) throws IOException {
        delete(root.resolve(generation));
    }

    /** Bytes that the file system can still take. */
    long usableBytes() throws IOException {
        FileStore found = fileSystem;
        if (found == null) {
            found = Files.getFileStore(root);
            fileSystem = found;
        }
        return found.getUsableSpace();
    }

    static void delete(Path path) throws IOException {
        if (!Files.exists(path)) {
            return;
        }
        try (Stream<Path> walk = Files.walk(path)) {
            for (Path each : walk.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(each);
            }
        }
    }

    static void syncDirectory(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    @Override
    public void close() throws IOException {
        lockChannel.close();
    }
}
