package io.cairn.server.tool;

import java.io.IOException;

/**
 * A server answered a command with an error.
 *
 * <p><i>Immutable.</i>
 */
public final class RefusedException extends IOException {
    private static final long serialVersionUID = 1;

    private final String error;

    RefusedException(String error) {
        super("the server replied: " + error
                + (error.startsWith("NOAUTH") ? " Give the password with --pass or REDISCLI_AUTH." : ""));
        this.error = error;
    }

    /** The error reply without its leading dash. */
    public String error() {
        return error;
    }
}
