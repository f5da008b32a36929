package io.cairn.server.acl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.command.Command;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A user with the key pattern of one tenant neither learns nor changes anything of the other keys. */
final class ConfinedUserIT {
    /** It is in every name and value that the tenant must not see, and in no request of the tenant. */
    private static final String FOREIGN = "FOREIGN";

    private static final String OWN_KEY = "t:17:{a}";
    private static final String OTHER_KEY = "t:42:{a}";
    private static final String HIDDEN_KEY = "t:42:{a}" + FOREIGN;
    private static final String SLOT = "15495"; // of the tag

    /** The calls that have no key of another tenant in their arguments, but might reach one. */
    private static final String PROBES = """
            scan 0 COUNT 1000
            scan 0 MATCH t:42:* COUNT 1000
            keys *
            keys t:4?:*
            randomkey
            clusterscan 0-{a}-0 COUNT 1000
            cluster getkeysinslot SLOT 100
            cluster slot-stats ORDERBY key-count
            psubscribe *
            subscribe __keyevent@0__:set
            pubsub channels
            client tracking on BCAST
            client tracking on BCAST PREFIX t:
            info everything
            sort t:17:{a}list BY nosort GET t:42:{a}*
            sort_ro t:17:{a}list BY nosort GET t:42:{a}*
            ft._list
            ft.search other *
            ft.aggregate other * LOAD *
            ft.tagvals other name
            ft.info other
            ft.dropindex other DD
            eval return(redis.call('keys','*')) 0
            eval return(redis.call('get','t:42:{a}')) 0
            eval return(redis.call('flushall')) 0
            fcall list 0
            function flush
            function delete shared
            flushdb
            flushall
            swapdb 0 1
            rm 0 MATCH t:4* COUNT 1000
            trimslots RANGES 1 SLOT SLOT
            """;

    private static final String LIBRARY =
            "#!lua name=shared\nredis.register_function('list', function() return redis.call('scan', 0, 'COUNT', 99) end)";

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noCommandOfAnyCategoryRevealsOrChangesAnotherTenant(boolean isCluster) throws IOException {
        try (RunningServer server = start(isCluster);
                RespClient operator = new RespClient(server.port());
                RespClient listener = new RespClient(server.port())) {
            operator.succeed("CONFIG", "SET", "notify-keyspace-events", "KEA");
            operator.succeed("MSET", OTHER_KEY, FOREIGN, HIDDEN_KEY, FOREIGN, "t:42:{a}1", FOREIGN);
            operator.succeed("RPUSH", OWN_KEY + "list", 1);
            operator.succeed("FT.CREATE", "other", "PREFIX", 1, "t:42:", "SCHEMA", "name", "TAG", "CASESENSITIVE");
            operator.succeed("HSET", HIDDEN_KEY + "hash", "name", FOREIGN);
            operator.succeed("FUNCTION", "LOAD", LIBRARY);
            listener.succeed("SUBSCRIBE", "__keyspace@0__:" + HIDDEN_KEY + "idle");
            List<Command> commands = server.commands().stream()
                    .filter(command ->
                            command.handler() != null && !command.categories().contains("admin"))
                    .toList();
            Set<String> categories = new TreeSet<>(Set.of("all"));
            if (!isCluster) { // A cluster adds commands, but treats categories alike.
                commands.forEach(command -> categories.addAll(command.categories()));
            }

            Set<String> leaks = new TreeSet<>();
            for (String category : categories) {
                operator.succeed("ACL", "SETUSER", "tenant", "reset", "on", "nopass", "~t:17:*", "&*", "+@" + category);
                for (Command command : commands) {
                    if (category.equals("all") || command.categories().contains(category)) {
                        for (List<String> call : calls(command, category.equals("all"))) {
                            if (received(server, operator, call).contains(FOREIGN)) {
                                leaks.add(call + " with @" + category);
                            }
                        }
                    }
                }
            }
            assertEquals(Set.of(), leaks);
            assertEquals(FOREIGN, operator.text("GET", OTHER_KEY));
            assertEquals(FOREIGN, operator.text("HGET", HIDDEN_KEY + "hash", "name"));
            assertEquals(1, operator.list("FUNCTION", "LIST").size());

            // The same method does notice what a user with all keys receives.
            operator.succeed("ACL", "SETUSER", "tenant", "allkeys", "+@all");
            for (String probe :
                    List.of("keys *", "psubscribe *", "pubsub channels", "client tracking on BCAST", "fcall list 0")) {
                assertTrue(received(server, operator, words(probe)).contains(FOREIGN), probe);
            }
        }
    }

    private static RunningServer start(boolean isCluster) throws IOException {
        if (!isCluster) {
            return RunningServer.inMemory();
        }
        RunningServer server = RunningServer.clusterNode("--appendfsync", "no");
        try (RespClient client = new RespClient(server.port())) {
            client.succeed("CLUSTER", "ADDSLOTSRANGE", 0, 16383);
            Await.awaitText("cluster_state:ok", () -> client.text("CLUSTER", "INFO"));
        }
        return server;
    }

    private static List<String> words(String line) {
        return Stream.of(line.split(" "))
                .map(word -> word.equals("SLOT") ? SLOT : word)
                .toList();
    }

    /** The probes of a command, and its shortest call with another tenant's key, and optionally with the tenant's own. */
    private static Set<List<String>> calls(Command command, boolean usesOwnKey) {
        String name = command.name().replace('|', ' ');
        Set<List<String>> calls = new LinkedHashSet<>();
        PROBES.lines().filter(line -> (line + " ").startsWith(name + " ")).forEach(line -> calls.add(words(line)));
        calls.add(PermissionsIT.call(command, OTHER_KEY));
        if (usesOwnKey && !name.equals("migrate")) { // MIGRATE would open a connection.
            calls.add(PermissionsIT.call(command, OWN_KEY));
        }
        return calls;
    }

    /** Returns all that the tenant receives after a call, while another tenant writes. */
    private static String received(RunningServer server, RespClient operator, List<String> call) throws IOException {
        operator.succeed("SET", OWN_KEY, "own"); // No command blocks on a string.
        try (RawClient tenant = server.connect()) {
            tenant.call("HELLO", "3", "AUTH", "tenant", "");
            String reply = tenant.call(call.toArray(String[]::new));
            operator.succeed("SET", HIDDEN_KEY, FOREIGN);
            if (!call.getFirst().equals("quit")) {
                tenant.send(RawClient.request("QUIT"));
            }
            return reply + tenant.readAll();
        }
    }

    private static RespClient login(RunningServer server, String rules) throws IOException {
        RespClient client = new RespClient(server.port());
        client.succeed((Object[]) ("ACL SETUSER tenant reset on nopass +@all " + rules).split(" "));
        client.succeed("AUTH", "tenant", "");
        return client;
    }

    private static Set<String> names(Object reply) {
        return ((List<?>) reply).stream().map(Endpoint::format).collect(Collectors.toCollection(TreeSet::new));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void iterationShowsAllOwnKeysAndExaminesNoOthers(boolean isCluster) throws IOException {
        try (RunningServer server = start(isCluster);
                RespClient operator = new RespClient(server.port())) {
            operator.succeed(
                    "EVAL",
                    "for i = 1, 500 do redis.call('MSET', 'a{a}' .. i, 1, 'z{a}' .. i, 1) end return 1",
                    1,
                    "{a}");
            Set<String> own = Set.of("t:17:1", "t:17:2", "t:17:3");
            for (String key : List.of("t:17:1", "t:17:2", "t:17:3", "t:17", "t:18:1", "u:1")) {
                operator.succeed("SET", key, 1);
            }
            try (RespClient tenant = login(server, "~t:17:* %W~u:*")) {
                List<Object> step = tenant.list("SCAN", 0, "COUNT", 3);
                assertEquals("0", Endpoint.format(step.get(0)), "three keys have been examined");
                assertEquals(own, names(step.get(1)));
                assertEquals(own, names(tenant.list("KEYS", "t*")));
                assertEquals(Set.of("t:17:2"), names(tenant.list("KEYS", "t:17:2*")));
                assertEquals(
                        Set.of(), names(tenant.list("SCAN", 0, "MATCH", "u:*").get(1)));
                if (isCluster) {
                    assertEquals(
                            own,
                            names(tenant.list("CLUSTERSCAN", "0-{06S}-0", "COUNT", 3)
                                    .get(1)));
                }
                Set<String> drawn = new TreeSet<>();
                Await.await(
                        "each key to be drawn",
                        () -> drawn.add(tenant.text("RANDOMKEY")) && drawn.size() == own.size());
                assertEquals(own, drawn);

                tenant.succeed("SCAN", 0, "COMPLETE", "MATCH", "t:17:*x");
                assertTrue(String.valueOf(tenant.call("SCAN", 0, "MATCH", "t:1*", "COMPLETE"))
                        .contains("NOPERM"));
            }
            try (RespClient tenant = login(server, "~t:1[78]:1 (%R~u:* +@read)")) {
                Set<String> expected = Set.of("t:17:1", "t:18:1", "u:1");
                assertEquals(
                        expected, names(tenant.list("SCAN", 0, "COUNT", 2000).get(1)));
                assertEquals(expected, names(tenant.list("KEYS", "*")));
                assertTrue(expected.contains(tenant.text("RANDOMKEY")));
            }
            try (RespClient tenant = login(server, "~none:*")) {
                assertNull(tenant.call("RANDOMKEY"));
            }
        }
    }

    /** A cursor other than 0 would confirm a guessed prefix, and so reveal the names byte by byte. */
    @Test
    void theCursorOfRmRevealsNothingOfOtherKeys() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RespClient operator = new RespClient(server.port());
                RespClient tenant = login(server, "~t:17:* %R~t:42:*")) {
            operator.succeed("MSET", "t:1:a", 1, "t:1:b", 1, "t:17:a", 1, "t:42:a", 1, "t:42:b", 1);
            for (String pattern : List.of("t:1:*", "t:2:*", "t:42:*")) {
                assertEquals("[0, 0]", Endpoint.format(tenant.call("RM", 0, "MATCH", pattern, "COUNT", 1)), pattern);
            }
            assertEquals("[0, 1]", Endpoint.format(tenant.call("RM", 0, "MATCH", "t:*", "COUNT", 1)));
            assertEquals("4", operator.text("DBSIZE"));
        }
    }

    @Test
    void commandsOnAllKeysNeedTheMatchingAccessToAllKeys() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RespClient operator = new RespClient(server.port())) {
            for (String call : List.of(
                    "flushdb",
                    "flushall",
                    "swapdb 0 1",
                    "function load x",
                    "function restore x",
                    "function delete x",
                    "function flush",
                    "trimslots RANGES 1 0 0",
                    "cluster flushslot 0",
                    "cluster getkeysinslot 0 1")) {
                Set<String> allowed = new TreeSet<>();
                for (String keys : List.of("~*", "%R~*", "%W~*", "~t:*", "(~*)")) {
                    operator.succeed("ACL", "SETUSER", "u", "reset", "+@all", keys);
                    if (operator.text((Object[]) ("ACL DRYRUN u " + call).split(" "))
                            .equals("OK")) {
                        allowed.add(keys);
                    }
                }
                assertEquals(Set.of("~*", call.contains("getkeys") ? "%R~*" : "%W~*"), allowed, call);
            }
        }
    }

    @Test
    void ownEventsArriveAndNoCacheGoesStale() throws IOException {
        try (RunningServer server = RunningServer.inMemory("--notify-keyspace-events", "EA");
                RawClient operator = server.connect();
                RawClient tenant = server.connect()) {
            operator.call("ACL SETUSER tenant on nopass +@all &* ~a:* ~b:* %W~w:*".split(" "));
            operator.call("ACL SETUSER second on nopass +@all ~s:*".split(" "));
            tenant.call("HELLO", "3", "AUTH", "tenant", "");
            tenant.call("SUBSCRIBE", "__keyevent@0__:set");
            operator.call("MSET", "x:1", "1", "w:1", "1", "a:1", "1");
            assertTrue(tenant.reply().endsWith("a:1\r\n"));
            tenant.call("UNSUBSCRIBE");

            tenant.call("CLIENT", "TRACKING", "ON", "BCAST");
            operator.call("MSET", "x:1", "1", "w:1", "1", "a:1", "1");
            assertEquals(invalidation("*1\r\n$3\r\na:1"), tenant.reply());
            tenant.call("EXISTS", "w:1");
            operator.call("DEL", "w:1");
            assertEquals(invalidation("*1\r\n$3\r\nw:1"), tenant.reply());
            tenant.call("AUTH", "second", "");
            tenant.call("GET", "s:1");
            tenant.call("AUTH", "tenant", "");
            operator.call("SET", "s:1", "1");
            assertEquals(invalidation("*1\r\n$3\r\ns:1"), tenant.reply());
            operator.call("ACL", "SETUSER", "tenant", "resetkeys", "~a:*");
            assertEquals(invalidation("_"), tenant.reply());
        }
    }

    private static String invalidation(String keys) {
        return ">2\r\n$10\r\ninvalidate\r\n" + keys + "\r\n";
    }

    @Test
    void functionStatsHidesTheArgumentsOfOthers() throws IOException {
        try (RunningServer server = RunningServer.inMemory("--busy-reply-threshold", "1");
                RespClient operator = new RespClient(server.port());
                RespClient other = new RespClient(server.port());
                RespClient tenant = login(server, "~t:17:*")) {
            operator.succeed(
                    "FUNCTION",
                    "LOAD",
                    "#!lua name=slow\nredis.register_function('spin', function() while true do end end)");
            other.send("FCALL", "spin", 1, HIDDEN_KEY, FOREIGN);
            other.flush();
            Await.awaitText(FOREIGN, () -> Endpoint.format(operator.call("FUNCTION", "STATS")));
            String stats = Endpoint.format(tenant.call("FUNCTION", "STATS"));
            Await.await(
                    "the end of the function",
                    () -> !(operator.call("FUNCTION", "KILL") instanceof RespClient.Failure));
            assertTrue(stats.contains("spin") && !stats.contains(FOREIGN), stats);
        }
    }
}
