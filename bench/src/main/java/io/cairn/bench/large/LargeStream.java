package io.cairn.bench.large;

import io.cairn.bench.load.RedisBenchmark;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.report.ProgressOutput;
import io.cairn.bench.report.ResultTable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol.Command;

/**
 * Measures opening and using a very large stream, compared with a small one on the same server.
 *
 * <p><i>Confined to the main thread.</i>
 */
record LargeStream(ServerProcess server, int entries, int requests, ProgressOutput progress) {
    private static final int SMALL = 1000;
    private static final int FILLING_CLIENTS = 20;
    private static final int FILLING_PIPELINE = 100;
    private static final String KEY = "<key>";
    private static final String GROUP = "readers";

    /** A request in whose arguments {@link #KEY} is the placeholder for the stream. */
    private record Request(String name, Command command, String... words) {
        String[] of(String key) {
            return Arrays.stream(words)
                    .map(word -> word.equals(KEY) ? key : word)
                    .toArray(String[]::new);
        }
    }

    private static List<Request> requests(String middle) {
        return List.of(
                new Request("XLEN", Command.XLEN, KEY),
                new Request("XADD", Command.XADD, KEY, "*", "f", "v"),
                new Request("XRANGE of 10 from the middle", Command.XRANGE, KEY, middle, "+", "COUNT", "10"),
                new Request("XREVRANGE of 10 from the end", Command.XREVRANGE, KEY, "+", "-", "COUNT", "10"),
                new Request(
                        "XREADGROUP of 10",
                        Command.XREADGROUP,
                        "GROUP",
                        GROUP,
                        "one",
                        "COUNT",
                        "10",
                        "STREAMS",
                        KEY,
                        ">"),
                new Request("XINFO STREAM", Command.XINFO, "STREAM", KEY));
    }

    /** Loads both streams, kills and restarts the server, and measures the requests. */
    void ask(ResultTable table) throws IOException, InterruptedException {
        fill("small", SMALL);
        fill("large", entries);
        String middle;
        try (Jedis client = server.client()) {
            for (String key : List.of("small", "large")) {
                client.sendCommand(Command.XGROUP, "CREATE", key, GROUP, "0");
            }
            long first = millis(client, Command.XRANGE, "-", "+");
            long last = millis(client, Command.XREVRANGE, "+", "-");
            middle = Long.toString((first + last) / 2);
        }
        progress.status("restarting");
        server.kill();
        long started = server.start();
        table.row("server start after kill -9", "", started + " ms");
        try (Jedis client = server.client()) {
            for (Request request : requests(middle)) {
                table.row(request.name(), time(client, request, "small"), time(client, request, "large"));
            }
        }
    }

    private void fill(String key, int count) throws IOException, InterruptedException {
        progress.status("filling stream " + key);
        new RedisBenchmark(count, FILLING_CLIENTS, 1, 1)
                .run(
                        "127.0.0.1",
                        server.port(),
                        List.of("XADD", key, "*", "f", "v"),
                        1,
                        FILLING_PIPELINE,
                        rate -> progress.status("filling stream " + key + " " + rate + "/s so far"));
    }

    /** Returns the timestamp in the ID of a range's first entry. */
    private static long millis(Jedis client, Command range, String from, String to) {
        List<?> found = (List<?>) client.sendCommand(range, "large", from, to, "COUNT", "1");
        String id = new String((byte[]) ((List<?>) found.get(0)).get(0), StandardCharsets.US_ASCII);
        return Long.parseLong(id.substring(0, id.indexOf('-')));
    }

    /** Formats the latency of the first request and the median latency, in microseconds. */
    private String time(Jedis client, Request request, String key) {
        String[] words = request.of(key);
        long[] nanos = new long[requests];
        for (int i = 0; i < requests; i++) {
            long started = System.nanoTime();
            client.sendCommand(request.command(), words);
            nanos[i] = System.nanoTime() - started;
        }
        long first = nanos[0];
        Arrays.sort(nanos);
        return String.format(Locale.ROOT, "%.0f, %.0f", first / 1e3, nanos[requests / 2] / 1e3);
    }
}
