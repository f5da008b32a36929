package io.cairn.server.execution;

import io.cairn.server.acl.Denial;
import io.cairn.server.command.CommandTable;
import io.cairn.server.session.Session;
import org.jspecify.annotations.Nullable;

/**
 * What the state of the node (its role, its replicas, its configuration) forbids at the moment.
 *
 * <p>Asked for every command: answers must be cheap.
 *
 * <p><i>Thread-safe.</i>
 */
public interface Policy {
    /** Why the client may not write, as an error reply ({@code READONLY ...}, {@code NOREPLICAS ...}); null if it may. */
    @Nullable
    String refusesWrite(Session session);

    /** What the client's user lacks for a call, and notes that it was refused; null if nothing. */
    default @Nullable Denial denies(Session session, CommandTable.Entry entry, byte[][] args) {
        return null;
    }

    /** Where clients find the data that this node only copies ({@code REDIRECT host:port}), or null. */
    default @Nullable String redirect() {
        return null;
    }

    /** Why only commands with the flag {@code STALE} may run ({@code MASTERDOWN ...}), or null. */
    @Nullable
    String refusesStale();

    /** Whether data is still being loaded: only commands with the flag {@code LOADING} may run. */
    default boolean isLoading() {
        return false;
    }

    /** Whether commands that may need more memory are refused, because there is none left. */
    default boolean isOutOfMemory() {
        return false;
    }

    /** Says where requests run, on a node of a cluster; else null. */
    default @Nullable ClusterRouting router() {
        return null;
    }

    /** Whether DEBUG may be called by this client. */
    boolean allowsDebug(Session session);
}
