package io.cairn.server.net;

import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.server.acl.Account;
import io.cairn.server.session.Session;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the configuration says about clients, and who wants to know of them.
 *
 * <p><i>Thread-safe.</i>
 */
public interface Clients {
    /** Why a new client is turned away, as an error reply; null if it is let in. */
    @Nullable
    String refuses(boolean loopback);

    /** The user that new clients are. */
    Account newcomer();

    /** Bytes that one argument may have. */
    long maxBulkBytes();

    /** Bytes that all arguments of a request may have. */
    long maxRequestBytes();

    /** Seconds after which a connection without a request is ended; 0 for never. */
    long idleSeconds();

    /** How much may wait for a client of that kind. */
    OutputLimit outputLimit(Session.Kind kind);

    /** Whether keys have to go before others come: there are more in memory than may be, or they are due for long. */
    default boolean mustMakeRoom() {
        return false;
    }

    /** Makes room, in a batch that has begun and done nothing; it is committed then. */
    default void makeRoom(CommandBatch batch) {
        throw new IllegalStateException("there is no limit");
    }

    /** A client's certificate names these users: it is logged in as the first that exists. */
    default void certified(Session session, List<String> users) {}

    /** A client is gone. */
    void closed(Session session);
}
