package io.cairn.replication.quorum;

/**
 * A node's role and report. Both sides send one in the replication handshake.
 *
 * <p><i>Immutable.</i>
 */
public record Greeting(Role role, Report report) {
    /** What the sender is to the receiver. */
    public enum Role {
        /** A replica that connects to the address that it last followed. */
        RETURNING,
        /** A replica that has been told to follow a new address. */
        REDIRECTED,
        /** A candidate that asks for the end of the receiver's WAL. */
        FETCHING,

        /** Reply of a primary that has won its epoch, or needs none. */
        PRIMARY,
        /** Reply of a primary that has yet to win the epoch in its fence. */
        CANDIDATE,
        /** Reply of a replica whose link is up. */
        REPLICA,
        /** Reply of a replica whose link is down. */
        DISCONNECTED
    }

    /** Returns the role and the report as one line of ASCII words. */
    public String encode() {
        return Words.code(role) + " " + report.encode();
    }

    /** Parses the result of {@link #encode}, or throws an {@link IllegalArgumentException}. */
    public static Greeting parse(String text) {
        String role = Words.split(text, " ", 2)[0];
        return new Greeting(Words.constant(Role.class, role), Report.parse(text.substring(role.length() + 1)));
    }
}
