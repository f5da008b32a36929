package io.cairn.server.rdb;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.cairn.engine.entry.ValueType;
import io.cairn.snapshot.RdbFile;
import io.cairn.snapshot.rdb.RdbHeader;
import io.cairn.snapshot.rdb.RdbWriteOptions;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code cairn rdb report} on each kind of source. */
final class ReportIT {
    @TempDir
    private Path directory;

    private static byte[] bytes(String text) {
        return text.getBytes(ISO_8859_1);
    }

    private Path save(String name, RdbFile.Content content) throws IOException {
        RdbFile.save(directory, name, new RdbHeader(1, 1, null), RdbWriteOptions.FILE, content);
        return directory.resolve(name);
    }

    private static CommandRun report(Object... args) {
        return CommandRun.of(
                Stream.concat(Stream.of("rdb", "report"), Stream.of(args)).toArray());
    }

    /** The report without what depends on the kind of source. */
    private static JsonObject contents(CommandRun run) {
        JsonObject report = run.exited(0).json();
        report.remove("sources");
        report.remove("largest_keys"); // of keys with equal sizes, the first are listed
        report.remove("estimate");
        return report;
    }

    private static List<String> values(JsonArray objects, String name) {
        return objects.asList().stream()
                .map(each -> each.getAsJsonObject().get(name).getAsString())
                .toList();
    }

    @Test
    void addsUpShardsByTypeAndPrefix() throws IOException {
        Path a = save("a.rdb", file -> {
            for (int i = 0; i < 100; i++) {
                file.string(0, bytes("user:" + i + ":name"), i < 10 ? 4_000_000_000_000L : -1, new byte[100]);
            }
            file.string(0, bytes("expired"), 5, new byte[1]);
        });
        Path b = save("b.rdb", file -> {
            file.library(bytes("#!lua name=lib\nredis.register_function('f', function() return 1 end)"));
            file.begin(20, bytes("queue"), -1, ValueType.LIST, 1000);
            for (int i = 0; i < 1000; i++) {
                file.element(new byte[100]);
            }
            file.end();
        });
        JsonObject report = report("--json", directory, a).exited(0).json();
        assertEquals(
                List.of(101, 10, 1, 1),
                Stream.of("keys", "expiring_keys", "expired_keys", "libraries")
                        .map(name -> report.get(name).getAsInt())
                        .toList());
        assertEquals(List.of("list", "string"), values(report.getAsJsonArray("types"), "type"));
        assertEquals(List.of("1", "100"), values(report.getAsJsonArray("types"), "keys"));
        assertEquals(List.of("queue", "user:"), values(report.getAsJsonArray("prefixes"), "prefix"));
        assertEquals(
                values(report.getAsJsonArray("types"), "bytes"), values(report.getAsJsonArray("prefixes"), "bytes"));
        JsonObject largest = report.getAsJsonArray("largest_keys").get(0).getAsJsonObject();
        assertEquals(1000, largest.get("elements").getAsInt());
        assertEquals(100_000, largest.get("bytes").getAsDouble(), 30_000);
        assertEquals(21, report.getAsJsonObject("estimate").get("databases").getAsInt());
        assertEquals(
                935, report.getAsJsonObject("estimate").get("head_table_bytes").getAsInt());
        String text = report(a, b).exited(0).out();
        assertTrue(text.contains("\nuser:*:name  100 ") && text.contains("at least 512mb"), text);
    }

    @Test
    void listsWhatCannotBeLoadedAndTheMemoryForLargeValues() throws IOException {
        Path module = Files.write(
                directory.resolve("module.rdb"),
                bytes("REDIS0009\u00fe\0\7\2ts\u0081L\u00c4\u0083\u00f80Et\0\2\1\0\u00ff" + "\0".repeat(8)));
        Path other = save("other.rdb", file -> {
            file.string(0, new byte[(1 << 20) + 1], -1, new byte[1]);
            file.string(0, bytes("large"), -1, new byte[30 << 20]);
            file.string(1, bytes("elsewhere"), -1, new byte[1]);
        });
        Path config = Files.writeString(directory.resolve("conf"), "cluster-enabled yes");
        JsonObject report =
                report("--json", "--config", config, module, other).exited(3).json();
        String reasons = String.join("\n", values(report.getAsJsonArray("unloadable"), "reason"));
        assertTrue(reasons.matches("the type .*TMSD-DBFd\n.* name above 1 MB\n.* in cluster mode"), reasons);
        assertEquals(1, report.get("keys").getAsInt());
        assertEquals(
                768 << 20,
                report.getAsJsonObject("estimate").get("memory_budget_bytes").getAsLong());

        report().exited(2).assertOneLine("either a SOURCE");
        report("--html", module, other).exited(1).assertOneLine("would overwrite");
        report(Files.write(module, bytes("REDIS0009\u00fe\0\0\5k")))
                .exited(1)
                .assertOneLine("module.rdb", "ends too early");
    }

    @Test
    void thePageTreatsNamesAsTextAndLoadsNothing() throws IOException {
        List<String> names = List.of(
                "<script>alert(1)</script>",
                "\"><img src=x onerror=alert(1)>:a",
                "' onclick='x",
                "&lt;",
                "\u00ff\0\u001b[2J",
                "");
        Path dump = save("<i>.rdb", file -> {
            for (String name : names) {
                file.string(0, bytes(name), -1, new byte[100]);
            }
        });
        Path page = directory.resolve("report.html");
        assertFalse(report("--html", page, dump).exited(0).out().contains("\u001b"));
        String html = Files.readString(page);
        String body = html.substring(html.indexOf("<body>"));
        Set<String> tags = Pattern.compile("<[^>]*>")
                .matcher(body)
                .results()
                .map(tag -> tag.group().replaceAll("^</?|( (id|style|title)=\"[^\"]*\")*>$", ""))
                .collect(Collectors.toSet());
        assertEquals(Set.of("body", "html", "h1", "h2", "p", "table", "tr", "th", "td", "div", "b"), tags);
        assertTrue(body.contains("<b>&#60;script&#62;alert(*)&#60;/script&#62;</b>"), body);
        assertTrue(body.contains("<td>&#60;script&#62;alert(1)&#60;/script&#62;</td>"), body);
        assertTrue(body.contains("&#38;lt;") && body.contains("\\xff\\x00\\x1b[2J"), body);
        assertTrue(html.contains("default-src 'none'") && !html.contains("url(") && !html.contains("http:"), html);
        report("--html", page, save("empty.rdb", file -> {})).exited(0);
    }

    private static void fill(RespClient client) throws IOException {
        client.succeed(
                "EVAL",
                "for i = 1, 3000 do redis.call('set', 'k:' .. i, string.rep(i, 100)) redis.call('zadd', 'z', i, i) end return 1",
                0);
        client.succeed("XADD", "stream", "1-1", "field", "value");
    }

    private static List<String> cacheCounters(RespClient client) throws IOException {
        List<String> counters = client.text("INFO", "everything")
                .lines()
                .filter(line -> line.matches("\\w*(row|block)_cache_(hits|misses):.*"))
                .toList();
        assertEquals(4, counters.size(), counters::toString);
        return counters;
    }

    @Test
    void reportsTheSameOnRedisCairnItsDirectoryAndItsBackup() throws IOException {
        JsonObject expected;
        try (RedisProcess redis = RedisProcess.start(directory, "--repl-diskless-sync-delay", "0");
                RespClient client = redis.client()) {
            fill(client);
            client.succeed("SAVE");
            expected = contents(report("--json", directory.resolve("dump.rdb")));
            assertEquals(3002, expected.get("keys").getAsInt());
            assertEquals(expected, contents(report("--json", "-p", redis.port())));
        }
        Path data = directory.resolve("data");
        Path archive = directory.resolve("archive");
        CommandRun.of("load", "--dir", data, directory.resolve("dump.rdb")).exited(0);
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            client.succeed("GET", "k:1");
            assertEquals(expected, contents(report("--json", "-p", server.port())));
            // These tasks read blocks in every round, so a slow report would always overlap one.
            List.of("janitor", "garbage").forEach(server.scheduler()::hold);
            // The background work after a start reads blocks too, but it ends.
            Await.await("a report without any lookup in the caches", () -> {
                List<String> before = cacheCounters(client);
                report("-p", server.port()).exited(0);
                return before.equals(cacheCounters(client));
            });
            report(data).exited(1).assertOneLine("is in use");
            client.succeed("ACL", "SETUSER", "reader", "on", ">p", "+@read", "~*");
            report("-p", server.port(), "--user", "reader", "--pass", "p")
                    .exited(1)
                    .assertOneLine("NOPERM", "SYNC");
        }
        assertEquals(expected, contents(report("--json", data)));
        try (RunningServer server = RunningServer.start("--dir", data.toString(), "--archive-dir", archive.toString());
                RespClient client = new RespClient(server.port())) {
            Await.await("a base backup", () -> client.call("BACKUP", "FLUSH") instanceof Long);
            client.succeed("JSON.SET", "only in the WAL", "$", "[1]");
            client.succeed("BACKUP", "FLUSH");
            expected = contents(report("--json", "-p", server.port()));
        }
        assertEquals(3003, expected.get("keys").getAsInt());
        assertEquals(expected, contents(report("--json", data)));
        Path temporary = Files.createDirectory(directory.resolve("temporary"));
        assertEquals(expected, contents(report("--json", "--temp-dir", temporary, archive)));
        Files.delete(temporary); // fails unless it is empty
    }

    @Test
    void saysThatTheDirectoryOfTheMemoryEngineHasWritesInItsWal() throws IOException {
        Path data = Files.createDirectory(directory.resolve("data"));
        try (RunningServer server = RunningServer.start("--dir", data.toString(), "--engine", "memory");
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "k", "v");
        }
        CommandRun run = report("--json", data).exited(0);
        assertEquals(0, run.json().get("keys").getAsInt());
        assertTrue(run.messages().contains("only in its WAL"), run::toString);
    }

    @Test
    void infoHasTheSizeWithoutMaxdisk() throws IOException {
        try (RunningServer server = RunningServer.start();
                RespClient client = new RespClient(server.port())) {
            long empty = Long.parseLong(Await.field(client.text("INFO", "memory"), "used_disk_dataset"));
            fill(client);
            long filled = Long.parseLong(Await.field(client.text("INFO", "memory"), "used_disk_dataset"));
            assertTrue(empty < 200_000 && filled - empty > 1_000_000 && filled < 3_000_000, empty + " " + filled);
            assertEquals(null, server.context().keyspace().liveSize(), "commits must not track the size");
        }
    }
}
