package io.cairn.server.cluster.login;

/**
 * Signals that the peer has violated the protocol of the login, or that its data was changed on the way.
 *
 * <p><i>Immutable.</i>
 */
public final class LoginException extends Exception {
    private static final long serialVersionUID = 1;

    /** Creates the exception with a reason for the server log. */
    public LoginException(String reason) {
        super(reason);
    }

    LoginException(String reason, Throwable cause) {
        super(reason, cause);
    }
}
