package io.cairn.engine.keyspace.hint;

import io.cairn.platform.files.LocalFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the writes that have trusted an old row instead of the node's own head, and that no check of the store has
 * covered yet. An empty file exists while there are any, so a restart does not cancel that check.
 *
 * <p><i>Thread-safe.</i>
 */
public final class UncheckedWrites {
    private static final Logger LOG = LoggerFactory.getLogger(UncheckedWrites.class);

    private final Path directory;
    private final Path marker;
    private long count;

    UncheckedWrites(Path directory) {
        this.directory = directory;
        this.marker = directory.resolve("UNCHECKED");
        this.count = Files.exists(marker) ? 1 : 0;
    }

    /** Announces such a write from within its batch. If this returns false, the write must read its head. */
    public synchronized boolean add() {
        if (count == 0) {
            try {
                LocalFiles.write(marker, new byte[0]);
                LocalFiles.sync(directory);
            } catch (IOException e) {
                LOG.debug("cannot record that an old row is trusted, so the key is read instead", e);
                return false;
            }
        }
        count++;
        return true;
    }

    /** Returns the number of such writes, where those from before the start count as one. */
    public synchronized long count() {
        return count;
    }

    /** Records that a check has covered the writes of an earlier {@link #count}. */
    public synchronized void checked(long writes) throws IOException {
        count -= writes;
        if (count == 0) {
            Files.deleteIfExists(marker);
        }
    }
}
