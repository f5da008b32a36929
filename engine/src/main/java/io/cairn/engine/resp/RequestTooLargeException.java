package io.cairn.engine.resp;

/**
 * A request exceeds the configured limit on the total size of its arguments.
 *
 * <p><i>Immutable.</i>
 */
public final class RequestTooLargeException extends ProtocolException {
    private static final long serialVersionUID = 1;

    RequestTooLargeException() {
        super("too big request");
    }
}
