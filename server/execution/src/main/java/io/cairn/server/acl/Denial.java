package io.cairn.server.acl;

import java.nio.charset.StandardCharsets;

/**
 * The permission that a user lacks for a call.
 *
 * <p><i>Immutable.</i>
 *
 * @param object the command's full name, the key or the channel
 * @param argument index of the key or channel among the arguments
 */
public record Denial(Reason reason, byte[] object, int argument) {
    /** The kind of missing permission, in the order of the checks. */
    public enum Reason {
        COMMAND("no permission to execute the command or subcommand"),
        KEY("no permission to touch the specified keys"),
        CHANNEL("no permission to access one of the channels used as arguments");

        private final String inTransaction;

        Reason(String inTransaction) {
            this.inTransaction = inTransaction;
        }
    }

    /** The denial of a command that needs access to all keys, and so has no argument to blame. */
    static Denial ofAllKeys() {
        return new Denial(Reason.KEY, new byte[] {'*'}, 0);
    }

    private boolean isOfAllKeys() {
        return reason == Reason.KEY && argument == 0;
    }

    private String text() {
        return new String(object, StandardCharsets.UTF_8);
    }

    /** Whether this denial occurred later in the checks than {@code other}. */
    boolean isBehind(Denial other) {
        int order = reason.compareTo(other.reason);
        return order > 0 || (order == 0 && argument > other.argument);
    }

    /** The error for the denied client, which does not reveal the key or channel. */
    public String message(String user) {
        return switch (reason) {
            case COMMAND -> "User " + user + " has no permissions to run the '" + text() + "' command";
            case KEY ->
                isOfAllKeys()
                        ? "User " + user + " has no permissions to access all keys, which this command requires"
                        : "No permissions to access a key";
            case CHANNEL -> "No permissions to access a channel";
        };
    }

    /** The detailed message for ACL DRYRUN. */
    public String explanation(String user) {
        return reason == Reason.COMMAND || isOfAllKeys()
                ? message(user)
                : "User " + user + " has no permissions to access the '" + text() + "' "
                        + (reason == Reason.KEY ? "key" : "channel");
    }

    /** The reply to a command that was allowed when it was queued but is denied at EXEC. */
    public String deniedAtExec() {
        return "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This"
                + " command is no longer allowed for the following reason: " + reason.inTransaction;
    }
}
