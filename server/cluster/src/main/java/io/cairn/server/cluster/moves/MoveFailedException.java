package io.cairn.server.cluster.moves;

import java.io.IOException;

/**
 * Aborts a slot migration. CLUSTER GETSLOTMIGRATIONS reports the message.
 *
 * <p><i>Immutable.</i>
 */
final class MoveFailedException extends IOException {
    private static final long serialVersionUID = 1;

    MoveFailedException(String message) {
        super(message);
    }
}
