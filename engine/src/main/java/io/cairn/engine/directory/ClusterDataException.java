package io.cairn.engine.directory;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Thrown when the data directory of a cluster node is opened without cluster mode.
 *
 * <p><i>Immutable.</i>
 */
public final class ClusterDataException extends IOException {
    private static final long serialVersionUID = 1;

    ClusterDataException(Path directory) {
        super("data directory " + directory + " belongs to a cluster node: start it with cluster-enabled yes");
    }
}
