package io.cairn.server.command.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The options of CLIENT LIST and CLIENT KILL, compared with Valkey's. */
final class ClientFiltersIT {
    private static final String[] OPTIONS = {
        "MAXAGE 0",
        "MAXAGE x",
        "MAXAGE 100000",
        "IDLE x",
        "IDLE -1",
        "IDLE 100000",
        "IP 127.0.0.1",
        "IP ::1",
        "NOT-IP 127.0.0.1",
        "NAME first",
        "NOT-NAME first",
        "NAME none",
        "NAME",
        "TYPE normal",
        "TYPE pubsub",
        "NOT-TYPE pubsub",
        "NOT-TYPE foo",
        "TYPE primary",
        "TYPE normal TYPE pubsub",
        "USER default",
        "NOT-USER default",
        "USER nobody",
        "ADDR 1:1",
        "NOT-ADDR 1:1",
        "NOT-LADDR 1:1",
        "DB 0",
        "DB 2",
        "NOT-DB 2",
        "DB x",
        "DB 16",
        "FLAGS N",
        "FLAGS P",
        "NOT-FLAGS P",
        "FLAGS xN",
        "FLAGS z",
        "LIB-NAME lib",
        "NOT-LIB-NAME lib",
        "LIB-VER 1",
        "CAPA r",
        "NOT-CAPA r",
        "CAPA x",
        "SKIPME no",
        "SKIPME yes",
        "SKIPME x",
        "NOT-SKIPME yes",
        "NOT-MAXAGE 1",
        "NAME first DB 2",
        "WHAT ever",
        "ID 0",
        "NOT-ID 100000",
        "ID 100000 100001 TYPE normal",
        "TYPE normal NOT-ID 100000 MAXAGE x"
    };

    @TempDir
    private Path directory;

    /** How many clients each option finds among three, or the error. */
    private static List<String> found(int port) throws IOException {
        try (RawClient asking = new RawClient(port);
                RawClient first = new RawClient(port);
                RawClient second = new RawClient(port)) {
            first.call("CLIENT", "SETNAME", "first");
            first.call("CLIENT", "CAPA", "redirect", "whatever");
            first.call("SELECT", "2");
            second.call("CLIENT", "SETINFO", "LIB-NAME", "lib");
            second.call("CLIENT", "SETINFO", "LIB-VER", "1");
            second.call("SUBSCRIBE", "channel");
            List<String> found = new ArrayList<>();
            for (String option : OPTIONS) {
                String reply = asking.call(("CLIENT LIST " + option).split(" "));
                found.add(option + ": " + (reply.startsWith("-") ? reply : reply.split("id=\\d").length - 1));
            }
            for (String option :
                    new String[] {"NAME nobody", "NOT-NAME first TYPE normal", "DB 2 MAXAGE 100000", "DB 2"}) {
                found.add(option + ": " + asking.call(("CLIENT KILL " + option).split(" ")));
            }
            return found;
        }
    }

    @Test
    void findTheSameClientsAsWithValkey() throws IOException {
        try (RedisProcess valkey = RedisProcess.start(PeerServer.VALKEY_9_1.program(), directory);
                RunningServer server = RunningServer.inMemory()) {
            assertEquals(String.join("\n", found(valkey.port())), String.join("\n", found(server.port())));
        }
    }

    /** Only a client that says so is sent to the primary, and only with commands on data. */
    @Test
    void replicaRedirectsClientsWithTheRedirectCapability() throws IOException {
        try (RunningServer primary = RunningServer.start();
                RunningServer replica = RunningServer.start("--replicaof", "127.0.0.1 " + primary.port());
                RawClient wire = replica.connect()) {
            wire.await("replication", "master_link_status:up");
            assertEquals("$-1\r\n", wire.call("GET", "a"));
            assertEquals("+OK\r\n", wire.call("CLIENT", "CAPA", "redirect"));
            String redirect = "-REDIRECT 127.0.0.1:" + primary.port() + "\r\n";
            assertEquals(redirect, wire.call("GET", "a"));
            assertEquals(redirect, wire.call("SET", "a", "1"));
            assertEquals("+PONG\r\n", wire.call("PING"));
            wire.call("REPLICAOF", "NO", "ONE");
            assertEquals("+OK\r\n", wire.call("SET", "a", "1"));
        }
    }

    /** The replies are those of Valkey 9.1. */
    @Test
    void aDemotedPrimaryRedirectsClientsInEveryState() throws IOException {
        try (RunningServer server = RunningServer.start("--engine", "memory");
                RunningServer successor = RunningServer.start("--engine", "memory");
                RawClient admin = server.connect();
                RawClient plain = server.connect();
                RawClient consumer = server.connect();
                RawClient reader = server.connect();
                RawClient staleReader = server.connect();
                RawClient transaction = server.connect();
                RawClient writer = successor.connect()) {
            for (RawClient client : List.of(consumer, reader, staleReader, transaction)) {
                client.call("CLIENT", "CAPA", "redirect");
            }
            consumer.call("READONLY");
            staleReader.call("READONLY");
            plain.send(RawClient.request("BLPOP", "jobs", "0"));
            consumer.send(RawClient.request("BLPOP", "jobs", "0"));
            reader.send(RawClient.request("XREAD", "BLOCK", "0", "STREAMS", "events", "$"));
            staleReader.send(RawClient.request("XREAD", "BLOCK", "0", "STREAMS", "events", "$"));
            transaction.call("MULTI");
            transaction.call("GET", "a");
            admin.await("clients", "blocked_clients:4");

            writer.call("XADD", "events", "1-1", "in", "snapshot");
            admin.call("REPLICAOF", "127.0.0.1", "" + successor.port());
            String redirect = "-REDIRECT 127.0.0.1:" + successor.port() + "\r\n";
            assertTrue(plain.reply().startsWith("-UNBLOCKED"));
            assertEquals(redirect, consumer.reply());
            assertEquals(redirect, reader.reply());
            assertEquals(redirect, transaction.call("EXEC"));

            admin.await("replication", "master_link_status:up");
            assertTrue(staleReader.reply().contains("snapshot"));
            assertEquals("$-1\r\n", staleReader.call("GET", "a"));
            assertEquals(redirect, staleReader.call("SET", "a", "1"));
            assertEquals(redirect, reader.call("EVAL", "#!lua\nreturn 1", "0"));
            assertEquals(":1\r\n", reader.call("EVAL", "#!lua flags=no-writes\nreturn 1", "0"));
        }
    }
}
