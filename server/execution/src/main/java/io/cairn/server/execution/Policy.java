package io.cairn.server.execution;

import io.cairn.server.acl.Denial;
import io.cairn.server.command.CommandTable;
import io.cairn.server.session.Session;
import org.jspecify.annotations.Nullable;

/**
 * The restrictions that follow from the node's current role, replicas and configuration.
 *
 * <p>These methods are called for every command and must be cheap.
 *
 * <p><i>Thread-safe.</i>
 */
public interface Policy {
    /** Returns the error reply if the client may not write ({@code READONLY}, {@code NOREPLICAS}), otherwise null. */
    @Nullable
    String refusesWrite(Session session);

    /**
     * Returns the permission that the client's user lacks and records the denial, or returns null if the call is
     * allowed.
     */
    default @Nullable Denial denies(Session session, CommandTable.Entry entry, byte[][] args) {
        return null;
    }

    /** Returns the {@code REDIRECT host:port} error that points clients to this replica's primary, or null. */
    default @Nullable String redirect() {
        return null;
    }

    /** Like {@link #redirect()}, but null for a client that does not follow redirects. */
    default @Nullable String redirect(Session session) {
        return session.followsRedirects() ? redirect() : null;
    }

    /** Returns the {@code MASTERDOWN} error if only commands flagged {@code STALE} may run, otherwise null. */
    @Nullable
    String refusesStale();

    /** Returns the {@code LOADING} error if this replica cannot tell yet which keys exist, otherwise null. */
    default @Nullable String refusesKeys() {
        return null;
    }

    /** Returns the error with which a primary that cannot write answers the PING of a Sentinel, otherwise null. */
    default @Nullable String refusesPing(Session session) {
        return null;
    }

    /** Returns the error if the client's user may run no command for the moment, otherwise null. */
    default @Nullable String refusesUser(Session session) {
        return null;
    }

    /** Whether data is still being loaded: only commands with the flag {@code LOADING} may run. */
    default boolean isLoading() {
        return false;
    }

    /** The error for commands that may add data while the memory or disk limit is reached, otherwise null. */
    default @Nullable String refusesGrowth() {
        return null;
    }

    /** The error for a command that adds data if its arguments can never be stored, otherwise null. */
    default @Nullable String refusesSize(byte[][] args) {
        return null;
    }

    /** The error for a command that adds data, for either of these reasons, or null. */
    default @Nullable String refusesData(byte[][] args) {
        String reason = refusesGrowth();
        return reason == null ? refusesSize(args) : reason;
    }

    /** The request router in cluster mode, otherwise null. */
    default @Nullable ClusterRouting router() {
        return null;
    }

    /** Whether DEBUG may be called by this client. */
    boolean allowsDebug(Session session);
}
