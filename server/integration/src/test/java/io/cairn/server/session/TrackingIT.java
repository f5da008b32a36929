package io.cairn.server.session;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.types.WouldBlockStore;
import io.cairn.testing.Tier;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests client-side caching: clients receive invalidation messages when keys that they have read change. */
final class TrackingIT {
    /** Which client says what; {@code <} is what it is told then. */
    private static final String SCENE = """
            a client trackinginfo
            a client getredir
            a client tracking on
            a client trackinginfo
            a client getredir
            a client tracking off
            a client caching yes
            a hello 3
            a client tracking on
            a client trackinginfo
            a get k
            b set k 2
            a <
            b set k 3
            a get k
            a set k 4
            a <
            a get k
            b set k 4
            a <
            a mget k l
            b mset k 1 l 1
            a <
            a <
            a get k
            b expire k 1000
            a <
            a get k
            b del k
            a <
            a get none
            b set none 1
            a <
            a get k
            b flushall
            a <
            a eval return#redis.call('get',KEYS[1]) 1 k
            b set k 5
            a <
            a client tracking on optin
            a get k
            b set k 6
            a client caching no
            a client caching yes
            a client trackinginfo
            a client caching yes
            a get k
            a get l
            b mset k 7 l 7
            a <
            a client caching yes
            a multi
            a get k
            a exec
            a get l
            b mset k 8 l 8
            a <
            a client tracking on optout
            a client tracking off
            a client tracking on optout
            a client caching yes
            a client caching no
            a get k
            b set k 9
            a get k
            b set k 10
            a <
            a client trackinginfo
            a client caching no
            a get
            a get k
            b set k 11
            a <
            a client tracking off
            a client tracking on noloop
            a multi
            a set k 0
            a get k
            a exec
            b set k 1
            a <
            a get k
            a set k 1
            b set k 2
            a get k
            b set k 2
            a <
            a client tracking on bcast
            a client tracking off
            a client tracking on prefix x
            a client tracking on bcast prefix x prefix xy
            a client tracking on bcast prefix x prefix y
            a client tracking on bcast prefix xa
            a client tracking on bcast prefix z
            a client trackinginfo
            b set xk 1
            a <
            b set q 1
            b mset x1 1 w1 1 z1 1
            a <
            a <
            a set x1 1
            a <
            b flushdb
            a <
            a client tracking on bcast optin
            a client tracking on
            a client tracking off
            a client tracking on bcast noloop
            a set x1 1
            b set x1 2
            a <
            a client tracking off
            a client tracking on optin optout
            a client tracking maybe
            a client tracking on foo
            a client tracking on redirect 999999
            a client tracking on redirect x
            a client tracking on redirect
            a client tracking
            a client caching maybe
            a reset
            a client trackinginfo
            """;

    @TempDir
    Path directory;

    @Test
    void sendsTheSameInvalidationsAsRedis() throws IOException {
        try (RedisProcess redis = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory);
                RunningServer ours = RunningServer.start()) {
            assertEquals(String.join("\n", play(redis.port())), String.join("\n", play(ours.port())));
        }
    }

    private static List<String> play(int port) throws IOException {
        List<String> told = new ArrayList<>();
        Map<String, RawClient> clients = new HashMap<>();
        try {
            for (String line : SCENE.lines().toList()) {
                String name = line.substring(0, 1);
                RawClient client = clients.get(name);
                if (client == null) {
                    client = new RawClient(port);
                    clients.put(name, client);
                }
                String[] words = line.substring(2).split(" ");
                for (int i = 0; i < words.length; i++) {
                    words[i] = words[i].replace('#', ' ');
                }
                String reply = words[0].equals("<") ? client.reply() : client.call(words);
                told.add(line + " -> " + (words[0].equals("hello") ? "" : reply));
            }
            for (RawClient client : clients.values()) {
                assertEquals("+PONG\r\n", client.call("PING"), "nobody was told more");
            }
        } finally {
            for (RawClient client : clients.values()) {
                client.close();
            }
        }
        return told;
    }

    @Test
    void aLowerLimitInvalidatesKeysAtOnce() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient reader = server.connect();
                RawClient operator = server.connect()) {
            reader.call("HELLO", "3");
            reader.call("CLIENT", "TRACKING", "ON");
            reader.call("MGET", "a", "b", "c");
            operator.call("CONFIG", "SET", "tracking-table-max-keys", "1");
            assertTrue(operator.call("INFO", "stats").contains("tracking_total_keys:1\r\n"));
            assertTrue(reader.reply().contains("invalidate"));
            assertTrue(reader.reply().contains("invalidate"));
            assertEquals("+PONG\r\n", reader.call("PING"));
        }
    }

    /** RESP2 has no push messages: another connection gets them. */
    @Test
    void redirectsInvalidationsToAnotherClient() throws IOException {
        try (RedisProcess redis = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory);
                RunningServer ours = RunningServer.start()) {
            assertEquals(redirected(redis.port()), redirected(ours.port()));
        }
    }

    private static String redirected(int port) throws IOException {
        StringBuilder told = new StringBuilder();
        try (RawClient reader = new RawClient(port);
                RawClient writer = new RawClient(port)) {
            String id;
            try (RawClient listener = new RawClient(port)) {
                id = listener.call("CLIENT", "ID").substring(1).strip();
                listener.call("SUBSCRIBE", "__redis__:invalidate");
                told.append(reader.call("CLIENT", "TRACKING", "ON", "REDIRECT", id));
                reader.call("GET", "k");
                writer.call("SET", "k", "1");
                told.append(listener.reply());
                reader.call("GET", "k");
                writer.call("FLUSHALL");
                told.append(listener.reply());
                told.append(reader.call("CLIENT", "GETREDIR").equals(":" + id + "\r\n"));
            }
            reader.call("HELLO", "3");
            await(
                    "the listener is gone",
                    () -> !writer.call("CLIENT", "LIST", "ID", id).contains("id="));
            reader.call("GET", "k");
            writer.call("SET", "k", "2");
            told.append(reader.reply());
            told.append(reader.call("CLIENT", "TRACKINGINFO"));
            return told.toString().replace(":" + id + "\r", ":ID\r");
        }
    }

    /**
     * Each line is sent at once; {@code a} is a client with a cache, {@code b} another one. Both servers send broadcast
     * invalidations at the end of an event loop iteration, which may end after any command, so only the last command of
     * a line causes them.
     */
    private static final String PIPELINES = """
            a client tracking on
            a get k;set k 1;get k;set k 2;get k;ping
            a set k 1;get k;append k 2;strlen k
            a mget k l;mset l 1 k 2;ping
            a get k;set k 1;get;ping
            a get k;multi;set k 1;set l 1;exec;ping
            a get k;multi;set k 1;discard;ping
            a get k;eval return#redis.call('set',KEYS[1],4) 1 k;ping
            a get k;eval return#redis.call('set','k',4) 0;ping
            a get k;del k;get k;set k 1;ping
            a get k;mget k l;flushall async;get k;ping
            a get k
            b set k 1;get k;set k 2
            a get k;get l;ping
            b multi;set k 1;set l 2;set k 3;exec
            a client tracking off;client tracking on noloop
            a get k;set k 1;get k;set k 2;ping
            a get k;multi;set k 1;exec;get k;eval return#redis.call('set',KEYS[1],4) 1 k;ping
            a get k;eval return#redis.call('set','k',4) 0;ping
            a get k;multi;set k 1;flushdb;exec;ping
            a get k
            b set k 1;set l 1
            a get k;flushall async;ping
            a client tracking off;client tracking on bcast prefix x prefix a
            a set b 1;get x2;mset x2 1 x1 1 a1 1 b1 1 x3 1 a0 1
            a multi;set x1 1;set b 1;set x0 1;exec
            b multi;set x2 1;set x1 1;mset a1 1 b1 1 x3 1 a0 1;exec
            b del x2 x1 x0 nothing
            a flushall async;ping
            a client tracking off;client tracking on bcast noloop
            a set x2 1;multi;set x1 1;exec;ping
            b set x2 1
            """;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void invalidationsAreOrderedAmongRepliesAsInRedis(boolean toAnother) throws IOException {
        try (RedisProcess redis = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory);
                RunningServer ours = RunningServer.start()) {
            assertEquals(
                    String.join("\n", pipelined(redis.port(), toAnother)),
                    String.join("\n", pipelined(ours.port(), toAnother)));
        }
    }

    private static List<String> pipelined(int port, boolean toAnother) throws IOException {
        List<String> told = new ArrayList<>();
        try (RawClient cached = new RawClient(port);
                RawClient other = new RawClient(port);
                RawClient listener = new RawClient(port)) {
            String id = listener.call("CLIENT", "ID").substring(1).strip();
            if (toAnother) {
                listener.call("SUBSCRIBE", "__redis__:invalidate");
            } else {
                cached.call("HELLO", "3");
            }
            for (String line : PIPELINES.lines().toList()) {
                RawClient client = line.startsWith("a") ? cached : other;
                StringBuilder requests = new StringBuilder();
                String[] commands = line.substring(2).split(";", -1);
                for (String request : commands) {
                    String redirected = toAnother && request.startsWith("client tracking on")
                            ? request + " redirect " + id
                            : request;
                    String[] words = redirected.split(" ");
                    for (int i = 0; i < words.length; i++) {
                        words[i] = words[i].replace('#', ' ');
                    }
                    requests.append(RawClient.request(words));
                }
                client.send(requests.toString());
                told.add(line + " -> " + untilReply(client, commands.length) + untilEnd(client));
                told.add("  cached: " + untilEnd(cached));
                told.add("  listener: " + untilEnd(listener));
            }
        }
        return told;
    }

    /** The given number of replies, and the push messages among them. */
    private static String untilReply(RawClient client, int replies) throws IOException {
        StringBuilder heard = new StringBuilder();
        for (int left = replies; left > 0; ) {
            String next = client.reply();
            left -= next.startsWith(">") ? 0 : 1;
            heard.append(next.replace("\r\n", " ")).append("| ");
        }
        return heard.toString();
    }

    /** What a client is sent before the answer to a PING, which is sent behind that. */
    private static String untilEnd(RawClient client) throws IOException {
        StringBuilder heard = new StringBuilder();
        client.send(RawClient.request("PING", "end"));
        for (String next = client.reply(); !next.contains("end\r\n"); next = client.reply()) {
            heard.append(next.replace("\r\n", " ")).append("| ");
        }
        return heard.toString();
    }

    /**
     * The pipeline is too long for one event loop iteration. The data is in memory, because an invalidation is sent twice
     * if a later write of the client waits for the disk.
     */
    @Test
    void broadcastsEachOwnWriteOfAPipelineOnceAfterItsReply() throws IOException {
        int writes = 3000;
        try (RunningServer ours = RunningServer.inMemory();
                RawClient client = ours.connect()) {
            client.call("HELLO", "3");
            client.call("CLIENT", "TRACKING", "ON", "BCAST");
            client.send(IntStream.range(0, writes)
                    .mapToObj(i -> RawClient.request("SET", "k" + i, "v"))
                    .collect(Collectors.joining()));
            Set<String> stale = new HashSet<>(); // acknowledged, and not yet invalidated
            for (int answered = 0; answered < writes || !stale.isEmpty(); ) {
                String next = client.reply();
                if (next.startsWith(">")) {
                    next.lines()
                            .filter(line -> line.startsWith("k"))
                            .forEach(key -> assertTrue(stale.remove(key), key));
                } else {
                    assertEquals("+OK\r\n", next);
                    stale.add("k" + answered++);
                }
            }
            assertEquals("", untilEnd(client));
        }
    }

    /** Caches are shared by the connections of a pool: one that has written must not find an old value that another has read. */
    @ParameterizedTest
    @ValueSource(strings = {"everysec", "always"})
    void invalidationIsSentBeforeTheWriteIsAcknowledged(String fsync) throws IOException {
        String[][] changes = {
            {"SET", "k", "1"},
            {"MSET", "l", "1", "k", "2"},
            {"EVAL", "return redis.call('append', 'k', 1)", "0"},
            {"COPY", "l", "k", "REPLACE"},
            {"DEL", "k"},
            {"FLUSHALL"},
        };
        try (RunningServer ours = RunningServer.start("--appendfsync", fsync)) {
            for (int pair = 0; pair < 5; pair++) { // on one event loop, and on two
                try (RawClient reader = ours.connect();
                        RawClient writer = ours.connect()) {
                    reader.call("HELLO", "3");
                    reader.call("CLIENT", "TRACKING", "ON");
                    for (int i = 0; i < 60; i++) {
                        writer.call("SET", "l", "1");
                        reader.call("GET", "k");
                        writer.call(changes[i % changes.length]);
                        reader.send(RawClient.request("PING"));
                        assertTrue(reader.reply().startsWith(">"), changes[i % changes.length][0]);
                        assertEquals("+PONG\r\n", reader.reply());
                    }
                }
            }
        }
    }

    /** What the client has kept from before is out of date at once; what the command has read may be so behind the answer. */
    @Test
    void invalidatesDuringAndAfterALongCommand() throws IOException {
        try (RunningServer ours = RunningServer.start();
                RawClient reader = ours.connect();
                RawClient writer = ours.connect()) {
            reader.call("HELLO", "3");
            reader.call("CLIENT", "TRACKING", "ON");
            reader.call("GET", "k");
            reader.send(RawClient.request("EVAL", "while true do end", "0"));
            await("the script runs", () -> writer.call("CLIENT", "LIST").contains("cmd=eval"));
            writer.call("SET", "k", "1");
            String invalidation = ">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nk\r\n";
            assertEquals(invalidation, reader.reply());
            await("the script is ended", () -> writer.call("SCRIPT", "KILL").equals("+OK\r\n"));
            assertTrue(reader.reply().startsWith("-ERR Script killed"));
            assertEquals(invalidation, reader.reply());
        }
    }

    @Test
    void oneWriteNamesEveryTrackedKey() throws IOException {
        List<String> keys = IntStream.range(0, 15_000).mapToObj(i -> "k" + i).toList();
        String[] read = Stream.concat(Stream.of("EXISTS"), keys.stream()).toArray(String[]::new);
        String[] write = Stream.concat(Stream.of("MSET"), keys.stream().flatMap(key -> Stream.of(key, "v")))
                .toArray(String[]::new);
        Set<String> expected = keys.stream()
                .map(key -> ">2\r\n$10\r\ninvalidate\r\n" + RawClient.request(key))
                .collect(Collectors.toSet());
        try (RunningServer ours = RunningServer.inMemory();
                RawClient reader = ours.connect();
                RawClient other = ours.connect()) {
            reader.call("HELLO", "3");
            reader.call("CLIENT", "TRACKING", "ON");
            for (RawClient writer : List.of(reader, other)) {
                reader.call(read);
                assertEquals("+OK\r\n", writer.call(write));
                Set<String> pushes = new HashSet<>();
                for (String push = reader.call("PING"); !push.equals("+PONG\r\n"); push = reader.reply()) {
                    pushes.add(push);
                }
                assertTrue(expected.equals(pushes), pushes.size() + " distinct invalidations");
            }
        }
    }

    /** A reader keeps what it reads until it is told otherwise: at the end it has what the server has. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noClientCacheStaysStale(boolean waitsForTheDisk) throws Exception {
        try (RunningServer ours = RunningServer.start();
                RawClient reader = ours.connect();
                RawClient writer = ours.connect()) {
            if (waitsForTheDisk) {
                WouldBlockStore.install(ours.context(), new Random(1), 3);
            }
            reader.call("HELLO", "3");
            reader.call("CLIENT", "TRACKING", "ON");
            AtomicBoolean isDone = new AtomicBoolean();
            Thread writes = new Thread(() -> {
                try {
                    for (int i = 0; i < Tier.choose(3000, 20_000); i++) {
                        writer.call("SET", "key" + i % 7, Integer.toString(i));
                    }
                } catch (IOException e) {
                    throw new AssertionError(e);
                } finally {
                    isDone.set(true);
                }
            });
            writes.start();
            Map<String, String> cache = new HashMap<>();
            boolean isLast = false;
            for (int i = 0; !isLast; i++) {
                isLast = isDone.get() && i % 7 == 6;
                String key = "key" + i % 7;
                if (!cache.containsKey(key)) {
                    reader.send(RawClient.request("GET", key));
                    String reply = heard(reader, cache);
                    cache.put(key, reply);
                }
                reader.send(RawClient.request("PING"));
                assertEquals("+PONG\r\n", heard(reader, cache));
            }
            writes.join();
            reader.send(RawClient.request("PING"));
            heard(reader, cache);
            reader.send(RawClient.request("PING"));
            heard(reader, cache);
            assertTrue(!cache.isEmpty() || reader.call("DBSIZE").equals(":7\r\n"));
            for (Map.Entry<String, String> entry : cache.entrySet()) {
                assertEquals(writer.call("GET", entry.getKey()), entry.getValue(), entry.getKey());
            }
        }
    }

    /** The reply; what comes before it are messages. */
    private static String heard(RawClient reader, Map<String, String> cache) throws IOException {
        String next = reader.reply();
        while (next.startsWith(">")) {
            String[] lines = next.split("\r\n");
            cache.remove(lines[lines.length - 1]);
            next = reader.reply();
        }
        return next;
    }
}
