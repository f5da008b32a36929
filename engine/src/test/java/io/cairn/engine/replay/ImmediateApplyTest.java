package io.cairn.engine.replay;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.TestClock;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.BatchNeeds;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.resp.RequestEncoder;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.types.string.Strings;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The hand-overs between the link, which the test thread plays, and the applier thread. */
class ImmediateApplyTest {
    private static final long NOW = 1_000_000;

    private final SimpleCommands simple = new SimpleCommands();
    private final List<String> markers = new ArrayList<>();
    private volatile Consumer<Step> observer = step -> {};
    private Engine engine;
    private CommittableBatch client;

    /** Adds commands that need the disk, many rows or much heap, or that fail and are skipped. */
    private final class Executor implements CommandExecutor {
        @Override
        public void execute(CommandBatch batch, int db, byte[][] args) {
            switch (new String(args[0], US_ASCII)) {
                case "COLD" -> {
                    if (!batch.mayWaitForDisk()) {
                        throw WouldBlockException.INSTANCE;
                    }
                }
                case "LONG" -> batch.needs().expectRows(BatchNeeds.ROWS_ON_LOOP_MAX + 1);
                case "LARGE" -> batch.needs().countBrought(new byte[][] {new byte[8 << 20]});
                case "FAIL" -> throw new UnexecutableException("ERR on purpose", true);
                case "SLOW" -> LockSupport.parkNanos(2_000_000);
                default -> simple.execute(batch, db, args);
            }
        }

        @Override
        public boolean skipsErrors() {
            return true;
        }

        @Override
        public boolean isExclusive(byte[][] args) {
            return simple.isExclusive(args);
        }

        @Override
        public void keys(int db, byte[][] args, ObjIntConsumer<byte[]> each) {
            simple.keys(db, args, each);
        }
    }

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        EngineOptions options = EngineOptions.defaults(directory).withClock(TestClock.stopped(NOW));
        engine = Engine.open(options, new Executor(), step -> observer.accept(step));
        engine.follow();
        engine.applier().onCheckMarker(markers::add);
        client = new CommittableBatch(engine.context(), true);
        // The keys are cached, so that only the commands of a test decide what needs the disk.
        append("SET a 0", "SET b 0", "SET c 0");
        applyRest();
    }

    @AfterEach
    void close() throws IOException {
        engine.close();
    }

    private static byte[] encode(String... commands) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (String command : commands) {
            out.writeBytes(RequestEncoder.encode(command.split(" ", command.startsWith("PING") ? 2 : -1)));
        }
        return out.toByteArray();
    }

    private Applier.Appended append(String... commands) {
        long from = engine.offset();
        engine.intake(engine::isReplica).append(ByteBuffer.wrap(encode(commands)), 0);
        return new Applier.Appended(engine.keyspace(), from, ByteBuffer.wrap(encode(commands)), NOW);
    }

    private void applyRest() {
        while (engine.applier().runOnce(1000)) {
            // Each call applies one chunk.
        }
    }

    private String values() {
        StringBuilder values = new StringBuilder();
        client.begin(NOW);
        for (String key : List.of("a", "b", "c")) {
            byte[] row = client.read(0, key.getBytes(US_ASCII));
            values.append(row == null ? "-" : new String(Strings.value(client, row), US_ASCII));
        }
        client.commit();
        return values.toString();
    }

    @Test
    void bothThreadsContinueWhereTheOtherHasStopped() {
        engine.applier().tryApply(append("MULTI", "SET a 1 PX 500", "SET b 1", "EXEC"));
        assertEquals("110", values());
        assertEquals(engine.offset(), engine.applied());
        client.begin(NOW);
        byte[] row = client.read(0, "a".getBytes(US_ASCII));
        client.commit();
        assertNotNull(row);
        assertEquals(NOW + 500, MetaRow.expireAtMillis(row));

        append("SET c 1", "SELECT 1");
        applyRest();
        engine.applier().tryApply(append("SET a 2"));
        applyRest();
        assertEquals("111", values());
        assertEquals(1, engine.keyspace().state().keys(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"COLD", "LONG", "LARGE", "FAIL", "FLUSHALL"})
    void unitThatMayBlockIsLeftWholeToTheApplierThread(String command) {
        Applier.Appended record = append("MULTI", "SET a 1", command, "SET b 1", "EXEC", "SET c 1");
        engine.applier().tryApply(record);
        assertEquals(record.from(), engine.applied());
        assertEquals("000", values());
        assertEquals(0, engine.keyspace().divergence().errors());
        applyRest();
        assertEquals(command.equals("FLUSHALL") ? "-11" : "111", values());
        assertEquals(
                command.equals("FAIL") ? 1 : 0, engine.keyspace().divergence().errors());
    }

    @Test
    void unitsBeforeOneThatMayBlockAreCommitted() {
        Applier.Appended record = append("SET a 1", "MULTI", "SET a 2", "COLD", "SET b 1", "EXEC", "SET c 1");
        engine.applier().tryApply(record);
        assertEquals(record.from() + encode("SET a 1").length, engine.applied());
        assertEquals("100", values());
        applyRest();
        assertEquals("211", values());
    }

    @Test
    void linkStopsAfterSlowCommands() {
        String[] commands = new String[100];
        Arrays.fill(commands, "SLOW");
        engine.applier().tryApply(append(commands));
        assertTrue(engine.applier().lagBytes() > 0);
    }

    @Test
    void linkDoesNotWaitForALockedKey() {
        client.begin(NOW);
        assertTrue(client.tryLock(0, "a".getBytes(US_ASCII)));
        engine.applier().tryApply(append("SET a 1", "SET b 1"));
        client.commit();
        assertEquals("000", values());
        applyRest();
        assertEquals("110", values());
    }

    @Test
    void checkMarkerIsLeftToTheApplierThread() {
        engine.applier().tryApply(append("SET a 1", "PING cairn:check id", "SET b 1"));
        assertEquals("100", values());
        assertEquals(List.of(), markers);
        applyRest();
        assertEquals(List.of("id"), markers);
    }

    @Test
    void onlyTheApplierThreadStopsAtAnUnknownCommand() {
        Applier.Appended record = append("SET a 1", "STRANGE", "SET b 1");
        engine.applier().tryApply(record);
        assertNull(engine.applier().stopped());
        applyRest();
        Applier.Stop stop = engine.applier().stopped();
        assertNotNull(stop);
        assertEquals(record.from() + encode("SET a 1").length, stop.offset());
        engine.applier().tryApply(append("SET c 1"));
        assertEquals("100", values());
    }

    @Test
    void recordIsAppliedNeitherBeforeABacklogNorTwice() {
        append("SET a 1");
        Applier.Appended second = append("SET a 2");
        engine.applier().tryApply(second);
        assertEquals("000", values());
        append("SET a 3");
        applyRest();
        engine.applier().tryApply(second);
        assertEquals("300", values());
    }

    @Test
    void promotionThatOvertakesTheLinkAppliesTheRecordOnce() {
        Applier.Appended record = append("SET a 1");
        observer = step -> {
            if (step == Step.BEFORE_IMMEDIATE_APPLY) {
                engine.promote();
                simple.run(client, NOW, 0, "SET", "a", "2");
                client.commit();
            }
        };
        engine.applier().tryApply(record);
        assertFalse(engine.isReplica());
        assertEquals("200", values());
        assertEquals(engine.offset(), engine.applied());
    }

    @Test
    void storageFailureOnTheLinkIsRepairedFromTheWal() throws IOException {
        observer = step -> {
            if (step == Step.BEFORE_ROWS) {
                throw new StorageException("row store could not write", new IOException("Disk quota exceeded"));
            }
        };
        Applier.Appended record = append("SET a 1");
        engine.applier().tryApply(record);
        applyRest();
        assertEquals("000", values());
        assertNull(engine.applier().stopped());
        observer = step -> {};
        assertTrue(engine.renew());
        append("SET a 2");
        engine.applier().tryApply(record); // of the keyspace that has been replaced
        applyRest();
        assertEquals("200", values());
    }

    @Test
    void linkDoesNotWaitForTheApplierThread() throws InterruptedException {
        CompletableFuture<Void> reached = new CompletableFuture<>();
        CompletableFuture<Void> released = stallAt(Step.BEFORE_APPLY, reached);
        Applier.Appended record = append("SET a 1");
        Thread applier = new Thread(this::applyRest);
        applier.start();
        reached.join();
        engine.applier().tryApply(record);
        String meanwhile = values();
        released.complete(null);
        applier.join();
        assertEquals("000", meanwhile);
        assertEquals("100", values());
    }

    @Test
    void closeWaitsForTheLinkAndAdmitsNoFurtherRecord() throws InterruptedException {
        CompletableFuture<Void> reached = new CompletableFuture<>();
        CompletableFuture<Void> released = stallAt(Step.BEFORE_ROWS, reached);
        Applier.Appended record = append("SET a 1");
        new Thread(() -> engine.applier().tryApply(record)).start();
        reached.join();
        Thread closer = new Thread(engine.applier()::close);
        closer.start();
        while (closer.isAlive() && closer.getState() != Thread.State.WAITING) {
            Thread.sleep(1);
        }
        boolean hasWaited = closer.isAlive();
        released.complete(null);
        closer.join();
        assertTrue(hasWaited);
        engine.applier().tryApply(append("SET b 1"));
        assertEquals("100", values());
    }

    /** A client that finds its write in {@code slave_repl_offset} may read it from the replica. */
    @Test
    void appliedOffsetAdvancesOnlyWhenTheRowsCanBeRead() throws InterruptedException {
        long before = engine.applied();
        CompletableFuture<Void> reached = new CompletableFuture<>();
        CompletableFuture<Void> released = stallAt(Step.BEFORE_ROWS, reached);
        append("SET a 1");
        Thread applier = new Thread(this::applyRest);
        applier.start();
        reached.join();
        String meanwhile = values();
        long appliedMeanwhile = engine.applied();
        released.complete(null);
        applier.join();
        assertEquals("000", meanwhile);
        assertEquals(before, appliedMeanwhile);
        assertEquals(engine.offset(), engine.applied());
    }

    private CompletableFuture<Void> stallAt(Step stalled, CompletableFuture<Void> reached) {
        CompletableFuture<Void> released = new CompletableFuture<>();
        observer = step -> {
            if (step == stalled) {
                reached.complete(null);
                released.join();
            }
        };
        return released;
    }

    /** The periodic round of the applier thread may take a record first, so the test repeats until the link gets one. */
    @Test
    void writerAppliesASmallRecordAfterItIsInTheWal() {
        engine.applier().start();
        AtomicReference<Thread> committer = new AtomicReference<>();
        observer = step -> {
            if (step == Step.BEFORE_APPEND && engine.offset() > engine.applied()) {
                committer.set(Thread.currentThread());
            }
        };
        ReplicaWalWriter writer = engine.intake(engine::isReplica);
        while (!Thread.currentThread().equals(committer.get())) {
            writer.append(ByteBuffer.wrap(encode("SET a 1")), 0);
            writer.apply();
            engine.applier().awaitApplied();
        }
        writer.append(ByteBuffer.wrap(encode("SET b " + "2".repeat(Applier.IMMEDIATE_BYTES_MAX))), 0);
        writer.apply();
        engine.applier().awaitApplied();
        assertFalse(Thread.currentThread().equals(committer.get()));
    }
}
