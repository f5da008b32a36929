package io.cairn.server;

import io.cairn.server.acl.Account;
import io.cairn.server.acl.Users;
import io.cairn.server.pubsub.Broker;
import io.cairn.server.session.Session;
import io.cairn.server.session.Sessions;

/**
 * Ends clients that lose what they have, as Redis does: all of a user that is gone, replicas too, and subscribers who may not hear one of their
 * channels any more. Others go on with the rights that are left.
 *
 * <p><i>Thread-safe.</i>
 */
final class ClientsOfUsers implements Users.Listener {
    private final Sessions sessions;
    private final Broker broker;

    ClientsOfUsers(Sessions sessions, Broker broker) {
        this.sessions = sessions;
        this.broker = broker;
    }

    @Override
    public void changed(Account account) {
        broker.endWhere((session, topic) -> session.account() == account && !session.maySubscribe(topic));
    }

    @Override
    public void gone(Account account) {
        for (Session session : sessions.all()) {
            if (session.account() == account) {
                session.expel();
            }
        }
    }
}
