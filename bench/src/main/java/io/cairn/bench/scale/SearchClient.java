package io.cairn.bench.scale;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.report.ProgressOutput;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import redis.clients.jedis.Jedis;

/**
 * A connection that defines indexes and checks results, outside the measured load.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class SearchClient implements AutoCloseable {
    private static final int POLL_MILLIS = 200;

    private final Jedis jedis;

    SearchClient(ServerProcess server) {
        jedis = server.client();
    }

    /** Returns FT.SEARCH for ten results, with further options that are separated by spaces. */
    static byte[][] search(String index, String query, String options) {
        return Stream.concat(Stream.of("FT.SEARCH", index, query), Stream.of(("LIMIT 0 10 " + options).split(" ")))
                .map(word -> ascii(word))
                .toArray(byte[][]::new);
    }

    static String text(Object reply) {
        return reply instanceof byte[] bytes ? new String(bytes, StandardCharsets.ISO_8859_1) : reply.toString();
    }

    Object call(byte[]... command) {
        return jedis.sendCommand(() -> command[0], Arrays.copyOfRange(command, 1, command.length));
    }

    /** Sends a command whose arguments are separated by spaces. */
    Object call(String command) {
        return call(Stream.of(command.split(" ")).map(word -> ascii(word)).toArray(byte[][]::new));
    }

    /** Returns the keys in the reply to a search. */
    List<String> keys(byte[]... search) {
        return ((List<?>) call(search))
                .stream()
                        .filter(byte[].class::isInstance)
                        .map(SearchClient::text)
                        .toList();
    }

    boolean has(String index) {
        return ((List<?>) call("FT._LIST")).stream().map(SearchClient::text).anyMatch(index::equals);
    }

    /** Returns a field of FT.INFO, or 0 if it is absent. */
    String info(String index, String field) {
        return info(index).getOrDefault(field, "0");
    }

    private Map<String, String> info(String index) {
        List<?> reply = (List<?>) call("FT.INFO " + index);
        Map<String, String> fields = new HashMap<>();
        for (int i = 0; i < reply.size(); i += 2) {
            fields.put(text(reply.get(i)), text(reply.get(i + 1)));
        }
        return fields;
    }

    /** Waits until an index can be searched, and checks that it has all documents. */
    void awaitReady(String index, long documents) throws IOException, InterruptedException {
        ProgressOutput progress = ProgressOutput.standard();
        Map<String, String> info = info(index);
        for (; !Objects.equals(info.get("indexing"), "0"); info = info(index)) {
            progress.status("indexing " + index + ": " + info.get("num_docs") + " of " + documents + " keys");
            if (jedis.info("search").contains("state=failed")) {
                throw new IOException("the index " + index + " has failed: " + jedis.info("search"));
            }
            Thread.sleep(POLL_MILLIS);
        }
        if (!Long.toString(documents).equals(info.get("num_docs"))) {
            throw new IOException(
                    "the index " + index + " has " + info.get("num_docs") + " of " + documents + " documents");
        }
    }

    /** Waits until all indexes are committed. */
    void awaitDurable() throws IOException, InterruptedException {
        for (String info = jedis.info("search"); info.contains("durable=0"); info = jedis.info("search")) {
            if (info.contains("_problem:")) {
                throw new IOException("an index has failed: " + info);
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    /** Waits until no segments are being merged, and no graph is being built. */
    void awaitMerges(String index) throws InterruptedException {
        while (!info(index, "cleaning").equals("0")) {
            Thread.sleep(POLL_MILLIS);
        }
    }

    @Override
    public void close() {
        jedis.close();
    }
}
