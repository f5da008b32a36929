package io.cairn.server.acl;

import static io.cairn.testing.server.Scene.transcript;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.types.WouldBlockStore;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.server.Scene.Play;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares Cairn with a real server when ACL users change while their clients are connected. */
final class UsersIT {
    private static final String ALL = "ACL SETUSER bob reset on nopass ~* &* +@all";

    @TempDir
    Path directory;

    private static Map<String, Play> plays() {
        Map<String, Play> plays = new LinkedHashMap<>();
        plays.put("rights that change count for the next command", scene -> {
            scene.call("a", ALL);
            scene.call("b", "AUTH bob x");
            scene.call("b", "SET k 1");
            scene.call("a", "ACL SETUSER bob -set");
            scene.call("b", "SET k 2");
            scene.call("b", "GET k");
            scene.call("a", "ACL SETUSER bob resetkeys");
            scene.call("b", "GET k");
            scene.call("a", "ACL SETUSER bob off");
            scene.call("b", "PING");
            scene.call("c", "AUTH bob x");
        });
        plays.put("a transaction is looked at again when it runs", scene -> {
            scene.call("a", ALL);
            scene.call("b", "AUTH bob x");
            scene.call("b", "MULTI");
            scene.call("b", "SET k 1");
            scene.call("b", "GET k");
            scene.call("b", "PUBLISH c x");
            scene.call("a", "ACL SETUSER bob -set resetchannels");
            scene.call("b", "EXEC");
        });
        plays.put("who waits and loses the right gets an error, and the item stays", scene -> {
            scene.call("a", ALL);
            scene.call("b", "AUTH bob x");
            scene.block("b", "BLPOP k 0");
            scene.call("a", "ACL SETUSER bob resetkeys ~other");
            scene.call("a", "RPUSH k 1");
            scene.reply("b");
            scene.call("a", "LRANGE k 0 -1");
            scene.block("b", "BLPOP other 0");
            scene.call("a", "ACL SETUSER bob -blpop");
            scene.call("a", "RPUSH other 1");
            scene.reply("b");
            scene.call("a", "LRANGE other 0 -1");
        });
        plays.put("subscribers go who may not hear one of their channels any more", scene -> {
            scene.call("a", ALL);
            for (String name : List.of("b", "c", "d", "e")) {
                scene.call(name, "AUTH bob x");
            }
            scene.call("b", "SUBSCRIBE news");
            scene.call("c", "SUBSCRIBE other");
            scene.call("d", "PSUBSCRIBE n*");
            scene.call("e", "SSUBSCRIBE news");
            scene.call("a", "ACL SETUSER bob resetchannels &news");
            scene.isEnded("c");
            scene.isEnded("d");
            scene.call("b", "PING");
            scene.call("a", "ACL SETUSER bob resetchannels &n*");
            scene.call("b", "PING");
            scene.call("a", "ACL SETUSER bob resetchannels");
            scene.isEnded("b");
            scene.isEnded("e");
        });
        plays.put("who is logged in as a user that is deleted goes", scene -> {
            scene.call("a", ALL);
            scene.call("b", "AUTH bob x");
            scene.call("c", "AUTH bob x");
            scene.block("c", "BLPOP k 0");
            scene.call("a", "ACL DELUSER bob");
            scene.isEnded("b");
            scene.isEnded("c");
            scene.call("a", "RPUSH k 1");
            scene.call("a", "LRANGE k 0 -1");
        });
        plays.put("who deletes itself is answered before it goes", scene -> {
            scene.call("a", ALL);
            scene.call("b", "AUTH bob x");
            scene.call("b", "ACL DELUSER bob");
            scene.isEnded("b");
        });
        plays.put("who takes a channel from itself is answered before it goes", scene -> {
            scene.call("a", ALL);
            scene.call("b", "AUTH bob x");
            scene.prepare("b", "HELLO 3");
            scene.call("b", "SUBSCRIBE news");
            scene.call("b", "ACL SETUSER bob resetchannels");
            scene.isEnded("b");
        });
        plays.put("scripts and functions run with the rights of who calls", scene -> {
            scene.call("a", ALL);
            scene.call("a", "FUNCTION FLUSH");
            scene.call(
                    "a",
                    "FUNCTION LOAD #!lua\tname=l\nredis.register_function('f',function(k,a)"
                            + "return(redis.pcall('get',a[1]))end)");
            scene.call("b", "AUTH bob x");
            scene.call("b", "EVAL return(redis.pcall('get','x')) 0");
            scene.call("a", "ACL SETUSER bob resetkeys ~y");
            scene.call("b", "EVAL return(redis.pcall('get','x')) 0");
            scene.call("b", "EVAL return(redis.pcall('get','y')) 0");
            scene.call("b", "FCALL f 0 x");
            scene.call("b", "FCALL f 0 y");
            scene.call("b", "EVAL return(1) 1 x");
            scene.call("a", "ACL SETUSER bob -eval");
            scene.call("b", "EVAL return(1) 0");
        });
        plays.put("whoever was locked out is let in when the password is taken away", scene -> {
            scene.call("a", "CONFIG SET requirepass secret");
            scene.call("a", "PING");
            scene.call("b", "PING");
        });
        return plays;
    }

    @Test
    void userChangesAffectClientsAsOnARealServer() throws IOException {
        for (PeerServer peer : List.of(PeerServer.VALKEY_9_1)) {
            List<String> expected = new ArrayList<>();
            List<String> found = new ArrayList<>();
            for (Map.Entry<String, Play> play : plays().entrySet()) {
                try (RedisProcess redis = RedisProcess.start(peer.program(), directory);
                        RunningServer ours = RunningServer.inMemory()) {
                    expected.add(play.getKey() + "\n" + transcript(play, redis.port()));
                    found.add(play.getKey() + "\n" + transcript(play, ours.port()));
                }
            }
            assertEquals(String.join("\n", expected), String.join("\n", found));
        }
    }

    /** Connections that came while there was a password, and never gave it. */
    @Test
    void unauthenticatedClientGainsAccessWhenThePasswordIsRemoved() throws IOException {
        try (RunningServer ours = RunningServer.inMemory("--requirepass", "secret");
                RawClient operator = ours.connect();
                RawClient unauthenticated = ours.connect()) {
            assertTrue(unauthenticated.call("PING").startsWith("-NOAUTH "));
            operator.call("AUTH", "secret");
            operator.call("CONFIG", "SET", "requirepass", "");
            String[] more = "DEL 1 2 3 4 5 6 7 8 9 10".split(" "); // than one may send before the login
            assertEquals(":0\r\n", unauthenticated.call(more));
        }
    }

    /** Each reads what the other's ACL SAVE has written. */
    @Test
    void aclFilesAreInterchangeableWithRealServers() throws IOException {
        Path file = directory.resolve("users.acl");
        Files.writeString(file, "");
        String[] rules =
                ("ACL SETUSER bob on >pw ~app:* %R~ro:* resetchannels &ch:* +@all -@dangerous +config|get -select"
                                + " +select|0 (%W~wo:* -@all +set)")
                        .split(" ");
        for (PeerServer peer : List.of(PeerServer.INSTALLED, PeerServer.REDIS_8_6, PeerServer.VALKEY_9_1)) {
            try (RedisProcess redis = RedisProcess.start(peer.program(), directory, "--aclfile", file.toString());
                    RunningServer ours = RunningServer.inMemory("--aclfile", file.toString());
                    RawClient theirs = new RawClient(redis.port());
                    RawClient mine = ours.connect()) {
                theirs.call("ACL", "DELUSER", "bob");
                theirs.call(rules);
                assertEquals("+OK\r\n", theirs.call("ACL", "SAVE"));
                assertEquals("+OK\r\n", mine.call("ACL", "LOAD"));
                assertEquals(withoutDefaults(theirs.call("ACL", "LIST")), withoutDefaults(mine.call("ACL", "LIST")));
                assertEquals("+OK\r\n", mine.call("AUTH", "bob", "pw"));
                mine.call("AUTH", "default", "");

                mine.call("ACL", "SETUSER", "al", "on", "nopass", "~*", "+@read", "-get");
                assertEquals("+OK\r\n", mine.call("ACL", "SAVE"));
                assertEquals("+OK\r\n", theirs.call("ACL", "LOAD"));
                assertEquals(withoutDefaults(mine.call("ACL", "LIST")), withoutDefaults(theirs.call("ACL", "LIST")));
            }
        }
    }

    /** Removes the lengths, and the default rules that only some servers print. */
    private static String withoutDefaults(String list) {
        return list.replaceAll("\\$\\d+\r\n", "")
                .replace(" sanitize-payload", "")
                .replace(" alldbs", "");
    }

    @Test
    void replicaAuthenticatesAsAUserWithReplicationPermissions() throws IOException {
        try (RunningServer primary =
                        RunningServer.start("--user", "repl", "on", ">pw", "+psync", "+replconf", "+ping");
                RunningServer replica = RunningServer.start(
                        "--replicaof", "127.0.0.1 " + primary.port(), "--masteruser", "repl", "--masterauth", "pw");
                RawClient to = primary.connect();
                RawClient from = replica.connect()) {
            to.call("SET", "k", "1");
            from.await("replication", "master_link_status:up");
            Await.awaitText("$1\r\n1\r\n", () -> from.call("GET", "k"));
            to.call("ACL", "DELUSER", "repl");
            from.await("replication", "master_link_status:down");
        }
    }

    @Test
    void syncAndPsyncRequirePermission() throws IOException {
        try (RunningServer ours =
                        RunningServer.start("--user", "bob", "on", "nopass", "~*", "+@all", "-psync", "-sync");
                RawClient client = ours.connect()) {
            client.call("AUTH", "bob", "");
            assertTrue(client.call("PSYNC", "?", "-1").startsWith("-NOPERM "));
            assertTrue(client.call("SYNC").startsWith("-NOPERM "));
        }
    }

    /** What is not in memory has EXEC begin again, elsewhere; by then the client has logged in as somebody else. */
    @Test
    void retriedTransactionRunsAsTheSameUser() throws IOException {
        try (RunningServer ours = RunningServer.start("--user", "reader", "on", "nopass", "~*", "+get", "+exec");
                RawClient client = ours.connect()) {
            client.call("SET", "k", "1");
            WouldBlockStore.install(ours.context(), new Random(1), 2);
            for (int i = 0; i < 20; i++) {
                client.call("AUTH", "default", "");
                client.call("MULTI");
                client.call("SET", "a", "1");
                client.call("AUTH", "reader", "");
                client.call("GET", "k");
                assertEquals("*3\r\n+OK\r\n+OK\r\n$1\r\n1\r\n", client.call("EXEC"));
            }
        }
    }

    /** What stands behind a command that waits for the disk is looked at twice, before it goes along and when its turn comes. */
    @Test
    void denialIsCountedOnce() throws IOException {
        try (RunningServer ours = RunningServer.start("--user", "reader", "on", "nopass", "~k", "+get");
                RawClient operator = ours.connect();
                RawClient client = ours.connect()) {
            operator.call("SET", "k", "1");
            client.call("AUTH", "reader", "");
            WouldBlockStore.install(ours.context(), new Random(1), 1);
            for (int i = 0; i < 5; i++) {
                client.send(RawClient.request("GET", "k") + RawClient.request("GET", "other"));
                assertEquals("$1\r\n1\r\n", client.reply());
                assertTrue(client.reply().startsWith("-NOPERM "));
            }
            assertTrue(operator.call("INFO", "stats").contains("acl_access_denied_key:5\r\n"));
        }
    }

    /** The right comes before the slot: who may not read a key is not told where it is. */
    @Test
    void deniedClientIsNotRedirectedInACluster() throws IOException {
        try (RunningServer ours = RunningServer.clusterNode("--user", "bob", "on", "nopass", "~app:*", "+get");
                RawClient client = ours.connect()) {
            client.call("AUTH", "bob", "");
            assertTrue(client.call("GET", "k").startsWith("-NOPERM "));
            assertTrue(client.call("GET", "app:1").startsWith("-CLUSTERDOWN "));
        }
    }
}
