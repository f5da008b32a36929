package io.cairn.server.json;

import static io.cairn.server.command.ReplyTable.show;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.batch.DryRun;
import io.cairn.engine.keyspace.batch.RowPrefetcher;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.ReplyTable;
import io.cairn.server.command.json.JsonCommands;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The JSON commands with what only a server has: RESP3, scripts, transactions, events and its threads. */
class JsonCommandsIT {
    private static RunningServer server;
    private RawClient client;

    @BeforeAll
    static void start() throws IOException {
        server = RunningServer.start("--notify-keyspace-events", "Ed");
    }

    @AfterAll
    static void stop() throws IOException {
        server.close();
    }

    @BeforeEach
    void connect() throws IOException {
        client = server.connect();
        client.call("FLUSHALL");
    }

    @AfterEach
    void disconnect() throws IOException {
        client.close();
    }

    private String call(String... words) throws IOException {
        return show(client.call(words));
    }

    private void check(String table) throws IOException {
        ReplyTable.check(table, this::call);
    }

    @Test
    void repliesInResp3() throws IOException {
        client.call("HELLO", "3");
        check("""
                JSON.SET k $ {`a`:[1,2.5,`s`,true,null,{`b`:[]}]} => +OK
                JSON.GET k a[0] => 1
                JSON.TYPE k a => *1 array
                JSON.TYPE none => *1 _
                JSON.NUMINCRBY k a[:3] 1 => *3 :2 ,3.5 _
                JSON.GET k FORMAT EXPAND $.a => *1 *1 *6 :2 ,3.5 s #t _ %1 b *0
                JSON.GET k FORMAT EXPAND1 $.a[*] $.x => *2 *6 :2 ,3.5 `s` #t _ {`b`:[]} *0
                JSON.ARRPOP k FORMAT EXPAND $.a => *1 %1 b *0
                JSON.ARRPOP k FORMAT EXPAND $.a first => *1 _
                JSON.ARRPOP k $.a 0 ignored => *1 2
                """);
    }

    @Test
    @Tag("smoke")
    void runsInScriptsAndTransactions() throws IOException {
        String script =
                "redis.call('JSON.SET', KEYS[1], '$', '[1]') return redis.call('JSON.ARRAPPEND', KEYS[1], '$', 2)";
        assertEquals("*1 :2", call("EVAL", script, "1", "k"));
        check("""
                MULTI => +OK
                JSON.NUMINCRBY k $[*] 1 => +QUEUED
                JSON.MSET k $[0] 0 k $ [] k $[1] 0 => +QUEUED
                JSON.GET k => +QUEUED
                EXEC => *3 [2,3] +OK []
                """);
    }

    @Test
    void publishesEventsAndInvalidatesTrackedKeys() throws IOException {
        try (RawClient listener = server.connect();
                RawClient cache = server.connect()) {
            listener.call("PSUBSCRIBE", "*");
            cache.call("HELLO", "3");
            cache.call("CLIENT", "TRACKING", "on");
            call("JSON.SET", "k", "$", "[[1],\"" + "x".repeat(20_000) + "\",1]");
            cache.call("JSON.GET", "k", "$[2]");
            call("JSON.ARRAPPEND", "k", "$[2]", "1"); // No change, so no event.
            call("JSON.NUMINCRBY", "k", "$[2]", "1");
            assertEquals(">2 invalidate *1 k", show(cache.reply()));
            call("JSON.MSET", "k", "$[2]", "0");
            call("JSON.FORGET", "k");
            for (String event : List.of("set", "numincrby", "mset", "del")) {
                assertEquals("*4 pmessage * __keyevent@0__:json." + event + " k", show(listener.reply()));
            }
        }
    }

    @Test
    void limitsTheStackAndTheHeapOfRegularExpressions() throws IOException {
        call("JSON.SET", "k", "$", "[\"a\"]");
        for (String huge : List.of(
                "(){1000}".repeat(4),
                "(".repeat(251) + ")".repeat(251),
                "({" + ",".repeat(10_000) + "}){500}",
                "[" + "[:".repeat(200_000))) {
            assertEquals("-ERR the regular expression is too large", call("JSON.GET", "k", "$[?@=~'" + huge + "']"));
        }
        for (String largest : List.of(
                "(){670}", "(){0,500}", "(".repeat(250) + ")*".repeat(250), "a|\\x{2603}{5}", "\\w?".repeat(99))) {
            assertEquals("[\"a\"]", call("JSON.GET", "k", "$[?@=~'" + largest + "']"), largest);
        }
    }

    /** A dry run has no caller, like a replayed command. Without the limit, a longer path overflows the stack. */
    @Test
    void limitsThePathOfADryRun() {
        byte[][] args = Stream.of("json.get", "k", "$[?" + "(".repeat(300))
                .map(word -> word.getBytes(StandardCharsets.US_ASCII))
                .toArray(byte[][]::new);
        Command get = JsonCommands.commands().stream()
                .filter(command -> command.name().equals("json.get"))
                .findFirst()
                .orElseThrow();
        List<String> errors = new ArrayList<>();
        new RowPrefetcher(server.context()).load(new DryRun(DryRun.ALL, batch -> {
            Call call = new Call(batch, 0, args, null);
            errors.add(assertThrows(CommandException.class, () -> get.handler().run(call))
                    .reply());
        }));
        assertEquals(List.of("ERR the path has more than 256 steps and parentheses"), errors);
    }

    /** These commands leave the event loop, and are retried with a heap reservation. */
    @Test
    void handlesEveryValueOfALargeDocument() throws IOException {
        String text = IntStream.range(0, 20_000)
                .mapToObj(i -> "\"m" + i + "\":{\"n\":" + i + ",\"pad\":\"" + "p".repeat(100) + "\"}")
                .collect(Collectors.joining(",", "{", "}"));
        assertEquals("+OK", call("JSON.SET", "k", "$", text));
        assertEquals(text, call("JSON.GET", "k"));
        assertTrue(call("JSON.NUMINCRBY", "k", "$..n", "1").endsWith(",19999,20000]"));
        assertEquals(":19999", call("JSON.DEL", "k", "$[?(@.n>1)]"));
        assertEquals("*1 m0", call("JSON.OBJKEYS", "k"));
    }
}
