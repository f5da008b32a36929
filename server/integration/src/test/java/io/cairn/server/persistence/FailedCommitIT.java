package io.cairn.server.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.platform.files.FsDirectory;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.time.Clock;
import io.cairn.server.acl.Account;
import io.cairn.server.blocking.Waiters;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.command.lists.ListCommands;
import io.cairn.server.command.strings.StringCommands;
import io.cairn.server.config.Configuration;
import io.cairn.server.execution.Admission;
import io.cairn.server.execution.CommandRunner;
import io.cairn.server.execution.Pause;
import io.cairn.server.execution.Policy;
import io.cairn.server.execution.Scheduler;
import io.cairn.server.execution.Transactions;
import io.cairn.server.heap.ClientBudget;
import io.cairn.server.net.Clients;
import io.cairn.server.net.Durability;
import io.cairn.server.net.LoopServices;
import io.cairn.server.net.Network;
import io.cairn.server.net.NetworkOptions;
import io.cairn.server.net.OutputLimit;
import io.cairn.server.net.ReplicationOrder;
import io.cairn.server.net.Transport;
import io.cairn.server.session.Session;
import io.cairn.server.session.Sessions;
import io.cairn.server.stats.Counters;
import io.cairn.server.stats.Rates;
import io.cairn.server.tls.Tls;
import io.cairn.testing.server.RawClient;
import io.cairn.wal.Wal;
import io.cairn.wal.WalIdentity;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When a batch cannot be committed, its writes are answered with the error, and its reads as usual. */
final class FailedCommitIT {
    /** Replies never wait. */
    private static final Durability NO_WAIT = new Durability() {
        @Override
        public boolean isReached(long durablePosition) {
            return true;
        }

        @Override
        public boolean hasFailed() {
            return false;
        }

        @Override
        public void request(long durablePosition) {
            // always reached
        }
    };

    private static final String ID = "0".repeat(40);

    @TempDir
    Path directory;

    /** A store that fails to write when told to. */
    private static final class FailingStore implements RowStore {
        private final MemoryRowStore rows = new MemoryRowStore();
        private final AtomicBoolean failing = new AtomicBoolean();
        private final AtomicBoolean poor = new AtomicBoolean();
        private final AtomicBoolean full = new AtomicBoolean();
        private final AtomicBoolean behind = new AtomicBoolean();

        @Override
        public boolean isBehind() {
            return behind.get();
        }

        @Override
        public void requireSpace() {
            if (full.get()) {
                throw new StoreFullException("MISCONF no room");
            }
        }

        @Override
        public RowCursor.@Nullable Pick randomKey(int namespace, long count, ReadMode mode, RandomGenerator random) {
            return rows.randomKey(namespace, count, mode, random);
        }

        @Override
        public RowBatch newBatch() {
            if (poor.get()) {
                throw new OutOfMemoryError("Cannot reserve any bytes of direct buffer memory");
            }
            return rows.newBatch();
        }

        @Override
        public void write(RowBatch batch) {
            if (failing.get()) {
                throw new StorageException("the disk is gone");
            }
            rows.write(batch);
        }

        @Override
        public void drop(List<RowRange> ranges) {
            rows.drop(ranges);
        }

        @Override
        public RowView checkpoint(Path directory) {
            return rows.checkpoint(directory);
        }

        @Override
        public int touchMetas(int namespace, int[] hashes, int count) {
            return rows.touchMetas(namespace, hashes, count);
        }

        @Override
        public byte @Nullable [] persisted(Family family, byte[] key) {
            return rows.persisted(family, key);
        }

        @Override
        public void flush() {
            rows.flush();
        }

        @Override
        public Map<String, Long> stats() {
            return rows.stats();
        }

        @Override
        public byte @Nullable [] get(Family family, byte[] key, ReadMode mode) {
            return rows.get(family, key, mode);
        }

        @Override
        public byte @Nullable [] meta(int hash, int namespace, byte[] key, ReadMode mode) {
            return rows.meta(hash, namespace, key, mode);
        }

        @Override
        public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadMode mode) {
            return rows.cursor(family, from, to, mode);
        }

        @Override
        public void close() {
            rows.close();
        }
    }

    private static final class Open implements Policy, Clients {
        @Override
        public @Nullable String refusesWrite(Session session) {
            return null;
        }

        @Override
        public @Nullable String refusesStale() {
            return null;
        }

        @Override
        public boolean allowsDebug(Session session) {
            return true;
        }

        @Override
        public @Nullable String refuses(boolean loopback) {
            return null;
        }

        @Override
        public Account defaultUser() {
            return Account.unlimited("default");
        }

        @Override
        public long maxBulkBytes() {
            return 1 << 20;
        }

        @Override
        public long maxRequestBytes() {
            return 1 << 20;
        }

        @Override
        public long idleSeconds() {
            return 0;
        }

        @Override
        public OutputLimit outputLimit(Session.Kind kind) {
            return OutputLimit.NONE;
        }

        @Override
        public void closed(Session session) {
            // nobody keeps anything for it
        }
    }

    /** A log that never becomes durable, until it fails. */
    private static final class NeverDurable implements Durability {
        private final AtomicBoolean failed = new AtomicBoolean();
        private final CountDownLatch asked = new CountDownLatch(1);

        @Override
        public boolean isReached(long durablePosition) {
            return false;
        }

        @Override
        public boolean hasFailed() {
            return failed.get();
        }

        @Override
        public void request(long durablePosition) {
            asked.countDown();
        }

        boolean awaitAsked() {
            try {
                return asked.await(1, TimeUnit.MINUTES);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return false;
            }
        }
    }

    private interface Conversation {
        void with(int port, Network network, Waiters waiters) throws IOException;
    }

    @Test
    void answersAllWritesOfTheBatchWithTheError() throws IOException {
        FailingStore store = new FailingStore();
        serve(store, NO_WAIT, (port, network, waiters) -> {
            try (RawClient wire = new RawClient(port)) {
                converse(store, wire);
            }
        });
    }

    /** Memory outside the heap may be at an end, which does not end the process. */
    @Test
    void answersAllWritesOfTheBatchWithAnErrorIfTheCommitRunsOutOfMemory() throws IOException {
        FailingStore store = new FailingStore();
        serve(store, NO_WAIT, (port, network, waiters) -> {
            try (RawClient wire = new RawClient(port)) {
                store.poor.set(true);
                assertEquals("-ERR internal error\r\n", wire.call("SET", "a", "1"));
                assertEquals("$-1\r\n", wire.call("GET", "a"));
                store.poor.set(false);
                assertEquals("+OK\r\n", wire.call("SET", "a", "2"));
            }
        });
    }

    /** There is one disk thread: if it did not outlive the error, no client that comes behind would be answered. */
    @Test
    void reportsAnInternalErrorAndKeepsServing() throws IOException {
        serve(new FailingStore(), NO_WAIT, (port, network, waiters) -> {
            try (RawClient wire = new RawClient(port)) {
                assertEquals("+OK\r\n", wire.call("SET", "a", "1"));
                for (int i = 0; i < 3; i++) {
                    assertEquals("-ERR internal error\r\n", wire.call("BREAK"));
                    assertEquals(":1\r\n", wire.call("LCS", "a", "a", "LEN"));
                }
            }
        });
    }

    @Test
    void readsContinueAfterAWalFailureAndNothingUnsyncedIsAcknowledged() throws IOException {
        NeverDurable log = new NeverDurable();
        serve(new FailingStore(), log, (port, network, waiters) -> {
            try (RawClient writer = new RawClient(port)) {
                writer.send(RawClient.request("SET", "a", "1"));
                assertTrue(log.awaitAsked(), "the reply does not wait for the log");
                log.failed.set(true);
                network.undurable();
                assertEquals("(closed)", writer.exchange(""));
            }
            try (RawClient reader = new RawClient(port)) {
                assertEquals("$-1\r\n", reader.call("GET", "nothing"));
            }
        });
    }

    /** The client that waited is told of the failure as well as the one that pushed: nothing was moved. */
    @Test
    void answersBlockedClientsServedByTheBatchWithTheError() throws IOException {
        FailingStore store = new FailingStore();
        serve(store, NO_WAIT, (port, network, waiters) -> {
            try (RawClient waiting = new RawClient(port);
                    RawClient pushing = new RawClient(port)) {
                waiting.send(RawClient.request("BLPOP", "list", "0"));
                long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
                while (waiters.none() && System.nanoTime() < deadline) {
                    Thread.onSpinWait();
                }
                store.failing.set(true);
                String error = pushing.call("RPUSH", "list", "a", "b");
                assertTrue(error.startsWith("-MISCONF Cairn has stopped accepting writes"), error);
                assertEquals(error, waiting.reply());
                assertEquals(":0\r\n", pushing.call("LLEN", "list"));
            }
        });
    }

    @Test
    void writesResumeWhenTheRowStoreHasSpaceAgain() throws IOException {
        FailingStore store = new FailingStore();
        try (Wal log = Wal.open(FsDirectory.open(directory), WalOptions.defaults(), () -> 0, 0, () -> ID)) {
            serve(store, log, NO_WAIT, (port, network, waiters) -> {
                try (RawClient wire = new RawClient(port)) {
                    store.full.set(true);
                    assertEquals("-MISCONF no room\r\n", wire.call("SET", "a", "1"));
                    assertEquals(0, log.end());
                    store.full.set(false);
                    assertEquals("+OK\r\n", wire.call("SET", "a", "2"));
                }
            });
        }
    }

    /** They hold no keys and no thread meanwhile: on one event loop and one disk thread everybody else is answered. */
    @Test
    void onlyWritersWaitForASlowDisk() throws IOException {
        FailingStore store = new FailingStore();
        serve(store, NO_WAIT, (port, network, waiters) -> {
            try (RawClient writer = new RawClient(port);
                    RawClient transaction = new RawClient(port);
                    RawClient pooled = new RawClient(port);
                    RawClient reader = new RawClient(port)) {
                assertEquals("+OK\r\n", writer.call("SET", "a", "1"));
                store.behind.set(true);
                writer.send(RawClient.request("GET", "a")
                        + RawClient.request("SET", "a", "2")
                        + RawClient.request("GET", "a"));
                assertEquals("$1\r\n1\r\n", writer.reply());
                transaction.send(
                        RawClient.request("MULTI") + RawClient.request("APPEND", "a", "x") + RawClient.request("EXEC"));
                assertEquals("+OK\r\n", transaction.reply());
                assertEquals("+QUEUED\r\n", transaction.reply());
                pooled.send(RawClient.request("LCS", "a", "a", "LEN") + RawClient.request("SET", "b", "1"));
                assertEquals(":1\r\n", pooled.reply());
                for (int i = 0; i < 100; i++) {
                    assertEquals("$1\r\n1\r\n", reader.call("GET", "a"));
                    assertEquals(":1\r\n", reader.call("LCS", "a", "a", "LEN"));
                    assertEquals("$-1\r\n", reader.call("GET", "b"));
                }
                store.behind.set(false);
                assertEquals("+OK\r\n", writer.reply());
                assertTrue(writer.reply().startsWith("$"));
                assertTrue(transaction.reply().startsWith("*1\r\n:"));
                assertEquals("+OK\r\n", pooled.reply());
            }
        });
    }

    /** The next start finds them there, so an error would be as wrong as an answer. */
    @ParameterizedTest
    @ValueSource(strings = {"SET", "SETALONE"})
    void disconnectsClientsWhoseWritesReachedTheWal(String command) throws IOException {
        FailingStore store = new FailingStore();
        try (Wal log = Wal.open(FsDirectory.open(directory), WalOptions.defaults(), () -> 0, 0, () -> ID)) {
            serve(store, log, NO_WAIT, (port, network, waiters) -> {
                try (RawClient writer = new RawClient(port);
                        RawClient other = new RawClient(port)) {
                    assertEquals("+OK\r\n", writer.call(command, "a", "1"));
                    store.failing.set(true);
                    writer.send(RawClient.request(command, "a", "2"));
                    assertEquals("(closed)", writer.exchange(""));
                    long end = log.end();
                    assertEquals("$1\r\n1\r\n", other.call("GET", "a"));
                    String error = other.call("SET", "a", "3");
                    assertTrue(error.startsWith("-MISCONF Cairn has stopped accepting writes"), error);
                    assertEquals(end, log.end());
                }
            });
        }
    }

    private static void serve(FailingStore store, Durability durability, Conversation conversation) throws IOException {
        serve(store, null, durability, conversation);
    }

    private static void serve(FailingStore store, @Nullable Wal log, Durability durability, Conversation conversation)
            throws IOException {
        EngineContext context = new EngineContext(Clock.SYSTEM);
        context.keyspace(new Keyspace(store, log, AppliedState.empty(WalIdentity.of(ID), 16, 0, 0)));
        Counters counters = new Counters(Clock.SYSTEM);
        AtomicReference<CommandTable> made = new AtomicReference<>();
        Open open = new Open();
        Transactions transactions =
                new Transactions(context, new CommandRunner(counters, () -> Objects.requireNonNull(made.get())), open);
        List<Command> commands = new ArrayList<>(StringCommands.commands());
        commands.addAll(ListCommands.commands());
        commands.addAll(transactions.commands());
        Command set = StringCommands.commands().stream()
                .filter(command -> command.name().equals("set"))
                .findAny()
                .orElseThrow();
        commands.add(Command.of("setalone", 3, Objects.requireNonNull(set.handler()))
                .flags(Flag.WRITE, Flag.EXCLUSIVE)
                .build());
        commands.add(Command.of("break", 1, call -> {
                    throw new LinkageError("on purpose");
                })
                .flags(Flag.READONLY, Flag.OFF_LOOP)
                .build());
        CommandTable table = new CommandTable(commands);
        made.set(table);
        Waiters waiters = new Waiters();
        Pause pause = new Pause();
        try (Scheduler scheduler =
                new Scheduler(context, table, counters, transactions, waiters, pause, owner -> false)) {
            LoopServices services = new LoopServices(
                    context,
                    table,
                    new Admission(table, context, transactions, open),
                    transactions,
                    waiters,
                    counters,
                    new Rates(counters),
                    pause,
                    scheduler,
                    durability,
                    ReplicationOrder.NONE,
                    new Sessions(),
                    open,
                    new ClientBudget(new HeapBudget(1 << 30), 1 << 20, new ClientBudget.Rows() {}));
            Tls tls = Tls.follow(new Configuration());
            try (Network network =
                    new Network(services, Transport.of("auto"), 1, new NetworkOptions(16, () -> 0), tls)) {
                network.accept();
                int port = network.listen(InetAddress.getLoopbackAddress(), 0, false);
                conversation.with(port, network, waiters);
            }
        }
    }

    /**
     * The transaction is the first write. An event loop iteration may end with a commit after any command, and once a
     * commit has failed, writes are refused instead of queued.
     */
    private static void converse(FailingStore store, RawClient wire) throws IOException {
        assertEquals("+OK\r\n", wire.call("SET", "a", "before"));
        store.failing.set(true);
        wire.send(RawClient.request("GET", "a")
                + RawClient.request("MULTI")
                + RawClient.request("APPEND", "a", "x")
                + RawClient.request("EXEC")
                + RawClient.request("SET", "a", "after")
                + RawClient.request("GET", "nothing")
                + RawClient.request("SET", "c", "after")
                + RawClient.request("STRLEN", "nothing"));
        assertEquals("$6\r\nbefore\r\n", wire.reply());
        assertEquals("+OK\r\n", wire.reply());
        assertEquals("+QUEUED\r\n", wire.reply());
        String error = wire.reply();
        assertTrue(error.startsWith("-MISCONF Cairn has stopped accepting writes"), error);
        assertEquals(error, wire.reply());
        assertEquals("$-1\r\n", wire.reply());
        assertEquals(error, wire.reply());
        assertEquals(":0\r\n", wire.reply());
        assertEquals("$6\r\nbefore\r\n", wire.call("GET", "a"));
        assertEquals(error, wire.call("SET", "b", "1"));
    }
}
