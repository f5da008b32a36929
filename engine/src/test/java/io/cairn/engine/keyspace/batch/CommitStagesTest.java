package io.cairn.engine.keyspace.batch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.StateRows;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.rows.OutcomeUnknownException;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.platform.files.FsDirectory;
import io.cairn.platform.time.Clock;
import io.cairn.testing.peer.Await;
import io.cairn.wal.Wal;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the time in which one commit writes its rows, and the next one has only reached the WAL. */
class CommitStagesTest {
    private final CompletableFuture<Boolean> paused = new CompletableFuture<>();
    private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();
    private final EngineContext context = new EngineContext(Clock.SYSTEM, step -> {
        if (step == Step.BEFORE_ROWS && paused.complete(true)) {
            resumed.join();
        }
    });
    private Keyspace keyspace;
    private FutureTask<Long> first;
    private FutureTask<Long> second;
    private long firstEnd;

    @BeforeEach
    void overlapTwoCommits(@TempDir Path directory) throws Exception {
        Wal wal = Wal.open(
                FsDirectory.open(directory.resolve("wal")), WalOptions.defaults(), () -> 0, 0, () -> "a".repeat(40));
        keyspace = new Keyspace(
                RocksRowStore.open(directory.resolve("store"), RocksOptions.small()),
                wal,
                AppliedState.empty(wal.identity(), 2, 0, -1));
        context.keyspace(keyspace);
        first = start(() -> set(0, "a"));
        paused.join();
        firstEnd = wal.end();
        second = start(() -> set(1, "b"));
        Await.await("the second record", () -> wal.end() > firstEnd);
    }

    @AfterEach
    void close() {
        resumed.complete(true);
        keyspace.close();
    }

    /** With the offset of the second commit in the state of the first, a crash would lose the second. */
    @Test
    void theAppliedOffsetWaitsForTheEarlierRows() throws Exception {
        FutureTask<Long> between = start(() -> keyspace.betweenCommits(keyspace.state()::allKeys));
        assertEquals(firstEnd, keyspace.state().offset());
        assertEquals(0, keyspace.state().streamDb());
        resumed.complete(true);
        first.get();
        assertEquals(keyspace.end(), second.get());
        assertEquals(2, between.get());
        AppliedState stored = StateRows.read(keyspace.store(), 2);
        assertEquals(keyspace.end(), stored.offset());
        assertEquals(1, stored.streamDb());
    }

    @Test
    void aFailureOfTheEarlierCommitLeavesBothToRecovery() {
        resumed.completeExceptionally(new IOException("injected"));
        for (FutureTask<Long> commit : List.of(first, second)) {
            assertInstanceOf(
                    OutcomeUnknownException.class,
                    assertThrows(ExecutionException.class, commit::get).getCause());
        }
        assertNull(StateRows.read(keyspace.store(), 2));
        keyspace.awaitCommit();
    }

    private long set(int db, String name) {
        byte[] key = name.getBytes(StandardCharsets.UTF_8);
        CommittableBatch batch = new CommittableBatch(context, true);
        batch.begin();
        batch.beginUnit(true);
        batch.lockAll(List.of(new DbKey(db, key)));
        batch.set(db, key, MetaRow.of(ValueType.STRING, Encoding.RAW, false, MetaRow.NO_EXPIRY, key));
        batch.effect(db, "SET".getBytes(StandardCharsets.UTF_8), key, key);
        batch.endUnit();
        return batch.commit();
    }

    private static FutureTask<Long> start(Callable<Long> work) {
        FutureTask<Long> task = new FutureTask<>(work);
        new Thread(task).start();
        return task;
    }
}
