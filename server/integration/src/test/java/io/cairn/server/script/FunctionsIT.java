package io.cairn.server.script;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.differential.Peer;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.server.differential.Subject;
import io.cairn.testing.Latin1;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that function libraries still run after a transfer from or to a real server, a restart, or a load from a dump
 * file.
 */
final class FunctionsIT {
    private static final String ONE = "#!lua name=one\nredis.register_function('f1', function() return 'one' end)";
    private static final String OTHER =
            "#!lua name=other\nredis.register_function('f2', function() return 'other' end)";
    private static final String CHANGED =
            "#!lua name=one\nredis.register_function{function_name='f1', callback=function() return 'new' end,"
                    + " flags={'no-writes'}}"
                    + "\n-- long enough to be compressed: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa";

    @TempDir
    private Path directory;

    private static void awaitCodes(Object codes, Subject subject) throws IOException {
        await(() -> codes(subject) + " is to be " + codes, () -> codes(subject).equals(codes));
    }

    private static void follow(Subject replica, int port) throws IOException {
        assertEquals("+OK", replica.call("REPLICAOF", "127.0.0.1", Integer.toString(port)));
        awaitText("master_link_status:up", () -> replica.info("replication"));
    }

    private static Object codes(Subject subject) {
        List<?> libraries = (List<?>) subject.call("FUNCTION", "LIST", "WITHCODE");
        return libraries.stream()
                .map(library -> (List<?>) library)
                .map(library -> library.get(1) + " " + library.get(library.indexOf("$library_code") + 1))
                .sorted()
                .toList();
    }

    private static byte[] dump(Subject subject) {
        return Latin1.bytes(((String) subject.call("FUNCTION", "DUMP")).substring(1));
    }

    @Test
    void replicateFromARealServerThroughCairnToARealServer() throws Exception {
        try (Peer first = Peer.start();
                RunningServer server = RunningServer.start();
                RemoteSubject ours = new RemoteSubject(server.port());
                RunningServer chained = RunningServer.start("--engine", "memory");
                RemoteSubject chain = new RemoteSubject(chained.port());
                Peer last = Peer.start()) {
            assertEquals("$one", first.call("FUNCTION", "LOAD", ONE));
            follow(ours, first.port());
            follow(chain, server.port());
            assertEquals(List.of("$one $" + ONE), codes(ours));
            assertEquals(codes(ours), codes(chain));

            assertEquals("$other", first.call("FUNCTION", "LOAD", OTHER));
            assertEquals("$one", first.call("FUNCTION", "LOAD", "REPLACE", CHANGED));
            awaitCodes(codes(first), ours);
            awaitCodes(codes(first), chain);
            for (Subject replica : List.of(ours, chain)) {
                assertEquals("$new", replica.call("FCALL_RO", "f1", "0"));
                assertEquals("$new", replica.call("FCALL", "F1", "0"));
                assertEquals(
                        "-READONLY You can't write against a read only replica.", replica.call("FCALL", "f2", "0"));
                assertEquals(
                        first.call("FUNCTION", "LIST", "LIBRARYNAME", "one"),
                        replica.call("FUNCTION", "LIST", "LIBRARYNAME", "one"));
            }
            assertEquals("+OK", first.call("FUNCTION", "DELETE", "other"));
            awaitCodes(List.of("$one $" + CHANGED), chain);

            assertEquals("+OK", ours.call("REPLICAOF", "NO", "ONE"));
            follow(last, server.port());
            assertEquals(List.of("$one $" + CHANGED), codes(last));
            assertEquals(first.call("FUNCTION", "DUMP"), last.call("FUNCTION", "DUMP"));
            assertEquals("$new", last.call("FCALL", "f1", "0"));

            assertEquals("+OK", ours.call("FUNCTION", "FLUSH"));
            awaitCodes(List.of(), last);
            awaitCodes(List.of(), chain);
            byte[] payload = dump(first);
            assertEquals("+OK", ours.call(Latin1.bytes("FUNCTION"), Latin1.bytes("RESTORE"), payload));
            awaitCodes(codes(first), last);
            assertEquals("$new", last.call("FCALL", "f1", "0"));

            assertEquals(
                    "$other",
                    ours.call("FUNCTION", "LOAD", OTHER.replace("return 'other'", "return redis.pcall('get', 'k')")));
            ours.call("SET", "k", "v");
            awaitCodes(codes(ours), last);
            await("the key is there", () -> last.call("GET", "k").equals("$v"));
            awaitCodes(codes(ours), chain);
            assertEquals("$v", ours.call("FCALL", "f2", "0"));
            assertEquals("+OK", last.call("REPLICAOF", "NO", "ONE"));
            assertEquals("$v", last.call("FCALL", "f2", "0"));
        }
    }

    /** Newer servers send theirs along with slots that move, also if they have none. */
    @ParameterizedTest
    @MethodSource("io.cairn.testing.peer.PeerServer#ofTier")
    void restoreWhatNewerServersDump(PeerServer program) throws Exception {
        try (RedisProcess peer = RedisProcess.start(program.program(), directory);
                RespClient theirs = peer.client();
                RunningServer server = RunningServer.start();
                RemoteSubject ours = new RemoteSubject(server.port())) {
            for (Object expected : List.of(List.of(), List.of("$other $" + OTHER))) {
                byte[] payload = (byte[]) theirs.succeed("FUNCTION", "DUMP");
                assertEquals("+OK", ours.call(Latin1.bytes("FUNCTION"), Latin1.bytes("RESTORE"), payload));
                assertEquals(expected, codes(ours));
                theirs.succeed("FUNCTION", "LOAD", "REPLACE", OTHER);
            }
        }
    }

    @Test
    void restoreWhatARealServerDumpedAndTheOtherWayRound() throws Exception {
        try (Peer peer = Peer.start();
                RunningServer server = RunningServer.start();
                RemoteSubject ours = new RemoteSubject(server.port())) {
            peer.call("FUNCTION", "LOAD", CHANGED);
            peer.call("FUNCTION", "LOAD", OTHER);
            byte[] theirs = dump(peer);
            Object expected = codes(peer);
            assertEquals("+OK", ours.call(Latin1.bytes("FUNCTION"), Latin1.bytes("RESTORE"), theirs));
            assertEquals(expected, codes(ours));
            byte[] payload = dump(ours);
            for (Subject subject : List.of(ours, peer)) {
                assertEquals(
                        "+OK",
                        subject.call(
                                Latin1.bytes("FUNCTION"), Latin1.bytes("RESTORE"), payload, Latin1.bytes("REPLACE")));
                assertEquals(
                        "+OK",
                        subject.call(
                                Latin1.bytes("FUNCTION"), Latin1.bytes("RESTORE"), payload, Latin1.bytes("FLUSH")));
                assertEquals(expected, codes(subject));
            }
            assertEquals("$other", peer.call("FCALL", "f2", "0"));
            // All in the payload or nothing: the second name is taken.
            for (Subject subject : List.of(ours, peer)) {
                subject.call("FUNCTION", "DELETE", "one");
                assertTrue(subject.call(Latin1.bytes("FUNCTION"), Latin1.bytes("RESTORE"), payload)
                        .toString()
                        .startsWith("-ERR Library other already exists"));
            }
            assertEquals(codes(peer), codes(ours));
        }
    }

    @Test
    void answerAsARealServerDoes() throws Exception {
        String[][] calls = {
            {"LOAD", "no"},
            {"LOAD", "#!lua name=one"},
            {"LOAD", "#!lua\nx"},
            {"LOAD", "#!lua name=a name=b\nx"},
            {"LOAD", "#!lua foo=a name=b\nx"},
            {"LOAD", "#!foo name=b\nx"},
            {"LOAD", "#!lua name=b-\nx"},
            {"LOAD", "#!lua name=\"b\nx"},
            {"LOAD", "WHAT", "x"},
            {"LOAD", "REPLACE"},
            {"LOAD", ONE},
            {"DELETE", "nothing"},
            {"DELETE"},
            {"FLUSH", "WHAT"},
            {"FLUSH", "SYNC", "ASYNC"},
            {"LIST", "WHAT"},
            {"LIST", "LIBRARYNAME"},
            {"LIST", "WITHCODE", "WITHCODE"},
            {"LIST", "LIBRARYNAME", "a", "LIBRARYNAME", "b"},
            {"LIST", "LIBRARYNAME", "nothing*"},
            {"RESTORE", "x"},
            {"RESTORE", ""},
            {"RESTORE", "x", "WHAT"},
            {"RESTORE", "x", "FLUSH", "WHAT"},
            {"KILL"},
            {"WHAT"},
            {"DELETE", "one"},
            {"FLUSH", "async"}
        };
        try (Peer peer = Peer.start();
                RunningServer server = RunningServer.start();
                RemoteSubject ours = new RemoteSubject(server.port())) {
            peer.call("FUNCTION", "LOAD", ONE);
            ours.call(Latin1.bytes("FUNCTION"), Latin1.bytes("RESTORE"), dump(peer));
            for (String[] call : calls) {
                String[] words = new String[call.length + 1];
                words[0] = "FUNCTION";
                System.arraycopy(call, 0, words, 1, call.length);
                assertEquals(peer.call(words), ours.call(words), () -> String.join(" ", words));
            }
            // The payloads differ in their RDB version: ours is the oldest that has functions.
            assertEquals("+OK", peer.call(Latin1.bytes("FUNCTION"), Latin1.bytes("RESTORE"), dump(ours)));
        }
    }

    @Test
    void surviveARestartAndADumpFile() throws Exception {
        try (Peer peer = Peer.start();
                RunningServer server = RunningServer.start();
                RemoteSubject ours = new RemoteSubject(server.port())) {
            peer.call("FUNCTION", "LOAD", CHANGED);
            assertEquals("+OK", ours.call(Latin1.bytes("FUNCTION"), Latin1.bytes("RESTORE"), dump(peer)));
            ours.call("FLUSHALL");
            assertEquals(codes(peer), codes(ours));
            assertEquals("$new", ours.call("FCALL", "f1", "0"));
            assertEquals("+OK", ours.call("SAVE"));
            try (RunningServer third = RunningServer.start(
                            "--load-rdb", server.directory().resolve("dump.rdb").toString());
                    RemoteSubject loaded = new RemoteSubject(third.port())) {
                assertEquals(codes(peer), codes(loaded));
                assertEquals("$new", loaded.call("FCALL_RO", "f1", "0"));
            }
        }
    }
}
