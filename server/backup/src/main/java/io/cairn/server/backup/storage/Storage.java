package io.cairn.server.backup.storage;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Holds the files of an {@code Archive}: a directory, or a prefix in an S3 bucket. Names are relative and separated by
 * slashes; the empty name is the root. Reading a file that does not exist throws {@link NoSuchFileException}.
 *
 * <p><i>Thread-safe.</i>
 */
public interface Storage {
    /** The suffix of a file that is still being written. */
    String UNFINISHED = ".unfinished";

    /**
     * An element of a listing.
     *
     * @param name its name, relative to the root
     * @param bytes its size, or -1 if the listing does not have it
     */
    record Entry(String name, long bytes) {}

    /** The path or URL of a file. */
    String locate(String name);

    /** Names a directory in a message. */
    default String describe(String directory) {
        return locate(directory);
    }

    /** Whether another storage has the same root. */
    default boolean isSameAs(Storage other) throws IOException {
        return locate("").equals(other.locate(""));
    }

    /** The location of the root, without symbolic links. */
    default String canonical() throws IOException {
        return locate("");
    }

    /** Whether requests have a network's latency, so that readers should prefetch. */
    boolean isRemote();

    /** Creates the root if it does not exist. */
    default void create() throws IOException {}

    /** The files and subdirectories of a directory, in any order; empty if it does not exist. */
    List<Entry> list(String directory) throws IOException;

    long size(String name) throws IOException;

    InputStream read(String name) throws IOException;

    /** Like {@link #read}, for a caller that usually reads no more than a few kilobytes. */
    default InputStream readHeader(String name) throws IOException {
        return read(name);
    }

    /** Stores a file atomically and durably. It replaces a file of the same name. */
    void put(Path file, String name, Cancellation cancellation) throws IOException;

    /** Stores a short text atomically and durably. */
    void put(String text, String name) throws IOException;

    /**
     * Like {@link #put(String, String)}, but leaves an existing file as it is. The caller must read the file to learn whose text
     * it has, because a request that is repeated finds its own file. The default is not atomic.
     */
    default void putIfAbsent(String text, String name) throws IOException {
        try {
            size(name);
        } catch (NoSuchFileException absent) {
            put(text, name);
        }
    }

    /** Deletes a file if it exists. */
    void delete(String name) throws IOException;

    /** Deletes a directory if it exists and is empty. */
    default void deleteIfEmpty(String directory) throws IOException {}

    /**
     * Takes an exclusive lock that ends with the process; returns null if this storage has no locks.
     *
     * @throws IOException if it is locked already, or is not writable
     */
    default @Nullable Closeable lock(String name) throws IOException {
        return null;
    }
}
