package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.embedded.EmbeddedCairn;
import io.cairn.junit.CairnExtension;
import io.cairn.server.differential.Peer;
import io.cairn.testing.server.RawClient;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests a disconnected replica that is configured not to serve stale data. */
@ExtendWith(CairnExtension.class)
class StaleDataIT {
    /** The role changes between MULTI and EXEC. */
    @Test
    void isNotServedToATransactionThatWasBegunBefore(EmbeddedCairn server) throws IOException {
        try (Peer peer = Peer.start()) {
            for (String[] command :
                    new String[][] {{"GET", "key"}, {"INFO", "keyspace"}, {"EXISTS", "key"}, {"TIME"}}) {
                String theirs = replyToExec(peer.port(), command);
                String ours = replyToExec(server.port(), command);
                boolean refused = theirs.startsWith("-");
                assertEquals(refused ? theirs : "*", refused ? ours : ours.substring(0, 1), command[0]);
                assertTrue(refused || !command[0].equals("GET"), theirs);
            }
        }
    }

    private static String replyToExec(int port, String... command) throws IOException {
        try (RawClient wire = new RawClient(port);
                RawClient other = new RawClient(port)) {
            other.call("REPLICAOF", "NO", "ONE");
            other.call("CONFIG", "SET", "replica-serve-stale-data", "no");
            other.call("SET", "key", "value");
            assertEquals("+OK\r\n", wire.call("MULTI"));
            assertEquals("+QUEUED\r\n", wire.call(command));
            assertEquals("+OK\r\n", other.call("REPLICAOF", "127.0.0.1", "1"));
            String reply = wire.call("EXEC");
            other.call("REPLICAOF", "NO", "ONE");
            return reply;
        }
    }
}
