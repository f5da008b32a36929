package io.cairn.server.history;

import java.util.List;

/**
 * A request with its outcome, as a client saw it.
 *
 * <p><i>Immutable.</i>
 *
 * @param replies the reply to each command as words, or else {@link #REFUSED} or {@link #ABORTED}
 * @param sentMicros a time of the servers' clock before the request was sent
 * @param answeredMicros a time after its reply was received
 */
record Call(
        int client, boolean onReplica, Request request, List<String> replies, long sentMicros, long answeredMicros) {
    /** The client that prepares and concludes a round. The replica has caught up with it before it is read. */
    static final int ADMIN = 0;

    /** The WAL append failed, so the request had no effect. */
    static final List<String> REFUSED = List.of("(refused)");

    /** EXEC found that a watched key was modified. */
    static final List<String> ABORTED = List.of("(aborted)");

    /** Whether a history that is valid with this call is also valid without it. */
    boolean isReadOnly() {
        boolean endsWatches = request.form() == Request.Form.MULTI && !onReplica;
        return !endsWatches
                && request.commands().stream()
                        .allMatch(command -> command.isRead() || command.name().equals("SELECT"));
    }

    /** Whether this call must take effect before one of another client. A replica may lag, but not behind {@link #ADMIN}. */
    boolean precedes(Call other) {
        return answeredMicros < other.sentMicros && (onReplica || !other.onReplica || client == ADMIN);
    }
}
