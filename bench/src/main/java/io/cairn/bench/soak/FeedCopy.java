package io.cairn.bench.soak;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.Poll;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.report.Text;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.params.ScanParams;
import redis.clients.jedis.resps.ScanResult;

/**
 * A copy of some keys in a real Redis, which is built from the snapshot and the change feed of {@code cairn changes}. Any
 * break of the feed is a failure, because the nodes discard no committed write.
 *
 * <p><i>Confined to the main thread</i>, except for the thread that applies the output of the tool.
 */
final class FeedCopy implements AutoCloseable {
    /** A twentieth of the keys, of all types but JSON, which Redis lacks. The tag of the hottest keys ends in 60. */
    private static final String PATTERN = "{*[4-8]0}[HLSZ]*";

    private static final Poll POLL = new Poll(900, 200);

    private final Path launcher;
    private final ServerProcess redis;
    private final Path messages;
    private final Consumer<String> failures;
    private final AtomicLong transactions = new AtomicLong();
    private volatile @Nullable String position;
    private @Nullable Process tool;
    private @Nullable Thread applier;

    FeedCopy(Fleet fleet, Path launcher, Consumer<String> failures) throws IOException, InterruptedException {
        this.launcher = launcher;
        this.redis = fleet.start(Product.peer("redis-8.6"));
        this.messages = fleet.scratch().path().resolve("changes.log");
        this.failures = failures;
    }

    /** Kills the tool if it is running, and starts it on a node: at the last applied position, or else with a snapshot. */
    void restart(ServerProcess node) throws IOException, InterruptedException {
        stop();
        start(node);
        Process started = Objects.requireNonNull(tool);
        POLL.await("the snapshot of the change feed", () -> position != null || !started.isAlive());
    }

    private void start(ServerProcess node, String... options) throws IOException {
        List<String> command =
                new ArrayList<>(List.of(launcher.toString(), "changes", "-p", "" + node.port(), "--match", PATTERN));
        String from = position;
        command.addAll(from == null ? List.of("--snapshot") : List.of("--from", from));
        command.addAll(List.of(options));
        Process started = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.appendTo(messages.toFile()))
                .start();
        tool = started;
        applier = new Thread(() -> apply(started), "soak-feed");
        applier.setDaemon(true);
        applier.start();
    }

    private void stop() throws InterruptedException {
        if (tool != null && applier != null) {
            if (!tool.isAlive()) {
                failures.accept("cairn changes has exited with status " + tool.exitValue() + "; see " + messages);
            }
            tool.toHandle().destroyForcibly(); // which leaves its output to be read
            applier.join();
        }
    }

    private void apply(Process source) {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        try (InputStream in = source.getInputStream();
                Jedis client = redis.client()) {
            for (int next = in.read(); next >= 0; next = in.read()) { // A kill can cut off the last line.
                if (next == '\n') {
                    apply(
                            JsonParser.parseString(line.toString(StandardCharsets.US_ASCII))
                                    .getAsJsonObject(),
                            client);
                    line.reset();
                } else {
                    line.write(next);
                }
            }
        } catch (IOException | RuntimeException e) {
            failures.accept("applying the change feed: " + e);
        }
    }

    private void apply(JsonObject line, Jedis client) {
        if (line.get("type").getAsString().equals("snapshot-begin")) {
            client.flushAll();
        }
        for (JsonElement command : line.has("commands") ? line.getAsJsonArray("commands") : new JsonArray()) {
            byte[][] args = command.getAsJsonObject().getAsJsonArray("args").asList().stream()
                    .map(FeedCopy::bytes)
                    .toArray(byte[][]::new);
            client.sendCommand(() -> args[0], Arrays.copyOfRange(args, 1, args.length));
        }
        if (line.has("position")) {
            position = line.get("position").getAsString();
        }
        if (line.get("type").getAsString().equals("transaction")) {
            transactions.incrementAndGet();
        }
    }

    private static byte[] bytes(JsonElement string) {
        return string.isJsonObject()
                ? Base64.getDecoder()
                        .decode(string.getAsJsonObject().get("base64").getAsString())
                : string.getAsString().getBytes(StandardCharsets.UTF_8);
    }

    /** Reads to the end of a primary's feed, and compares the copy with it. Returns a summary. */
    String compare(ServerProcess primary) throws IOException, InterruptedException {
        stop();
        start(primary, "--no-follow");
        Objects.requireNonNull(applier).join();
        if (Objects.requireNonNull(tool).waitFor() != 0) {
            failures.accept("cairn changes cannot read to the end of the feed; see " + messages);
        }
        try (Jedis original = primary.client();
                Jedis copy = redis.client()) {
            Set<String> keys = keys(copy);
            if (keys.isEmpty() || !keys.equals(keys(original))) {
                failures.accept("the copy from the change feed has other keys than the primary, or none");
            }
            for (String key : keys) {
                if (!contents(original, key).equals(contents(copy, key))) {
                    failures.accept("the copy from the change feed differs in " + key);
                    break;
                }
            }
            return Text.text(
                    "the change feed has delivered %,d transactions for %,d keys", transactions.get(), keys.size());
        }
    }

    private static Set<String> keys(Jedis client) {
        Set<String> keys = new TreeSet<>();
        ScanParams selection = new ScanParams().match(PATTERN).count(10_000);
        String cursor = ScanParams.SCAN_POINTER_START;
        do {
            ScanResult<String> page = client.scan(cursor, selection);
            keys.addAll(page.getResult());
            cursor = page.getCursor();
        } while (!cursor.equals(ScanParams.SCAN_POINTER_START));
        return keys;
    }

    private static List<Object> contents(Jedis client, String key) {
        Object value = switch (client.type(key)) {
            case "hash" -> {
                List<?> pairs = (List<?>) read(client, Protocol.Command.HGETALL, key);
                yield IntStream.range(0, pairs.size() / 2)
                        .mapToObj(i -> pairs.subList(2 * i, 2 * i + 2))
                        .collect(Collectors.toSet());
            }
            case "list" -> read(client, Protocol.Command.LRANGE, key, "0", "-1");
            case "set" -> Set.copyOf((List<?>) read(client, Protocol.Command.SMEMBERS, key));
            case "zset" -> read(client, Protocol.Command.ZRANGE, key, "0", "-1", "WITHSCORES");
            case "stream" -> read(client, Protocol.Command.XRANGE, key, "-", "+");
            case "string" -> read(client, Protocol.Command.GET, key);
            default -> "none";
        };
        return List.of(value, client.pexpireTime(key));
    }

    private static Object read(Jedis client, Protocol.Command command, String... arguments) {
        return comparable(client.sendCommand(command, arguments));
    }

    private static Object comparable(Object reply) {
        return reply instanceof List<?> elements
                ? elements.stream().map(FeedCopy::comparable).toList()
                : ByteBuffer.wrap((byte[]) reply);
    }

    @Override
    public void close() {
        if (tool != null) {
            tool.toHandle().destroyForcibly();
        }
    }
}
