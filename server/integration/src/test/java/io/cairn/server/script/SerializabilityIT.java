package io.cairn.server.script;

import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.types.WouldBlockStore;
import io.cairn.platform.threads.PeriodicTask;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.Seeded;
import io.cairn.testing.Variant;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.server.SlowReads;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that concurrent scripts and transactions are strictly serializable, also when they read keys that they do not name.
 *
 * <p>Each client writes only its own keys, so no common lock orders the writes by accident. A write raises the client's version: it adds the key
 * {@code n:client:version}, renames {@code at:client:version} and increments {@code v:client}. A read therefore yields either the versions of all
 * clients or, from a key count, their sum. That sum is the position of the read in any serial order, so the history can be checked without a search.
 */
@Tag("production")
final class SerializabilityIT {
    private static final int CLIENTS = 4;
    private static final int CALLS = 100;
    private static final int CONSTANT_KEYS = 2 * CLIENTS + 1;
    private static final String TAG = "{t}";
    private static final String TAG_SLOT = "15891";

    /** Runs the commands that its arguments list, each after its length; returns the last reply. */
    private static final String SCRIPT = """
            local at, reply = 1, nil
            while at <= #ARGV do
              reply = redis.call(unpack(ARGV, at + 1, at + ARGV[at]))
              at = at + ARGV[at] + 1
            end
            return reply
            """;

    private enum Mode {
        SCRIPT,
        SCRIPT_WITH_KEYS,
        TRANSACTION,
        SCRIPT_IN_TRANSACTION
    }

    /**
     * What a client has read.
     *
     * @param written the version that the same unit wrote before, or 0
     * @param versions null if only the sum is known
     * @param acknowledged the versions that were acknowledged before the request was sent
     */
    @SuppressWarnings("ArrayRecordComponent")
    private record Read(String how, int client, int written, int sum, int @Nullable [] versions, int[] acknowledged) {
        @Override
        public String toString() {
            return how + " by " + client + " after writing " + written + ": " + sum + " " + Arrays.toString(versions);
        }
    }

    @Seeded(runs = 2, longRuns = 50)
    void onDisk(long seed) throws Exception {
        try (RunningServer server = RunningServer.start("--io-threads", "4")) {
            check(play(server, seed, false));
        }
    }

    @Seeded(runs = 1, longRuns = 50)
    @Variant
    void whenCommandsAreRetried(long seed) throws Exception {
        try (RunningServer server = RunningServer.inMemory("--io-threads", "4")) {
            WouldBlockStore.install(server.context(), new Random(seed), 20);
            check(play(server, seed, false));
        }
    }

    @Seeded(runs = 1, longRuns = 50)
    void withSlowReads(long seed) throws Exception {
        try (SlowReads slow = new SlowReads(seed);
                RunningServer server = slow.start("--io-threads", "4")) {
            // The few keys of this test would otherwise stay in the memtable.
            PeriodicTask flushes = server.scheduler()
                    .task("flushes", 10, server.context().keyspace().store()::flush);
            flushes.start();
            try {
                check(play(server, seed, false));
            } finally {
                flushes.stop();
                flushes.join();
            }
        }
    }

    @Seeded(runs = 1, longRuns = 50)
    @Variant
    void onAClusterNode(long seed) throws Exception {
        try (RunningServer server = RunningServer.clusterNode("--io-threads", "4");
                RawClient wire = server.connect()) {
            wire.call("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            awaitText("cluster_state:ok", () -> wire.call("CLUSTER", "INFO"));
            check(play(server, seed, true));
        }
    }

    /** A retry would repeat the commands that cannot be rolled back, and return their second result. */
    @Test
    void infoDoesNotRetryItsTransaction() throws Exception {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect()) {
            for (String info : List.of("INFO", "INFO default", "INFO server KEYSPACE", "INFO all", "INFO everything")) {
                wire.call("CLIENT", "SETNAME", "before");
                wire.call("MULTI");
                wire.call("CLIENT", "GETNAME");
                wire.call("CLIENT", "SETNAME", "after");
                wire.call(info.split(" "));
                assertTrue(wire.call("EXEC").contains("before"), info);
            }
        }
    }

    private static List<Read> play(RunningServer server, long seed, boolean inCluster) throws Exception {
        try (RawClient wire = server.connect()) {
            for (int i = 0; i < CLIENTS; i++) {
                wire.call("MSET", TAG + "v:" + i, "0", TAG + "at:" + i + ":0", "");
                wire.call("RPUSH", TAG + "clients", Integer.toString(i));
            }
        }
        Random random = new Random(seed);
        AtomicIntegerArray acknowledged = new AtomicIntegerArray(CLIENTS);
        List<FutureTask<List<Read>>> tasks = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            Client client = new Client(i, new Random(random.nextLong()), acknowledged, inCluster);
            tasks.add(new FutureTask<>(() -> client.run(server.port())));
            new Thread(tasks.get(i), "client").start();
        }
        List<Read> history = new ArrayList<>();
        for (FutureTask<List<Read>> task : tasks) {
            history.addAll(task.get());
        }
        return history;
    }

    private static void check(List<Read> history) {
        // A write comes before the pure reads that see it.
        history.sort(Comparator.comparingInt(Read::sum).thenComparing(read -> read.written == 0));
        int[] known = new int[CLIENTS]; // a lower bound of the versions at this position
        int position = -1;
        for (Read read : history) {
            String context = read + ", after " + Arrays.toString(known);
            if (read.written > 0) {
                assertTrue(read.sum > position, "two writes at one position: " + context);
                assertTrue(read.written > known[read.client], "a write was seen before its position: " + context);
                known[read.client] = read.written;
            }
            position = read.sum;
            for (int i = 0; i < CLIENTS; i++) {
                known[i] = Math.max(known[i], read.acknowledged[i]);
                if (read.versions != null) {
                    assertTrue(read.versions[i] >= known[i], "an earlier write is missing: " + context);
                    known[i] = read.versions[i];
                }
            }
            assertTrue(Arrays.stream(known).sum() <= position, "the count misses an earlier write: " + context);
        }
    }

    private static final class Client {
        private final int id;
        private final Random random;
        private final AtomicIntegerArray acknowledged;
        private final List<String> reads = new ArrayList<>(List.of(
                "KEYS *", "KEYS {t}at:*", "DBSIZE", "SCAN 0 COUNT 10000", "INFO keyspace", "MGET " + versionKeys()));
        private final List<Read> history = new ArrayList<>();
        private int version;

        Client(int id, Random random, AtomicIntegerArray acknowledged, boolean inCluster) {
            this.id = id;
            this.random = random;
            this.acknowledged = acknowledged;
            if (inCluster) {
                reads.add("CLUSTER COUNTKEYSINSLOT " + TAG_SLOT);
                reads.add("CLUSTER GETKEYSINSLOT " + TAG_SLOT + " 10000");
            } else {
                reads.add("SORT_RO {t}clients BY nosort GET {t}v:*");
            }
        }

        private static String versionKeys() {
            return String.join(
                    " ",
                    IntStream.range(0, CLIENTS).mapToObj(i -> TAG + "v:" + i).toList());
        }

        List<Read> run(int port) throws IOException {
            try (RemoteSubject wire = new RemoteSubject(port)) {
                for (int i = 0; i < CALLS; i++) {
                    step(wire);
                    acknowledged.set(id, version);
                }
            }
            return history;
        }

        private void step(RemoteSubject wire) {
            int[] before = IntStream.range(0, CLIENTS).map(acknowledged::get).toArray();
            String read = reads.get(random.nextInt(reads.size()));
            Mode mode = Mode.values()[random.nextInt(Mode.values().length)];
            List<String> write = write();
            switch (random.nextInt(8)) {
                case 0, 1 -> {
                    assertEquals((long) ++version, run(wire, mode, write));
                }
                case 2 -> note(mode + " " + read, 0, read, run(wire, mode, List.of(read)), before);
                case 3 -> {
                    boolean isAtomicByItself = !read.matches("SCAN.*|INFO.*|CLUSTER GET.*");
                    String plain = isAtomicByItself ? read : "KEYS *";
                    note(plain, 0, plain, wire.call(plain.split(" ")), before);
                }
                case 4 -> {
                    wire.call(("WATCH " + versionKeys()).split(" "));
                    int[] seen = versions(wire.call(("MGET " + versionKeys()).split(" ")));
                    if (run(wire, Mode.TRANSACTION, write) instanceof Long) {
                        seen[id] = ++version;
                        history.add(new Read(
                                "WATCH", id, version, Arrays.stream(seen).sum(), seen, before));
                    }
                }
                default -> {
                    write.add(read);
                    note(mode + " " + read, ++version, read, run(wire, mode, write), before);
                }
            }
        }

        private List<String> write() {
            String next = id + ":" + (version + 1);
            return new ArrayList<>(List.of(
                    "SET {t}n:" + next + " x",
                    "RENAME {t}at:" + id + ":" + version + " {t}at:" + next,
                    "INCR {t}v:" + id));
        }

        /** Runs commands as one unit, and returns the last reply. */
        private Object run(RemoteSubject wire, Mode mode, List<String> commands) {
            List<String> eval = new ArrayList<>(List.of("EVAL", SCRIPT));
            eval.addAll(mode == Mode.SCRIPT_WITH_KEYS ? List.of("1", TAG + "v:" + id) : List.of("0"));
            List<String[]> requests = new ArrayList<>();
            for (String command : commands) {
                String[] words = command.split(" ");
                requests.add(words);
                eval.add(Integer.toString(words.length));
                eval.addAll(List.of(words));
            }
            if (mode == Mode.SCRIPT || mode == Mode.SCRIPT_WITH_KEYS) {
                return wire.call(eval.toArray(String[]::new));
            } else if (mode == Mode.SCRIPT_IN_TRANSACTION) {
                requests.clear();
                requests.add(eval.toArray(String[]::new));
            }
            requests.add(0, new String[] {"MULTI"});
            requests.add(new String[] {"EXEC"});
            Object exec = wire.pipeline(requests).get(requests.size() - 1);
            return exec instanceof List<?> replies ? replies.get(replies.size() - 1) : exec;
        }

        private void note(String how, int written, String command, Object reply, int[] before) {
            if (reply instanceof List<?> list) {
                int[] versions = command.startsWith("MGET") || command.startsWith("SORT")
                        ? versions(list)
                        : versionsOfKeys(command.startsWith("SCAN") ? (List<?>) list.get(1) : list, command);
                history.add(new Read(how, id, written, Arrays.stream(versions).sum(), versions, before));
            } else {
                int keys = Integer.parseInt(reply.toString().replaceAll("(?s).*keys=(\\d+).*", "$1"));
                history.add(new Read(how, id, written, keys - CONSTANT_KEYS, null, before));
            }
        }

        private static int[] versions(Object values) {
            return ((List<?>) values)
                    .stream()
                            .mapToInt(value -> Integer.parseInt(value.toString().substring(1)))
                            .toArray();
        }

        private static int[] versionsOfKeys(List<?> keys, String command) {
            int[] versions = new int[CLIENTS];
            Arrays.fill(versions, -1);
            for (Object key : keys) {
                String[] parts = key.toString().split(":", -1);
                if (parts[0].endsWith("at")) {
                    assertEquals(-1, versions[Integer.parseInt(parts[1])], command + " saw both names of a key");
                    versions[Integer.parseInt(parts[1])] = Integer.parseInt(parts[2]);
                }
            }
            assertTrue(Arrays.stream(versions).allMatch(found -> found >= 0), command + " saw neither name of a key");
            int expected = command.endsWith("at:*")
                    ? CLIENTS
                    : CONSTANT_KEYS + Arrays.stream(versions).sum();
            assertEquals(expected, keys.size(), command + " saw a part of a write");
            return versions;
        }
    }
}
