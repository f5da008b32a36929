package io.cairn.server.replication;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.platform.files.StateFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The primary that REPLICAOF, FAILOVER or SAVEROLE has stored in the data directory. A replica without {@code replicaof}
 * follows it after a restart, instead of becoming a second primary. The next change of the role replaces or deletes the
 * file.
 *
 * <pre>
 *   REPLICAOF := 'cairn-replicaof 1' LF host ' ' port LF
 * </pre>
 *
 * <p><i>Thread-safe</i>, except that {@link #save} and {@link #trySave} need the exclusive keyspace lock.
 */
final class SavedRole {
    private static final Logger LOG = LoggerFactory.getLogger(SavedRole.class);
    private static final String HEADER = "cairn-replicaof 1\n";
    private static final Pattern CONTENT = Pattern.compile(HEADER + "(\\S+ [0-9]{1,5})\n");

    private final StateFile file;

    SavedRole(Path directory) {
        this.file = new StateFile(directory.resolve("REPLICAOF"));
    }

    /** Returns the primary as a value of {@code replicaof}, which is empty if none is saved. */
    String read() throws IOException {
        String text = file.read(UTF_8);
        if (text == null) {
            return "";
        }
        Matcher content = CONTENT.matcher(text);
        if (!content.matches()) {
            throw new IOException(
                    file + " is corrupt or too new: set replicaof, or delete the file to start as a primary");
        }
        return content.group(1);
    }

    void save(String primary) throws IOException {
        if (!CONTENT.matcher(content(primary)).matches()) {
            throw new IOException("the address of the primary is invalid");
        }
        file.write(content(primary));
    }

    /** Saves a role that has changed already. If that fails, a former primary must not remain in the file. */
    void trySave(String primary) {
        try {
            save(primary);
        } catch (IOException e) {
            LOG.error(
                    "cannot save the role, so this node may restart as a primary; run SAVEROLE file={} reason=\"{}\"",
                    file,
                    e.toString());
            keepOnlyFor(primary);
        }
    }

    /** Deletes the file unless it names this primary. A failure is only logged, because a primary ignores the file. */
    void keepOnlyFor(String primary) {
        try {
            if (Files.exists(file.path()) && !names(primary)) {
                file.delete();
                LOG.info("discarded the saved role, which no longer applies file={} replicaof=\"{}\"", file, primary);
            }
        } catch (IOException e) {
            LOG.warn("cannot delete the saved role file={}", file, e);
        }
    }

    /** Whether this primary is saved. A file that cannot be read names none. */
    boolean names(String primary) {
        try {
            return content(primary).equals(file.read(UTF_8));
        } catch (IOException e) {
            LOG.warn("cannot read the saved role file={}", file, e);
            return false;
        }
    }

    private static String content(String primary) {
        return HEADER + primary + "\n";
    }
}
