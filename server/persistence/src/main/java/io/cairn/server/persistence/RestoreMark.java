package io.cairn.server.persistence;

import io.cairn.platform.files.LocalFiles;
import io.cairn.platform.files.StateFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.GroupDirectives;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The empty file {@code RESTORED}, which exists from the restore of a primary until the node first follows another one.
 *
 * <p>Up to release 1.3, CONFIG REWRITE saved the role that a standalone group had assigned. A restored node that obeyed
 * such a line would replace its data with that of an empty node.
 *
 * <p><i>Immutable.</i>
 *
 * @param directory the data directory
 */
public record RestoreMark(Path directory) {
    private static final Logger LOG = LoggerFactory.getLogger(RestoreMark.class);

    private Path file() {
        return directory.resolve("RESTORED");
    }

    /** Creates the file durably. */
    public void create() throws IOException {
        LocalFiles.write(file(), new byte[0]);
        LocalFiles.sync(directory);
    }

    /** Deletes the file if it exists. A failure is only logged, because a file that remains discards no data. */
    public void delete() {
        try {
            new StateFile(file()).delete();
        } catch (IOException e) {
            LOG.warn("cannot delete the record of the restore file={}", file(), e);
        }
    }

    /** Clears {@code replicaof} if a node of a standalone group starts on a restored directory. */
    public void applyTo(Configuration configuration) {
        String primary = configuration.text(Directives.REPLICAOF);
        if (configuration.isYes(GroupDirectives.ENABLED) && !primary.isEmpty() && Files.exists(file())) {
            LOG.warn(
                    "ignoring replicaof, because this node was restored as a primary; remove the line, or run REPLICAOF"
                            + " to discard the restored data replicaof=\"{}\"",
                    primary);
            configuration.note(Directives.REPLICAOF, "");
        }
    }
}
