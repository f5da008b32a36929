package io.cairn.testing.server;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A client of a server with {@code maxdisk}.
 *
 * <p><i>Confined to the test's thread.</i>
 */
public record DiskCache(RespClient client) implements AutoCloseable {
    /** The limit that the tests use. */
    public static final int LIMIT = 2 << 20;

    /** The number of values that have the size of the limit. */
    public static final int CAPACITY = LIMIT / 1000;

    private static final int PIPELINE = 16;

    /** Connects to a server. */
    public DiskCache(int port) throws IOException {
        this(new RespClient(port));
    }

    /** Returns the directives of a cache with a policy. */
    public static String[] directives(String policy, String... more) {
        return Stream.concat(Stream.of("--maxdisk", "" + LIMIT, "--maxmemory-policy", policy), Stream.of(more))
                .toArray(String[]::new);
    }

    /** Returns a numeric INFO field. */
    public long number(String field) throws IOException {
        return Long.parseLong(Await.field(client.text("INFO"), field));
    }

    /** Changes a directive. */
    public void set(String directive, Object value) throws IOException {
        client.succeed("CONFIG", "SET", directive, value);
    }

    /** Sets numbered keys to 1,000 random bytes, and returns the last error or else OK. */
    public String tryFill(String prefix, int count, Object... options) throws IOException {
        Random random = new Random(prefix.hashCode());
        String result = "OK";
        for (int from = 0; from < count; from += PIPELINE) {
            int to = Math.min(count, from + PIPELINE);
            for (int i = from; i < to; i++) {
                byte[] value = new byte[1000];
                random.nextBytes(value);
                client.send(Stream.concat(Stream.of("SET", prefix + i, value), Stream.of(options))
                        .toArray());
            }
            client.flush();
            for (int i = from; i < to; i++) {
                result = client.receive() instanceof RespClient.Failure failure ? failure.message() : result;
            }
        }
        return result;
    }

    /** Like {@link #tryFill}, but accepts no error. */
    public void fill(String prefix, int count, Object... options) throws IOException {
        assertEquals("OK", tryFill(prefix, count, options));
    }

    /** Reads numbered keys, and returns how many exist. */
    public long read(String prefix, int count) throws IOException {
        Stream<String> keys = IntStream.range(0, count).mapToObj(i -> prefix + i);
        return client.list(Stream.concat(Stream.of("MGET"), keys).toArray()).stream()
                .filter(Objects::nonNull)
                .count();
    }

    /** Returns the number of keys. */
    public long keys() throws IOException {
        return (long) client.succeed("DBSIZE");
    }

    /** Waits until the size is known, and returns the uncompressed size. */
    public long awaitSize() throws IOException {
        Await.awaitInfo(client, "used_disk_counting:0");
        return number("used_disk_dataset_uncompressed");
    }

    /** Waits until the size is known, and returns the stored size after all writes so far. */
    public long settledSize(RunningServer server) throws IOException {
        awaitSize();
        Objects.requireNonNull(server.context().keyspace().liveSize()).refresh();
        return number("used_disk_dataset");
    }

    /** Counts all rows again, and returns their uncompressed size. */
    public long recount() throws IOException {
        long limit = number("maxdisk");
        set("maxdisk", 0);
        set("maxdisk", limit);
        return awaitSize();
    }

    /** Waits until the size is within the limit. */
    public void awaitLimit() throws IOException {
        awaitSize();
        await("the size is within the limit", () -> number("used_disk_dataset") <= number("maxdisk"));
    }

    /** Waits for eviction, and checks from the number of keys that the values of {@link #fill} fill the limit. */
    public void assertFull() throws IOException {
        awaitLimit();
        double share = keys() * 1000.0 / number("maxdisk");
        assertTrue(share > 0.85 && share < 1.05, "the values take " + share + " of the limit");
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
