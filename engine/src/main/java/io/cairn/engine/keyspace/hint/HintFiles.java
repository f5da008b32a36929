package io.cairn.engine.keyspace.hint;

import io.cairn.platform.files.LocalFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * A sequence of numbered blocks in a directory, in which file N starts with block N times {@value #FILE_BLOCKS}. Appends are not synced, and no file stays open.
 *
 * <p>One thread at a time may append, while another deletes and any number read.
 *
 * <p><i>Thread-safe.</i>
 */
final class HintFiles {
    static final int FILE_BLOCKS = 128;

    private final Path directory;
    private final String prefix;
    private final int blockBytes;
    private volatile long first;
    private volatile long next;
    private volatile long discardedTo;

    /** @param prefix precedes the number in the name of each file */
    HintFiles(Path directory, String prefix, int blockBytes) {
        this.prefix = prefix;
        this.blockBytes = blockBytes;
        this.directory = directory;
    }

    /** Finds the existing blocks, and deletes the files before a missing one. */
    void load() throws IOException {
        NavigableSet<Long> numbers = new TreeSet<>();
        if (Files.exists(directory)) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
                for (Path file : files) {
                    String name = file.getFileName().toString();
                    if (name.matches(prefix + "(0|[1-9][0-9]{0,14})")) {
                        numbers.add(Long.parseLong(name.substring(prefix.length())) * FILE_BLOCKS);
                    }
                }
            } catch (DirectoryIteratorException e) {
                throw e.getCause();
            }
        }
        if (numbers.isEmpty()) {
            return;
        }
        long oldest = numbers.last();
        next = oldest + Math.min(FILE_BLOCKS, Files.size(file(oldest)) / blockBytes);
        while (numbers.contains(oldest - FILE_BLOCKS)) {
            oldest -= FILE_BLOCKS;
        }
        first = oldest;
        for (long number : numbers.headSet(oldest)) {
            Files.deleteIfExists(file(number));
        }
    }

    /** The number of the oldest block. */
    long first() {
        return first;
    }

    /** The number that the next block will get. */
    long next() {
        return next;
    }

    /** Whether a block may be missing because its file is being deleted or has been. */
    boolean isDiscarded(long number) {
        return number < Math.max(first, discardedTo);
    }

    byte[] read(long number) throws IOException {
        byte[] block = new byte[blockBytes];
        try (RandomAccessFile file = new RandomAccessFile(file(number).toFile(), "r")) {
            file.seek(position(number));
            file.readFully(block);
        }
        return block;
    }

    void append(byte[] block) throws IOException {
        if (!Files.exists(directory)) {
            Files.createDirectory(directory);
        }
        long number = next;
        try (RandomAccessFile file = new RandomAccessFile(file(number).toFile(), "rw")) {
            file.seek(position(number));
            file.write(block);
        }
        next = number + 1;
    }

    /** Durably deletes the blocks from a number on. There must be no readers yet. */
    void truncate(long number) throws IOException {
        long end = next;
        next = number;
        for (long later = end - end % FILE_BLOCKS; later >= number; later -= FILE_BLOCKS) {
            Files.deleteIfExists(file(later));
        }
        if (position(number) > 0) {
            try (RandomAccessFile file = new RandomAccessFile(file(number).toFile(), "rw")) {
                file.setLength(position(number));
                file.getFD().sync();
            }
        }
        LocalFiles.sync(directory);
    }

    long bytes() {
        long oldest = first;
        return (next - oldest) * blockBytes;
    }

    /** Skips the unwritten blocks of the oldest file, so that it can be deleted. It counts as an append. */
    void completeOldest() {
        discardedTo = first + FILE_BLOCKS;
        next = Math.max(next, first + FILE_BLOCKS);
    }

    /** Deletes the oldest file, which must be full. */
    void deleteOldest() throws IOException {
        long oldest = first;
        discardedTo = oldest + FILE_BLOCKS; // before a reader can miss the file
        Files.deleteIfExists(file(oldest));
        first = oldest + FILE_BLOCKS;
    }

    private Path file(long number) {
        return directory.resolve(prefix + number / FILE_BLOCKS);
    }

    private long position(long number) {
        return number % FILE_BLOCKS * blockBytes;
    }
}
