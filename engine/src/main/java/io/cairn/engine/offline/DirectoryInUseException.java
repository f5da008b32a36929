package io.cairn.engine.offline;

import java.io.IOException;

/**
 * Thrown when a data directory is in use or holds data that the operation would destroy. The caller must decide what
 * happens to that data.
 *
 * <p><i>Immutable.</i>
 */
public final class DirectoryInUseException extends IOException {
    private static final long serialVersionUID = 1;

    DirectoryInUseException(String message) {
        super(message);
    }
}
