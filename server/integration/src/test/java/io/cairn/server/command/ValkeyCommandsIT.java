package io.cairn.server.command;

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
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands and arguments that Valkey supports and Redis 7.0 does not. */
final class ValkeyCommandsIT {
    private static final String LINES = """
            script load return#ARGV
            script show
            script show abc
            script show a b
            script debug no lua
            script debug no nope
            script debug no lua x
            client import-source on
            client import-source nope
            client import-source off
            config set import-mode yes
            client import-source nope
            client import-source on
            client list flags I id 0
            client import-source off
            set bits abc
            bitcount bits 1
            bitcount bits -1
            bitcount bits x
            bgsave cancel
            bgsave cancel x
            bgsave foo
            shutdown foo
            shutdown safe abort
            shutdown abort
            lolwut version x
            pfadd h a b c
            pfadd empty
            pfselftest
            pfdebug encoding h
            pfdebug decode h
            pfdebug decode empty
            pfdebug todense h
            pfdebug todense h
            pfdebug encoding h
            pfdebug decode h
            strlen empty
            pfdebug getreg empty
            strlen empty
            pfdebug foo h
            pfdebug encoding nokey
            pfdebug encoding
            set s x
            pfdebug encoding s
            pfcount h
            hset hash f v
            hscan hash 0 novalues
            hscan hash 0 novalues match f
            hscan hash 0 novalues match g count 5
            zadd zset 1 a 2.5 b
            zscan zset 0 noscores
            zscan zset 0 count 5 noscores
            hsetex hash nx fields 1 f 1
            hsetex hash xx fields 1 f 2
            hsetex hash nx xx fields 1 f 3
            hsetex new xx fields 1 f 2
            hsetex new nx fnx fields 1 f 2
            hget new f
            readonly
            readwrite
            asking
            replicaof 127.0.0.1 1
            readonly
            readwrite
            """;

    @TempDir
    Path directory;

    @Test
    void answerByteForByteAsValkeyDoes() throws Exception {
        try (RedisProcess valkey = RedisProcess.start(PeerServer.VALKEY_9_1.program(), directory);
                RunningServer ours = RunningServer.inMemory();
                RawClient mine = ours.connect();
                RawClient theirs = new RawClient(valkey.port())) {
            List<String> lines = new ArrayList<>(LINES.lines().toList());
            String digest = mine.call("SCRIPT", "LOAD", "return 1").split("\r\n")[1];
            theirs.call("SCRIPT", "LOAD", "return 1");
            lines.add("script show " + digest);
            lines.add("script show " + digest.toUpperCase(Locale.ROOT));
            List<String> expected = new ArrayList<>();
            List<String> found = new ArrayList<>();
            for (String line : lines) {
                expected.add(line + " -> " + theirs.call(line.split(" ")));
                found.add(line + " -> " + mine.call(line.split(" ")));
            }
            assertEquals(String.join("\n", expected), String.join("\n", found));
        }
    }

    @Test
    void largeRequestsAndRepliesAreLogged() throws Exception {
        try (RedisProcess valkey = RedisProcess.start(PeerServer.VALKEY_9_1.program(), directory);
                RunningServer ours = RunningServer.inMemory();
                RawClient mine = ours.connect();
                RawClient theirs = new RawClient(valkey.port())) {
            assertEquals(largeOnes(theirs), largeOnes(mine));
        }
    }

    private static String largeOnes(RawClient client) throws IOException {
        String value = "x".repeat(200);
        client.call("CONFIG", "SET", "commandlog-request-larger-than", "200", "commandlog-reply-larger-than", "200");
        client.call("SET", "key", value);
        client.call("RPUSH", "list", value, value);
        client.call("GET", "key");
        client.call("LRANGE", "list", "0", "-1");
        StringBuilder told = new StringBuilder();
        for (String line : List.of(
                "get -1 large-request",
                "get 1 large-reply",
                "len large-reply",
                "get -2 slow",
                "get 1 other",
                "len",
                "reset large-reply",
                "len large-reply")) {
            told.append(line).append(" -> ").append(client.call(("commandlog " + line).split(" ")));
        }
        return told.toString().replaceAll(":\\d{10}\r", ":TIME\r").replaceAll("\\$\\d+\r\n127[^\r]*", "ADDRESS");
    }

    @Test
    void aBackgroundSaveIsCancelledAndTheNextOneSucceeds() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect()) {
            for (int i = 0; i < 100; i++) {
                wire.call("DEBUG", "POPULATE", "1000", "k" + i);
            }
            String reply;
            do { // it may have ended already
                assertEquals("+Background saving started\r\n", wire.call("BGSAVE"));
                reply = wire.call("BGSAVE", "CANCEL");
                wire.await("persistence", "rdb_bgsave_in_progress:0");
            } while (reply.startsWith("-"));
            assertEquals("+Background saving cancelled\r\n", reply);
            wire.await("persistence", "rdb_last_bgsave_status:ok");
            assertEquals("+OK\r\n", wire.call("SAVE"));
        }
    }

    @Test
    void shutdownSafeIsRefusedOnAVotingNode() throws Exception {
        try (RunningServer server = RunningServer.start("--cluster-enabled", "yes");
                RawClient wire = server.connect()) {
            assertEquals("+OK\r\n", wire.call("CLUSTER", "ADDSLOTSRANGE", "0", "16383"));
            assertEquals("-ERR Errors trying to SHUTDOWN. Check logs.\r\n", wire.call("SHUTDOWN", "SAFE"));
            wire.send(RawClient.request("SHUTDOWN", "SAFE", "FORCE", "NOSAVE"));
            server.awaitShutdown();
        }
    }

    @Test
    void lolwutReportsTheVersion() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect()) {
            assertTrue(wire.call("LOLWUT").contains("Cairn ver. "));
        }
    }

    @Test
    void watchingAndSubscribedClientsAreCounted() throws Exception {
        try (RedisProcess valkey = RedisProcess.start(PeerServer.VALKEY_9_1.program(), directory);
                RunningServer ours = RunningServer.inMemory()) {
            for (int port : new int[] {valkey.port(), ours.port()}) {
                try (RawClient watching = new RawClient(port);
                        RawClient listening = new RawClient(port);
                        RawClient asking = new RawClient(port)) {
                    watching.call("WATCH", "a", "b", "a");
                    listening.call("SUBSCRIBE", "channel");
                    for (String line : List.of("pubsub_clients:1", "watching_clients:1", "total_watched_keys:2")) {
                        asking.await("clients", line);
                    }
                    watching.call("UNWATCH");
                    asking.await("clients", "watching_clients:0");
                }
            }
        }
    }
}
