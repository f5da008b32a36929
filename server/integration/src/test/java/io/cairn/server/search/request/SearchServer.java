package io.cairn.server.search.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.cairn.platform.time.Clock;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.Latin1;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A server with a client and a clock that a test can advance.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class SearchServer implements AutoCloseable {
    final RunningServer server;
    private final AtomicLong aheadMillis = new AtomicLong();
    private final RemoteSubject client;

    SearchServer(String... directives) {
        Clock clock = new Clock() {
            @Override
            public long wallMillis() {
                return wallMicros() / 1000;
            }

            @Override
            public long wallMicros() {
                return Clock.SYSTEM.wallMicros() + 1000 * aheadMillis.get();
            }

            @Override
            public long monotonicNanos() {
                return Clock.SYSTEM.monotonicNanos() + TimeUnit.MILLISECONDS.toNanos(aheadMillis.get());
            }
        };
        try {
            Stream<String> patient = Stream.of("--search-timeout", Integer.toString(Await.PATIENCE_MILLIS));
            server = RunningServer.start(
                    clock, Stream.concat(patient, Stream.of(directives)).toArray(String[]::new));
            client = connect();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    RemoteSubject connect() throws IOException {
        return new RemoteSubject(server.port());
    }

    void advance(long millis) {
        aheadMillis.addAndGet(millis);
    }

    /** Returns the words of a line, with each {@code ?} replaced by the next value. */
    static String[] words(String line, Object... values) {
        int[] next = {0};
        return Arrays.stream(line.split(" "))
                .map(word -> word.equals("?") ? values[next[0]++].toString() : word)
                .toArray(String[]::new);
    }

    Object call(String line, Object... values) {
        return client.call(words(line, values));
    }

    /** Returns a reply as text in which bulk strings have no mark. */
    String text(String line, Object... values) {
        return call(line, values).toString().replaceAll("(?<=^|\\[|, )\\$", "");
    }

    void succeed(String line, Object... values) {
        String reply = call(line, values).toString();
        assertFalse(reply.startsWith("-"), reply);
    }

    /** Creates an index and waits for its build, which would index the next writes in the order of their keys. */
    void create(String index, String definition) {
        succeed("FT.CREATE " + index + " " + definition);
        succeed("FT.SEARCH ? * LIMIT 0 0", index);
    }

    void fill(int count, IntFunction<String[]> command) {
        for (int from = 0; from < count; from += 500) {
            client.pipeline(IntStream.range(from, Math.min(count, from + 500))
                            .mapToObj(command)
                            .toList())
                    .forEach(reply -> assertFalse(reply.toString().startsWith("-"), reply.toString()));
        }
    }

    /** Returns all matching keys in their order, separated by spaces. */
    String keys(String index, String query, String options, Object... values) {
        List<Object> all = new ArrayList<>(List.of(query));
        all.addAll(List.of(values));
        Object reply = call(("FT.SEARCH " + index + " ? NOCONTENT LIMIT 0 10000 " + options).strip(), all.toArray());
        List<?> found = assertInstanceOf(List.class, reply, reply::toString);
        assertEquals(found.size() - 1L, found.get(0), query);
        return found.stream().skip(1).map(key -> key.toString().substring(1)).collect(Collectors.joining(" "));
    }

    /** Returns a value of FT.INFO. */
    Object info(String index, String name) {
        List<?> fields = (List<?>) call("FT.INFO " + index);
        return fields.get(fields.indexOf("+" + name) + 1);
    }

    /** Waits until the indexer has written all documents of an index to its files. */
    void awaitFiles(String index) throws IOException {
        server.scheduler().awaitIdle("search-indexer");
        assertEquals(0L, info(index, "num_docs_pending"));
    }

    static String blob(float... vector) {
        ByteBuffer bytes = ByteBuffer.allocate(Float.BYTES * vector.length).order(ByteOrder.LITTLE_ENDIAN);
        bytes.asFloatBuffer().put(vector);
        return Latin1.text(bytes.array());
    }

    @Override
    public void close() throws IOException {
        try (server) {
            client.close();
        }
    }
}
