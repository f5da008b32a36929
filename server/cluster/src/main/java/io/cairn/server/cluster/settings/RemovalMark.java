package io.cairn.server.cluster.settings;

import io.cairn.platform.files.LocalFiles;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The empty file {@code REMOVED-ID}, which records that the member with that ID has left its group. Such a node learns of no
 * later revocation, not even one of the replication user's password, so from its next start on it admits no client.
 *
 * <p><i>Immutable.</i>
 */
public final class RemovalMark {
    /** The error for every client of the node. */
    public static final String ERROR = "MASTERDOWN This node was removed from its group, and admits no client."
            + " Stop it, and move its data aside";

    private final Path directory;
    private final Path file;

    /** The mark of the node with this ID. */
    public RemovalMark(Configuration configuration, String id) {
        directory = Path.of(configuration.text(Directives.DIR)).toAbsolutePath();
        file = directory.resolve("REMOVED-" + id);
    }

    /** Whether the file exists. */
    public boolean exists() {
        return Files.exists(file);
    }

    /** Creates the file durably. */
    public void create() throws IOException {
        if (!exists()) {
            LocalFiles.write(file, new byte[0]);
        }
        LocalFiles.sync(directory);
    }
}
