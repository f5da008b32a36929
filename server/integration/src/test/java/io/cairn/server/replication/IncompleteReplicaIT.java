package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.replication.primary.UnsupportedCommands;
import io.cairn.server.command.Command;
import io.cairn.snapshot.rdb.RdbDialect;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a primary whose Redis or Valkey replica lacks a logged command. */
class IncompleteReplicaIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    /** Writes a key, waits until the replica has acknowledged it, and returns the reply of WAIT. */
    private static Object confirmations(Node primary, Node replica) throws IOException {
        replica.awaitInfo("master_link_status:up");
        try (RespClient client = primary.connect()) {
            client.succeed("INCR", "counter");
            long offset = Long.parseLong(primary.field("master_repl_offset"));
            Await.await("the acknowledgement", () -> {
                client.call("WAIT", 1, 10);
                String line = primary.field("slave0");
                return !line.isEmpty() && Long.parseLong(line.replaceAll(".*,offset=([0-9]+).*", "$1")) >= offset;
            });
            return client.call("WAIT", 1, 1);
        }
    }

    @Test
    void isNotTrustedFromItsFirstUnknownCommandUntilAFullResync() throws IOException {
        Node primary =
                testbed.add(Program.IN_PROCESS, "--shutdown-timeout", "0").start();
        Node replica = testbed.add(Program.peer(PeerServer.VALKEY_9_1)).startAsReplicaOf(primary);
        replica.awaitInfo("master_link_status:up");
        primary.text("SET", "long", "v".repeat(1_500_000));
        primary.text("HSETEX", "hash", "EX", 1000, "FIELDS", 1, "field", "value");
        assertEquals(1L, confirmations(primary, replica));

        primary.text("XADD", "events", "IDMP", "shop", "1", "*", "order", "1");
        assertEquals(0L, confirmations(primary, replica));
        primary.awaitAll(List.of("ready:1", "code=replica_lacks_command", replica.address()), "INFO", "health");
        assertTrue(String.valueOf(primary.reply("FAILOVER")).contains("skipped writes"));
        CommandRun migration =
                CommandRun.of("migrate", "--cut-over", "--no-scan", primary.address(), replica.address());
        assertNotEquals(0, migration.status());
        assertTrue(migration.out().contains("has skipped writes"), migration.out());
        primary.text("CONFIG", "SET", "min-replicas-to-write", 1);
        assertEquals("OK", primary.text("SET", "still", "accepted"));

        primary.stop();
        primary.start();
        primary.awaitInfo("state=online");
        assertTrue(primary.text("INFO", "stats").contains("sync_full:0"));
        assertEquals(0L, confirmations(primary, replica));

        replica.promote();
        replica.text("SET", "own", "write");
        replica.follow(primary);
        assertEquals(1L, confirmations(primary, replica));
        assertFalse(primary.text("INFO", "health").contains("problem"));
        primary.text("CLIENT", "KILL", "TYPE", "replica");
        assertEquals(1L, confirmations(primary, replica));
    }

    /** The commands of modules are exempt, because a replica does not reveal its modules. */
    @ParameterizedTest
    @CsvSource({"INSTALLED,COMMON", "VALKEY_9_1,VALKEY_9_1"})
    void everyLoggedCommandThatAPeerLacksIsDeclared(PeerServer server, RdbDialect dialect) throws IOException {
        Set<String> logged = new TreeSet<>();
        for (Command command : testbed.add(Program.IN_PROCESS).start().server().commands()) {
            for (String form : command.logged()) {
                String name = form.equals(Command.AS_CALLED) ? command.name() : form;
                logged.add(name.split("[ |]", -1)[0].toUpperCase(Locale.ROOT));
            }
        }
        assertTrue(logged.containsAll(List.of("SET", "LPUSH", "XIDMPRECORD")), logged.toString());
        UnsupportedCommands unsupported = new UnsupportedCommands(dialect);
        Set<String> undeclared = new TreeSet<>();
        try (RespClient peer = testbed.add(Program.peer(server)).start().connect()) {
            for (String name : logged) {
                if (!name.contains(".")
                        && !unsupported.concerns(name)
                        && peer.list("COMMAND", "INFO", name).getFirst() == null) {
                    undeclared.add(name);
                }
            }
        }
        assertEquals(Set.of(), undeclared);
    }
}
