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

    public RefusedException(String error) {
        this("the server", error);
    }

    private RefusedException(String server, String error) {
        super(server + " replied: " + error + remedy(error));
        this.error = error;
    }

    /** The same refusal with a message that names the server. */
    public RefusedException from(String server) {
        return new RefusedException(server, error);
    }

    private static String remedy(String error) {
        if (error.startsWith("NOAUTH")) {
            return " Give the password with --askpass, REDISCLI_AUTH or, if the command accepts it, --pass.";
        }
        if (error.startsWith("NOPERM")) {
            return "; grant the permission with ACL SETUSER, or choose another --user";
        }
        if (error.contains("without any password configured")) {
            return " Omit --pass and unset REDISCLI_AUTH.";
        }
        if (error.contains("requires TLS")) {
            return "; add --tls";
        }
        return error.contains("cluster support disabled") ? "; connect to a node of a cluster" : "";
    }

    /** Whether a failure or one of its causes shows that a server is running, but does not accept the login. */
    public static boolean isLoginRefusal(Throwable failure) {
        if (failure instanceof RefusedException refused) {
            return refused.error.matches("(WRONGPASS|NOAUTH|ERR AUTH) .*");
        }
        Throwable cause = failure.getCause();
        return cause != null && isLoginRefusal(cause);
    }

    /** The error reply without its leading dash. */
    public String error() {
        return error;
    }
}
