package io.cairn.replication.exploration;

/**
 * An input of one node. Hellos and reports are in their wire format.
 *
 * <p><i>Immutable.</i>
 *
 * @param peer the index of the other node, or -1
 */
record Event(Kind kind, int peer, String text, String data) {
    /** What happens to the node, and what the text and the data are. */
    enum Kind {
        /** It appends the text to its WAL. */
        APPEND,
        /** All its delays expire. */
        TIMEOUT,
        PROMOTE,
        LEAVE,
        FILL_DISK,
        FREE_DISK,
        RAISE,
        CRASH,
        /** It restarts with the text as its WAL. */
        LOSE_POWER,
        LOSE_VOLUME,
        /** The cluster forgets the node whose ID is the text. */
        FORGET,

        /** It becomes a replica and returns its hello. */
        DIAL,
        /** It receives the reply to that, and the primary's WAL as data. */
        MEET,
        /** It receives an announcement. */
        ADOPT,
        DISCONNECT,

        /** It receives a hello and returns the reply. */
        HELLO,
        /** It starts to feed the replica that sent a hello. */
        ATTACH,
        CAUGHT_UP,
        /** It receives a report, and a logged offset as data. Either may be empty. */
        ACKNOWLEDGE,
        DETACH,

        /** It receives the donor's report, and its WAL as data. */
        BEGIN_FETCH,
        CONTINUE_FETCH,
        FAIL_FETCH,

        /** It becomes a candidate on the bus. */
        STAND,
        /** It receives the report of a candidate on the bus. */
        FENCE,
        /** As a candidate on the bus, it receives a report. */
        HEAR,
        /** It receives the votes of the cluster. */
        WIN_VOTES
    }

    Event(Kind kind) {
        this(kind, -1, "");
    }

    Event(Kind kind, int peer, String text) {
        this(kind, peer, text, "");
    }

    // The search spends most of its time in these two methods, and the generated ones are slow under C1.

    @Override
    public int hashCode() {
        return ((kind.ordinal() * 31 + peer) * 31 + text.hashCode()) * 31 + data.hashCode();
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Event that
                && kind == that.kind
                && peer == that.peer
                && text.equals(that.text)
                && data.equals(that.data);
    }
}
