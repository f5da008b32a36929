package io.cairn.replication.quorum;

/**
 * A node's role and report. Both sides send one in the replication handshake.
 *
 * <p><i>Immutable.</i>
 *
 * @param run identifies the sender's process, and so tells two copies of a node apart
 */
public record QuorumHello(Role role, Report report, String run) {
    /** What the sender is to the receiver. */
    public enum Role {
        /** A replica that has seen that the receiver is not in its group, but shares its history or has the address of its primary. */
        RETURNING,
        /** Any other replica. */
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
        DISCONNECTED,
        /** Reply of a primary that knows another process with the receiver's node ID. */
        DUPLICATE
    }

    /** Returns the fields as one line of ASCII words. */
    public String encode() {
        return Words.code(role) + " " + report.encode() + " " + run;
    }

    /** Parses the result of {@link #encode}, or throws an {@link IllegalArgumentException}. */
    public static QuorumHello parse(String text) {
        String[] words = Words.split(text, " ", 2 + Report.WORDS);
        return new QuorumHello(
                Words.constant(Role.class, words[0]),
                Report.parse(text.substring(words[0].length() + 1)),
                Words.id(words[1 + Report.WORDS]));
    }
}
