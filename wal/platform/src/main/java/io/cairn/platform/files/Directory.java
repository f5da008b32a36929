package io.cairn.platform.files;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;

/**
 * A flat directory of files, such as that of a WAL, which accesses storage only through this interface.
 *
 * <ul>
 *   <li>Names are plain file names; there are no subdirectories.
 *   <li>A file's content is durable after {@link OpenFile#sync()}. Its creation, renaming or deletion is durable only
 *       after {@link #sync()}.
 *   <li>{@link #rename} replaces its target atomically.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
public interface Directory {
    /** The names of all files, in no particular order. */
    List<String> list() throws IOException;

    /** The same directory, whose files are read without the page cache where that is possible. */
    default Directory withoutCache() {
        return this;
    }

    /** The length of a file in bytes. */
    long size(String name) throws IOException;

    /** Creates a file, or truncates an existing one, and opens it for reading and writing. */
    OpenFile create(String name) throws IOException;

    /** Opens an existing file for reading and writing. */
    OpenFile openWrite(String name) throws IOException;

    /** Opens an existing file for reading. */
    OpenFile openRead(String name) throws IOException;

    /** Deletes a file if it exists. Readers that have it open can continue to read it. */
    void delete(String name) throws IOException;

    /** Renames a file, atomically replacing any file with the new name. */
    void rename(String from, String to) throws IOException;

    /**
     * Hard-links an immutable file into another directory of the same kind, or copies it durably where that is not
     * possible.
     */
    void link(String name, Directory other) throws IOException;

    /** Makes all previous creations, deletions, links and renames durable. */
    void sync() throws IOException;

    /**
     * Acquires the named exclusive lock. It is released when the result is closed or the process exits.
     *
     * @throws IOException if the lock is already held
     */
    Closeable lock(String name) throws IOException;
}
