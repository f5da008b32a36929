package io.cairn.checks.benchmarks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.bench.Main;
import io.cairn.bench.process.Program;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.report.FigureFile;
import io.cairn.bench.report.Spread;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Smoke-tests each benchmark, with counts that are too small for meaningful results. */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class RunnerIT {
    private static final String MIXES = "compare --modes disk --memory 0 --workloads none --rounds 1 --warmup 0";

    @TempDir
    Path directory;

    @Test
    void comparesAllModes() throws Exception {
        Path chart = directory.resolve("chart.svg");
        String printed =
                run("compare --modes disk,memory-wal,memory,redis,redis-memory --rounds 1 --warmup 0 --requests 5000"
                        + " --keys 1000 --clients 5 --settle 0 --latency 500 --seconds 1 --chart " + chart);
        assertTrue(printed.contains("GET and SET uniform P=1 at 500/s\n"), printed);
        String svg = Files.readString(chart);
        assertTrue(svg.contains(">p99.9<") && svg.contains(">GET P=16<") && !svg.contains("NaN"), svg);
        assertTrue(printed.contains("SET P=1\n"), printed);
        assertTrue(printed.contains("GET P=16\n"), printed);
        assertEquals(6, count(printed, "\n  memory-wal .* 1,000(?=\n)"), printed); // the keys in each table
    }

    @Test
    @Tag("full")
    void comparesCollectionWorkloads() throws Exception {
        String printed = run("compare --modes disk,redis --rounds 1 --warmup 0 --requests 5000 --clients 5 --settle 0"
                + " --pipeline 16 --elements 200,1000 --workloads incr,mset,lpush,rpop,lrange_100,sadd,spop,hset,hgetall,zadd,"
                + "zpopmin,zrange,zscore,zrank,zcount,hset_grow,sadd_grow,zadd_grow");
        assertTrue(printed.matches("(?s:.*)ZADD_GROW P=16 200\n.*\n  disk .* 0 +200\n(?s).*"), printed);
        assertTrue(printed.contains("LRANGE_100 P=16 200\n"), printed);
        assertTrue(printed.matches("(?s:.*)ZPOPMIN P=16 200\n.*\n  disk .* 5,200 +\\d{3}\n(?s).*"), printed);
        assertTrue(printed.contains("ZCOUNT P=16 1,000\n"), printed);
    }

    @Test
    @Tag("full")
    void drawsThroughputAgainstEventLoops() throws Exception {
        String printed = run("event-loops --loops 1,3 --keys 1000 --clients 2 --warmup 1 --seconds 2 --rounds 1");
        assertEquals(2, count(printed, "\n  1 +[1-9][0-9,]* +1\\.00 .*\n  3 +[1-9]"), printed); // for SET and GET
        assertTrue(Files.readString(directory.resolve("report.html")).contains("\"categories\":[\"1\",\"3\"]"));
    }

    @Test
    @Tag("full")
    void measuresRestartAfterKill() throws Exception {
        String printed = run(
                "restart --servers cairn,redis --keys 2000 --rounds 1 --write-millis 200 --baseline " + Scratch.root());
        assertTrue(printed.contains("cairn"), printed);
        assertTrue(printed.contains("baseline"), printed);
    }

    @Test
    @Tag("full")
    void killsEachServerAfterANumberOfWrites() throws Exception {
        Path figures = directory.resolve("figures.json");
        run("restart --keys 2000 --rounds 1 --write-millis 0 --writes 20000 --figures " + figures);
        Map<String, Spread> saved = FigureFile.read(figures, Spread.class);
        for (String server : List.of("cairn", "redis")) {
            Spread acknowledged = saved.get(FigureFile.name("restart", server, FigureFile.ACKNOWLEDGED));
            assertTrue(acknowledged.median() >= 20_000, saved::toString);
        }
    }

    @Test
    @Tag("full")
    void readsAndWritesDataLargerThanMemory() throws Exception {
        String printed = run(MIXES + " --keys 2000 --size 100 --seconds 1 --clients 3 --mixes read,a,b,c,d,e,f"
                + " --distributions latest --rates max,50% --pipeline 2 --settle 0");
        assertTrue(printed.contains("F latest P=2 at 50 %\n"), printed);
    }

    @Test
    @Tag("full")
    void comparesLargeDataWithAnotherCheckout() throws Exception {
        String printed =
                run(MIXES + " --pipeline 1 --keys 2000 --size 1000 --seconds 1 --clients 3 --mixes exists,expire --scan"
                        + " --distributions uniform --baseline " + System.getProperty("cairn.root"));
        assertTrue(printed.matches("(?s:.*)SCAN of all keys\n.*\n.*\n  baseline .* 2,000\n(?s).*"), printed);
        assertTrue(printed.matches("(?s).*expire uniform P=1\n.*  baseline .*"), printed);
    }

    @Test
    @Tag("full")
    void measuresManyKeysInAKeptDataset() {
        String printed = print("scale --servers cairn --memory 0 --parts keys --keys 2000 --clients 3 --seconds 1"
                + " --rounds 1 --warmup 0 --data " + directory);
        for (String row : List.of("ready after", "GET absent", "SET new", "SET existing", "GET after the SETs")) {
            assertTrue(printed.contains(row), printed);
        }
        assertTrue(Files.isDirectory(directory.resolve("cairn_string-2000x1-short")), printed);
    }

    @Test
    @Tag("full")
    void measuresAReplicaThatMakesUpOverwrites() {
        String printed = print("scale --servers cairn --memory 0 --parts catchup --keys 2000 --missed 3000");
        assertTrue(printed.contains("/s, 3,000 in"), printed);
    }

    @Test
    @Tag("full")
    void resynchronizesHashesThatClientsWrote() {
        String printed =
                print("applications --servers cairn --memory 0 --kinds hashes --parts files,partial,zipf --keys 500"
                        + " --missed-writes 200 --resync-rounds 1 --rounds 1 --clients 3 --seconds 1 --warmup 0");
        for (String row : List.of(
                "initial load", "resync of files", "keys/s, all 500 in", "writes/s, all 200 in", "zipfian mix")) {
            assertTrue(printed.contains(row), printed);
        }
    }

    @Test
    @Tag("full")
    void restartsKilledReplicasAndPrimaries() {
        String printed = print("crash --memory 0 --kinds hashes --keys 500 --cached-keys 500 --missed-writes 200"
                + " --backlog-writes 300 --rounds 1 --seconds 1 --warmup 0");
        for (String row : List.of("partial resync", "long backlog")) {
            assertEquals(3, count(printed, row), printed);
        }
        assertEquals(6, count(printed, "first five seconds"), printed);
    }

    @Test
    @Tag("full")
    void measuresBacklogsAfterATrialOfWorkers() {
        String printed = print("applications --memory 0 --kinds counters --parts backlog,lagging --keys 100"
                + " --backlog-writes 300 --lag-bytes 10000 --resync-rounds 1 --clients 3 --warmup 1");
        assertEquals(3, count(printed, "trial of"), printed);
        assertEquals(2, count(printed, "round of long backlog"), printed);
        assertEquals(1, count(printed, "round of lagging restart"), printed);
    }

    @Test
    @Tag("full")
    void comparesAllKindsOfApplicationDataWithKvrocks() {
        String printed = print("applications --memory 0 --parts partial,uniform,hot --keys 500 --missed-writes 200"
                + " --hot-keys 10 --hot-sizes 12000 --resync-rounds 1 --rounds 1 --clients 3 --seconds 1 --warmup 0");
        assertEquals(9 * 3 + 2, count(printed, "ratio to kvrocks"), printed);
    }

    @Test
    @Tag("full")
    void estimatesAnUnfinishedResyncOfADatasetOfTheBaseline() {
        String arguments = "applications --servers cairn --memory 0 --kinds streams --keys 20000 --written-by "
                + Scratch.root() + " --data " + directory;
        assertTrue(print(arguments + " --prepare").contains("initial load"));
        String printed = print(arguments + " --parts partial --resync-rounds 1 --resync-limit 5"
                + " --directive repl-full-sync-max-bytes-per-second=1mb");
        assertTrue(printed.contains("ESTIMATED at the time limit") && printed.contains("omitted"), printed);
        assertFalse(printed.contains("initial load"), printed);
    }

    @Test
    @Tag("full")
    void measuresOverwritesAfterALoadWithSet() {
        String printed = print("scale --servers cairn --memory 0 --parts overwrites --overwritten-keys 2000"
                + " --write-seconds 1 --clients 3 --seconds 1");
        assertTrue(printed.matches("(?s).*warm-up 2.*period of 1 s.*steady state[^\\n]* B written.*Zipf.*"), printed);
    }

    @Test
    @Tag("full")
    void sustainsUpdatesOfTextBesideKvrocks() {
        String printed = print("sustained --memory 0 --keys 500 --rounds 2 --write-seconds 1 --seconds 1 --warmup 0");
        assertEquals(8, count(printed, "\\| round "), printed);
        assertEquals(4, count(printed, "bytes written per byte of updates"), printed);
        assertEquals(4, count(printed, "mix without pipelines .* p99"), printed);
    }

    @Test
    @Tag("full")
    void readsTextWithVariantsThatShareTheDataset() {
        String printed = print("sustained --servers cairn --memory 0 --keys 500 --kinds sessions --workloads reads"
                + " --seconds 1 --warmup 0 --variant other=-Dunused=1,appendfsync=no --data " + directory);
        assertEquals(2, count(printed, "\\| reads .* ratio to other"), printed);
        assertEquals(0, count(printed, "\\| mix "), printed);
        assertEquals(
                List.of("cairn_text-sessions-500"), List.of(directory.toFile().list()));
    }

    @Test
    @Tag("full")
    void overwritesTextInPassesBesideKvrocks() {
        String printed = print("steady-state --memory 0 --keys 500 --passes 2 --warmup 0");
        assertEquals(4, count(printed, "\\| pass .* bytes written per byte of updates"), printed);
    }

    @Test
    @Tag("full")
    void kvrocksStartsEachFullResyncWithoutAnOldCheckpoint() {
        String printed = print("applications --servers kvrocks --memory 0 --kinds hashes --parts partial --keys 500"
                + " --missed-writes 100 --resync-rounds 2 --warmup 0");
        assertEquals(2, count(printed, "round of full resync"), printed);
    }

    @Test
    @Tag("full")
    void measuresSearchAndKeepsTheIndex() {
        String printed = print(
                "search --servers cairn --memory 0 --documents 5000 --small-documents 5000 --clients 2"
                        + " --vectors 3000 --dimensions 16 --ef-runtime 40 --expiring-keys 100 --indexes 3 --seconds 1 --warmup 0");
        assertEquals(1, count(printed, "(build|queries) \\| FT.CREATE"), printed);
        for (String row : List.of(
                "ratio to Lucene alone",
                "two tags, SORTBY",
                "HSET and FT.SEARCH",
                "range, 2 clients",
                "recall",
                "ratio of SET p99",
                "ratio of EXPIRE rates",
                "3 answer after",
                "two tags, cached")) {
            assertTrue(printed.contains(row), printed);
        }
    }

    @Test
    @Tag("full")
    void reportsTheWritesAndFailoversOfAGroup() throws Exception {
        String printed = Program.run(
                        Scratch.root().resolve("bin/cairn-bench"), "report", "--steps", "group", "--trial", directory)
                .orThrow();
        assertTrue(printed.contains("step group: completed"), printed);
        String data = Files.readString(directory.resolve("docs/reference/benchmarks.json"));
        assertTrue(data.contains("\"kill -9 / cairn / lost writes\": [0, 0, 0]"), data);
    }

    @ParameterizedTest
    @CsvSource({
        "reads, reads",
        "'latency-sessions,latency-hashes', fixed rate",
        "changes, feed (backlog|consumers)",
        "delete, deletion"
    })
    @Tag("full")
    void stepsFillEveryCellOfTheirTables(String steps, String sections) throws Exception {
        Program.run(Scratch.root().resolve("bin/cairn-bench"), "report", "--steps", steps, "--trial", directory)
                .orThrow();
        String tables = Pattern.compile("(?s)report: " + sections + " -->.*?report: end")
                .matcher(Files.readString(directory.resolve("bench/RESULTS.md")))
                .results()
                .map(MatchResult::group)
                .collect(Collectors.joining());
        assertTrue(tables.contains("|---|"), tables);
        assertFalse(tables.contains("not measured"), tables);
    }

    @Test
    @Tag("full")
    void comparesTheCostOfCommands() {
        String printed = print("commands --window-millis 1 --memory-budget 1gb");
        assertTrue(printed.contains("87 workloads without +: geometric mean "), printed);
    }

    @Test
    @Tag("full")
    void measuresTheShareOfEachLock() {
        String printed =
                print("locks --memory 0 --parts cached,hashes --keys 16000 --pipelines 1 --seconds 3 --warmup 0");
        assertTrue(printed.contains("% CommitLock.wal"), printed);
    }

    @Test
    void refusesUnknownMode() {
        CommandLine line = Main.commandLine().setErr(new PrintWriter(new StringWriter()));
        assertEquals(2, line.execute("compare", "--modes", "tape"));
    }

    @Test
    void refusesOptionsThatWouldHaveNoEffect() {
        for (String arguments : List.of(
                "compare --rates 1000",
                "applications --rounds 0",
                "crash --rounds 0",
                "group --rounds 0",
                "sustained --rounds 0",
                "steady-state --passes 0",
                "latency --rate 0",
                "delete --rounds 0",
                "locks --pipelines 0",
                "report --steps unknown",
                "report --render --steps group",
                "applications --hot-sizes 50",
                "commands --workloads unknown",
                "event-loops --loops 0",
                "event-loops --mode redis",
                "compare --seconds 20 --requests 1000",
                "compare --seconds 20 --workloads none --mixes read --rates 50%",
                "compare --modes redis --baseline other")) {
            CommandLine line = Main.commandLine().setErr(new PrintWriter(new StringWriter()));
            assertEquals(2, line.execute(arguments.split(" ")), arguments);
        }
    }

    /** A run of a minute is too short for a verdict on resource usage, which needs a memory limit. */
    @ParameterizedTest
    @ValueSource(strings = {"--search", "--search --group"})
    @Tag("full")
    void soaksThreeNodes(String options) {
        String printed = print("soak --minutes 1 --memory 0 --heap 256m --ratio 0.02 --rate 20 " + options);
        assertTrue(printed.contains("indexes: [[documents, 400, versions, "), printed);
    }

    private static String print(String arguments) {
        StringWriter out = new StringWriter();
        int status = Main.commandLine().setOut(new PrintWriter(out)).execute(arguments.split(" "));
        assertEquals(0, status, out.toString());
        return out.toString();
    }

    private String run(String arguments) throws Exception {
        Path report = directory.resolve("report.html");
        String printed = print(arguments + " --out " + report);
        String page = Files.readString(report);
        assertTrue(page.contains("new Chart("), "the page draws charts");
        assertFalse(page.contains("@DATA@") || page.contains("@LIBRARY@"), "the page is filled in");
        assertFalse(page.contains("src=\"http"), "the page needs no network");
        return printed;
    }

    private static int count(String text, String part) {
        return text.split(part, -1).length - 1;
    }
}
