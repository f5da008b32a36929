package io.cairn.server.search.index;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.threads.TaskScheduler;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The index {@code docs} of one server, on the hashes {@code doc:N} with a colour and a text. */
final class Docs extends Endpoint {
    static final Object[] CREATE = "FT.CREATE docs PREFIX 1 doc: SCHEMA colour TAG text TEXT".split(" ", -1);

    static final String INDEXER = "search-indexer";
    static final String UPKEEP = "search-upkeep";

    private static final int PIPELINE = 500;

    private final IntSupplier port;
    private final Supplier<RunningServer> server;
    private final Path directory;

    Docs(Node node) {
        this.port = node::port;
        this.server = node::server;
        this.directory = node.directory();
    }

    Docs(RunningServer server) {
        this.port = server::port;
        this.server = () -> server;
        this.directory = server.directory();
    }

    TaskScheduler scheduler() {
        return server.get().scheduler();
    }

    /** Returns the reply to a command whose arguments are separated by spaces. */
    String line(String command) throws IOException {
        return reply((Object[]) command.split(" ", -1));
    }

    /** Returns the directories of the indexes. */
    List<Path> directories() throws IOException {
        try (Stream<Path> all = Files.list(directory.resolve("search"))) {
            return all.sorted().toList();
        }
    }

    @Override
    public int port() {
        return port.getAsInt();
    }

    @Override
    public boolean isRunning() {
        return true;
    }

    static void assertContains(String part, String text) {
        assertTrue(text.contains(part), text);
    }

    static Object[] counting(String colour) {
        return new Object[] {"FT.SEARCH", "docs", "@colour:{" + colour + "}", "LIMIT", 0, 0};
    }

    Docs create() throws IOException {
        text(CREATE);
        return this;
    }

    /** Writes the keys from {@code from} up to {@code to}. Their text is too long for the packed encoding. */
    Docs write(int from, int to, String colour) throws IOException {
        try (RespClient client = connect()) {
            for (int first = from; first < to; first += PIPELINE) {
                int end = Math.min(to, first + PIPELINE);
                for (int i = first; i < end; i++) {
                    client.send("HSET", "doc:" + i, "colour", colour, "text", "word" + i + " some filler".repeat(6));
                }
                client.flush();
                for (int i = first; i < end; i++) {
                    Object reply = client.receive();
                    assertFalse(reply instanceof RespClient.Failure, () -> String.valueOf(reply));
                }
            }
        }
        return this;
    }

    /** Asserts the number of matches, without waiting for anything but the reply. */
    void assertCount(long expected, String colour) throws IOException {
        assertEquals("[" + expected + "]", reply(counting(colour)), colour);
    }

    long number(String field) throws IOException {
        return Long.parseLong(Await.field(text("INFO", "search"), field));
    }

    /** Waits until the index is committed, and its files have all keys. */
    Docs awaitIndexed() throws IOException {
        scheduler().awaitIdle(INDEXER);
        scheduler().awaitIdle(UPKEEP);
        assertContains("durable=1,pending_keys=0", text("INFO", "search"));
        return this;
    }

    /** Like {@link #awaitIndexed}, for another process or an index that is waiting for a retry. */
    Docs pollIndexed() throws IOException {
        awaitAll(List.of("state=ready", "durable=1,pending_keys=0"), "INFO", "search");
        return this;
    }

    /** Asserts how often the index has been built from the keyspace since the start. */
    void assertBuilds(long expected) throws IOException {
        assertEquals(expected, number("search_builds"));
    }

    /** Waits until this replica has applied the whole WAL of a primary. */
    void awaitInSyncWith(Endpoint primary) throws IOException {
        Await.awaitInSync(primary::info, this::info);
    }
}
