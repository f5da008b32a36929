package io.cairn.snapshot;

import io.cairn.engine.entry.EntrySink;
import io.cairn.platform.files.LocalFiles;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbException;
import io.cairn.snapshot.rdb.RdbHeader;
import io.cairn.snapshot.rdb.RdbInput;
import io.cairn.snapshot.rdb.RdbOutput;
import io.cairn.snapshot.rdb.RdbReadOptions;
import io.cairn.snapshot.rdb.RdbReader;
import io.cairn.snapshot.rdb.RdbWriteOptions;
import io.cairn.snapshot.rdb.RdbWriter;
import io.cairn.snapshot.rdb.ValkeyLz4Stream;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Saves and loads RDB files.
 *
 * <p>A file is written as {@code temp-<pid>.rdb}, synced and renamed over the old one, and then the directory is
 * synced. The final name therefore always refers to either the old file or the complete new one. A process may save
 * only one file per directory at a time.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RdbFile {
    /** The file is synced incrementally, so that one large final sync does not stall other I/O. */
    private static final long SYNC_STEP_BYTES = 32L << 20;

    private static final Pattern TEMPORARY = Pattern.compile("temp-([0-9]{1,18})\\.rdb");

    private RdbFile() {}

    /**
     * Produces the content of a file.
     *
     * <p><i>Confined to the saving thread.</i>
     */
    @FunctionalInterface
    public interface Content {
        /** Writes the databases and keys. The caller writes the header and the trailer. */
        void write(RdbWriter writer) throws IOException;
    }

    /**
     * The result of a load.
     *
     * <p><i>Immutable.</i>
     *
     * @param version RDB version of the file
     * @param bytes length of the RDB data
     * @param keys number of keys passed to the sink
     * @param emptyKeys number of keys skipped because their collection was empty
     * @param trailingBytes number of bytes in the file after the RDB data
     */
    public record Loaded(int version, long bytes, long keys, long emptyKeys, long trailingBytes) {}

    /**
     * Writes a new file, atomically replaces the old one, and returns the new length. If writing fails, the old file is
     * unchanged and the temporary file is deleted.
     */
    public static long save(Path directory, String name, RdbHeader header, RdbWriteOptions options, Content content)
            throws IOException {
        Path temporary = directory.resolve("temp-" + ProcessHandle.current().pid() + ".rdb");
        try {
            long bytes = write(temporary, header, options, content);
            Files.move(temporary, directory.resolve(name), StandardCopyOption.ATOMIC_MOVE);
            LocalFiles.sync(directory);
            return bytes;
        } catch (Throwable t) {
            deleteAfter(t, temporary);
            throw t;
        }
    }

    /** Durably renames a file by appending a suffix and the first unused number, and returns its new path. */
    public static Path renameAside(Path file, String suffix) throws IOException {
        Path target;
        int number = 1;
        do {
            target = file.resolveSibling(file.getFileName() + suffix + number++);
        } while (Files.exists(target, LinkOption.NOFOLLOW_LINKS));
        Files.move(file, target);
        LocalFiles.sync(file.toAbsolutePath().resolveSibling(""));
        return target;
    }

    private static long write(Path file, RdbHeader header, RdbWriteOptions options, Content content)
            throws IOException {
        try (FileChannel channel = LocalFiles.create(file)) {
            RdbWriter writer = new RdbWriter(syncedInSteps(channel), options);
            writer.header(header);
            content.write(writer);
            writer.finish();
            channel.force(true);
            return writer.writtenBytes();
        }
    }

    private static RdbOutput syncedInSteps(FileChannel channel) {
        RdbOutput output = RdbOutput.to(channel);
        long[] unsynced = new long[1];
        return bytes -> {
            unsynced[0] += bytes.remaining();
            output.write(bytes);
            if (unsynced[0] >= SYNC_STEP_BYTES) {
                channel.force(false);
                unsynced[0] = 0;
            }
        };
    }

    /** Deletes temporary files that {@link #save} left behind in processes that no longer run. */
    public static void deleteUnfinished(Path directory) throws IOException {
        long own = ProcessHandle.current().pid();
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                Matcher name = TEMPORARY.matcher(file.getFileName().toString());
                if (name.matches()) {
                    long pid = Long.parseLong(name.group(1));
                    if (pid == own || ProcessHandle.of(pid).isEmpty()) {
                        Files.deleteIfExists(file);
                    }
                }
            }
        }
    }

    private static void deleteAfter(Throwable failure, Path temporary) {
        try {
            Files.deleteIfExists(temporary);
        } catch (IOException e) {
            failure.addSuppressed(e);
        }
    }

    /**
     * Loads a file, which Valkey may have compressed. Bytes after the RDB data are counted but not read.
     *
     * @throws RdbException if the file cannot be loaded; the sink may already have received keys
     */
    public static Loaded load(Path file, EntrySink sink, RdbEvents events, RdbReadOptions options) throws IOException {
        return load(file, sink, events, options, 0, -1);
    }

    /** Resumes loading at a position that was reported earlier; see {@link RdbReader#resumeAfter}. */
    public static Loaded load(
            Path file, EntrySink sink, RdbEvents events, RdbReadOptions options, long position, int selectedDb)
            throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            InputStream stored = new BufferedInputStream(Channels.newInputStream(channel));
            boolean isCompressed = ValkeyLz4Stream.isNext(stored);
            InputStream in = isCompressed ? new ValkeyLz4Stream(stored) : stored;
            RdbReader reader =
                    new RdbReader(RdbInput.from(in), options.withChecksum(options.checksum() && !isCompressed));
            reader.resumeAfter(position, selectedDb);
            long rdbBytes = reader.read(sink, events);
            if (isCompressed && (reader.rest().hasRemaining() || in.read() >= 0)) {
                throw new IOException("its LZ4 frame continues after the end of the RDB data");
            }
            long bytes = isCompressed ? channel.size() : rdbBytes;
            return new Loaded(reader.version(), bytes, reader.keys(), reader.emptyKeys(), channel.size() - bytes);
        }
    }
}
