package io.cairn.server.load;

import io.cairn.server.tool.Primary;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.util.List;
import java.util.UUID;

/**
 * Empties the target databases of a load. FLUSHDB would also remove the search indexes of database 0, and a load sends
 * none, so a database with indexes is emptied with RM.
 */
final class DatabaseFlush {
    private static final String START = "0";

    private DatabaseFlush() {}

    /** @param databases in ascending order, so that a refusal for database 0 precedes all deletions */
    static void run(Connections connections, List<Integer> databases) throws IOException {
        for (int db : databases) {
            boolean hasIndexes = db == 0
                    && connections.info("search").stream()
                            .anyMatch(info -> info.number("search_number_of_indexes") > 0);
            if (hasIndexes) {
                requireAccessToAllKeys(connections);
            }
            for (Primary primary : connections.all()) {
                connections.select(primary, db);
                if (hasIndexes) {
                    deleteAllKeys(primary);
                } else {
                    connections.call(primary, "FLUSHDB");
                }
            }
        }
    }

    /** RM silently skips the keys that its user may not write. */
    private static void requireAccessToAllKeys(Connections connections) throws IOException {
        try {
            connections.call(0, "UNLINK", UUID.randomUUID().toString());
        } catch (RefusedException e) {
            throw e.error().startsWith("NOPERM")
                    ? new ToolException(
                            "database 0 has search indexes, so its keys must be deleted one by one, but the user may not"
                                    + " write all keys",
                            "give the user ~*",
                            e)
                    : e;
        }
    }

    private static void deleteAllKeys(Primary primary) throws IOException {
        String cursor = START;
        do {
            try {
                primary.pacer().beginStep();
            } catch (InterruptedException e) {
                throw Connections.interrupted();
            }
            primary.session().send("RM", cursor, "MATCH", "*", "COUNT", "2000");
            cursor = Connections.text(primary.session().receiveAll().getFirst());
            primary.pacer().endStep(1);
        } while (!cursor.equals(START));
    }
}
