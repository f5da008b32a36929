package io.cairn.server.heap.paths;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.LiveDirectory;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Several keys with one {@link SampleValue} of one size, the servers under test, and the larger ones that supply the keys. */
final class Trial implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Trial.class);

    /** Each of them alone may have nearly half of the heap. */
    static final int CALLERS = 4;

    static final List<String> KEYS = List.of("{k}0", "{k}1", "{k}2");

    /** A refusal for lack of heap must name its cause. */
    private static final Pattern REFUSAL =
            Pattern.compile("too big request|write batch too large|heap|memory-budget|not enough memory");

    private static final Program LARGE = Program.CAIRN.withOptions("-Xmx2g");

    final SampleValue value;
    final int size;
    private final Testbed testbed;
    private final Program program;
    private final HeapAudit audit = new HeapAudit();
    private final List<Node> subjects = new ArrayList<>();
    private final List<Node> others = new ArrayList<>();
    private @Nullable Node cairn;
    private @Nullable Node redis;
    private @Nullable String digest;

    interface Caller<T> {
        T call(int index) throws IOException;
    }

    Trial(Testbed testbed, Program program, SampleValue value, int size) {
        this.testbed = testbed;
        this.program = program;
        this.value = value;
        this.size = size;
    }

    void step(Object name) {
        String step = value + " of " + (size >> 20) + " MB, " + name;
        LOG.info("{}", step);
        audit.step(step);
    }

    /** Adds a server under test, which is not started yet. */
    Node add(String... directives) throws IOException {
        Node node = testbed.add(program, "--save", "", "--repl-diskless-sync-delay", "0")
                .with(directives);
        subjects.add(node);
        return node;
    }

    /** Starts an empty server that has no lack of memory. */
    Node startLarge(boolean isRedis) throws IOException {
        Node node = isRedis
                ? testbed.add(Program.peer(PeerServer.REDIS_8_6), "--appendonly", "no")
                : testbed.add(LARGE, "--save", "", "--repl-diskless-sync-delay", "0");
        others.add(node);
        return node.with("--client-output-buffer-limit", "replica 0 0 0").start();
    }

    Node fill(Node node) throws IOException {
        for (String key : KEYS) {
            node.text(value.write(key, size));
        }
        return node;
    }

    /** Returns a large Cairn that has the keys. */
    Node cairn() throws IOException {
        cairn = cairn == null ? fill(startLarge(false)) : cairn;
        return cairn;
    }

    /** Returns a Redis that has the keys, or a Cairn if Redis lacks their type. */
    Node source() throws IOException {
        redis = redis == null && value.isInRedis() ? fill(startLarge(true)) : redis;
        return redis == null ? cairn() : redis;
    }

    static Path save(Node node) throws IOException {
        node.text("SAVE");
        return node.directory().resolve("dump.rdb");
    }

    Path newFile() throws IOException {
        return Files.createTempFile(testbed.directory(), "data", "");
    }

    void assertHasKeys(Node node) throws IOException {
        assertHasKeys(save(node));
    }

    void assertHasKeys(Path rdb) throws IOException {
        digest = digest == null ? digest(save(source())) : digest;
        assertEquals(digest, digest(rdb), "the digest of the keys");
    }

    private static String digest(Path rdb) {
        return CommandRun.of("rdb", "digest", "--json", rdb)
                .exited(0)
                .json()
                .get("digest")
                .getAsString();
    }

    /** Returns whether a reply is a success. Otherwise it must be a refusal. */
    static boolean isAccepted(@Nullable Object reply) {
        return !(reply instanceof RespClient.Failure failure) || refused(failure.message());
    }

    /** Asserts that a text names the lack of heap, and returns false. */
    static boolean refused(String text) {
        assertTrue(REFUSAL.matcher(text).find() && !text.contains("OutOfMemoryError"), text);
        return false;
    }

    /** Waits until a replica has all writes, or has stopped or refused its snapshot, and returns whether it has them. */
    static boolean follows(Node replica, Node primary) throws IOException {
        String end = primary.field("master_repl_offset");
        Await.await("the replica", () -> {
            assertTrue(replica.isRunning());
            return hasStopped(replica)
                    || (replica.field("master_link_status").equals("up")
                            && Long.parseLong(replica.field("slave_repl_offset")) >= Long.parseLong(end));
        });
        return !hasStopped(replica) || refused(replica.log());
    }

    private static boolean hasStopped(Node replica) throws IOException {
        return !replica.field("apply_stopped_reason").isEmpty() || replica.log().contains("raise memory-budget");
    }

    /** Runs callers at once, and returns their results. */
    static <T> List<T> inParallel(int count, Caller<T> caller) throws IOException {
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<T>> calls = IntStream.range(0, count)
                    .mapToObj(index -> threads.submit(() -> caller.call(index)))
                    .toList();
            List<T> results = new ArrayList<>();
            for (Future<T> call : calls) {
                results.add(call.get());
            }
            return results;
        } catch (ExecutionException | InterruptedException e) {
            throw new IOException(e);
        }
    }

    /** Kills a server, which must have survived until now unless it has refused to start. */
    void kill(Node node) throws IOException {
        if (node.isAlive() && program.equals(HeapAudit.PROGRAM)) {
            audit.examine(node);
        }
        boolean isExhausted = node.log().contains("OutOfMemoryError");
        node.kill();
        assertTrue(!isExhausted, () -> node + " has exhausted its heap");
    }

    /** Kills a server that is no longer needed, and frees its disk space. */
    void discard(Node node) throws IOException {
        subjects.remove(node);
        kill(node);
        delete(node);
    }

    private static void delete(Node node) throws IOException {
        for (Path file : LiveDirectory.files(node.directory())) {
            Files.delete(file);
        }
    }

    /** Kills all servers, and fails if the audit has found anything. */
    @Override
    public void close() throws IOException {
        for (Node node : others) {
            node.kill();
            delete(node);
        }
        for (Node node : List.copyOf(subjects)) {
            discard(node);
        }
        assertEquals("", String.join("\n", audit.findings()));
    }
}
