package io.cairn.server.top;

import static io.cairn.server.top.ColdKeys.READ_MICROS;
import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitInfo;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.stats.HotKeySessions;
import io.cairn.server.tool.InfoFields;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RawClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks who is charged for disk reads and written rows. The lower bounds follow from the injected delay, and the upper
 * ones from what the client has waited, so neither depends on the speed of the machine.
 */
final class DiskWaitsIT {
    private static ColdKeys cold;

    private RawClient client;

    @BeforeAll
    static void start() throws IOException {
        cold = new ColdKeys();
    }

    @AfterAll
    static void stop() throws IOException {
        cold.close();
    }

    @BeforeEach
    void connect() throws IOException {
        client = new RawClient(cold.port());
        run("SET hot 1; CONFIG RESETSTAT; SLOWLOG RESET");
    }

    @AfterEach
    void disconnect() throws IOException {
        run("HOTKEYS STOP; HOTKEYS RESET");
        client.close();
    }

    /** Sends a pipeline in which SESSION and CART stand for cold keys, and returns the replies. */
    private String run(String pipeline) throws IOException {
        List<String> requests = new ArrayList<>();
        for (String command : pipeline.split("; ")) {
            requests.add(RawClient.request(Stream.of(command.split(" "))
                    .map(word -> word.equals("SESSION") ? cold.next("session") : word)
                    .map(word -> word.equals("CART") ? cold.next("cart") : word)
                    .toArray(String[]::new)));
        }
        client.send(String.join("", requests));
        StringBuilder replies = new StringBuilder();
        for (int i = 0; i < requests.size(); i++) {
            replies.append(client.reply());
        }
        return replies.toString();
    }

    private InfoFields info() throws IOException {
        return InfoFields.parse(client.call("INFO", "everything"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "get | GET SESSION",
                "hset | HSET CART item x",
                "set | SET SESSION x",
                "mget | MGET SESSION SESSION",
                "mget | MGET SESSION SESSION SESSION SESSION SESSION SESSION",
                "rename | RENAME CART renamed",
                "get | GET SESSION; GET SESSION; GET SESSION; GET SESSION; GET SESSION; GET SESSION",
                "hset | STRLEN hot; HSET CART item x; STRLEN hot; HSET CART item y",
                "hset | MULTI; STRLEN hot; HSET CART item x; EXEC",
                "exec | MULTI; GET SESSION; GET SESSION; EXEC",
                "eval | EVAL return(redis.call('hget',KEYS[1],'item')) 1 CART",
                "hget | EVAL return{redis.call('hget',KEYS[1],'item'),redis.call('strlen','hot')} 1 CART",
            })
    void theLatencyOfACommandIncludesTheWaitForItsRows(String command, String pipeline) throws IOException {
        long begunNanos = System.nanoTime();
        assertFalse(run(pipeline).contains("-ERR"));
        long waitedMicros = (System.nanoTime() - begunNanos) / 1000;

        InfoFields info = info();
        InfoFields disk = info.parts("diskstat_" + command);
        assertTrue(disk.number("reads") > 0, disk::toString);
        assertTrue(disk.number("wait_usec") >= READ_MICROS, disk::toString);
        assertTrue(disk.number("wait_usec") <= waitedMicros, () -> "a wait was multiplied: " + disk);
        assertTrue(info.parts("cmdstat_" + command).number("usec") >= disk.number("wait_usec"));
        assertEquals(0, info.parts("diskstat_strlen").number("wait_usec"), "a cached command was blamed");
        assertEquals(0, info.parts("diskstat_strlen").number("reads"));
        if (!command.equals("exec")) { // as in Redis, the slow log has the commands of a transaction instead
            assertTrue(run("SLOWLOG GET").toLowerCase(Locale.ROOT).contains("\r\n" + command + "\r\n"));
        }
    }

    @Test
    void theLatencyMonitorAndThePercentilesIncludeTheWait() throws IOException {
        run("CONFIG SET latency-monitor-threshold 10; HSET CART item x");
        assertTrue(run("LATENCY LATEST").contains("fast-command"));
        assertTrue(run("COMMANDLOG GET 10 slow").contains("HSET"));
        String median = info().parts("latency_percentiles_usec_hset").text("p50");
        assertTrue(Double.parseDouble(median) >= READ_MICROS, median);
    }

    @Test
    void countsTheRowsThatACommandHasWrittenOnce() throws IOException {
        run("HINCRBY CART count 1; GET hot; INCR SESSION");
        InfoFields info = info();
        long bytes = info.parts("diskstat_hincrby").number("written_bytes");
        assertTrue(bytes > 800 && bytes < 900, () -> "a packed hash is rewritten whole, but not " + bytes);
        assertEquals("0", info.parts("diskstat_get").text("written_bytes"));
        assertEquals("0", info.parts("diskstat_incr").text("written_bytes"), "it has failed");
    }

    @Test
    void hotKeysRanksColdKeysByTheirPrefix() throws IOException {
        run("HOTKEYS START METRICS 3 CPU DISK WRITE COUNT 2");
        run("GET hot; ".repeat(50) + "GET SESSION; " + "HSET CART item x; HSET CART count 2; ".repeat(5) + "GET hot");
        String result = run("HOTKEYS GET");
        for (String first : List.of(
                "\nby-disk-wait-us\r\n\\S+\r\n\\S+\r\n(cart|session):\\d+\r\n",
                "prefixes-by-disk-wait-us\r\n\\S+\r\n\\S+\r\n(cart|session):\\*\r\n",
                "prefixes-by-written-bytes\r\n\\*2\r\n\\S+\r\ncart:\\*\r\n")) {
            assertTrue(Pattern.compile(first).matcher(result).find(), result);
        }
        assertFalse(result.substring(result.indexOf("by-disk-wait-us"), result.indexOf("by-written"))
                .contains("hot"));
        assertTrue(run("HOTKEYS START METRICS 5 CPU DISK").contains("<= 4"));
        assertTrue(run("HOTKEYS START METRICS 2 DISK DISK").contains("DISK defined more than once"));
    }

    @Test
    void privateSessionsLeaveTheSharedOneAloneAndEndWithTheirConnections() throws IOException {
        run("HOTKEYS START METRICS 1 NET; GET hot");
        List<RawClient> tools = new ArrayList<>();
        for (int i = 0; i <= HotKeySessions.MAX_PRIVATE; i++) {
            tools.add(new RawClient(cold.port()));
            String reply = tools.get(i).call("HOTKEYS START METRICS 1 DISK PRIVATE".split(" "));
            assertEquals(i < HotKeySessions.MAX_PRIVATE, reply.equals("+OK\r\n"), reply);
        }
        RawClient tool = tools.get(0);
        assertFalse(tool.call("HOTKEYS", "GET").contains("by-net-bytes"));
        tool.call("HOTKEYS", "STOP");
        tool.call("HOTKEYS", "RESET");
        assertEquals(HotKeySessions.MAX_PRIVATE - 1, info().number("hotkeys_private_sessions"));
        tool.send("HOTKEYS START METRICS 1 DISK PRIVATE\r\n"); // it leaves without the reply
        for (RawClient each : tools) {
            each.close();
        }
        try (RespClient observer = new RespClient(cold.port())) {
            await("they have left", () -> info().number("connected_clients") == 2);
            awaitInfo(observer, "hotkeys_private_sessions:0");
        }
        assertEquals(1, info().number("hotkeys-tracking-active"));
        assertTrue(run("HOTKEYS GET").contains("\r\nhot\r\n"));
    }
}
