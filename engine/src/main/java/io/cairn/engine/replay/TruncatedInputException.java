package io.cairn.engine.replay;

import io.cairn.engine.resp.ProtocolException;

/**
 * Thrown when a stream that should be complete ends inside a command or a transaction.
 *
 * <p><i>Immutable.</i>
 */
public final class TruncatedInputException extends ProtocolException {
    private static final long serialVersionUID = 1;

    TruncatedInputException() {
        super("the log ends within a command or a transaction");
    }
}
