package io.cairn.engine.types.json;

/**
 * Signals input that is not a JSON value. It has no stack trace, because it is a normal reply to a client.
 *
 * <p><i>Immutable.</i>
 */
public final class InvalidJsonException extends RuntimeException {
    private static final long serialVersionUID = 1;

    InvalidJsonException(String problem) {
        super(problem, null, false, false);
    }

    /** Returns what is wrong with the input. */
    public String problem() {
        return String.valueOf(getMessage());
    }
}
