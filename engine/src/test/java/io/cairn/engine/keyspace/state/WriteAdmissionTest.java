package io.cairn.engine.keyspace.state;

import static io.cairn.engine.keyspace.state.WriteAdmission.Writer.BACKGROUND;
import static io.cairn.engine.keyspace.state.WriteAdmission.Writer.CLIENT;
import static io.cairn.engine.keyspace.state.WriteAdmission.Writer.MAINTENANCE;
import static io.cairn.engine.keyspace.state.WriteAdmission.Writer.OVERDUE_MAINTENANCE;
import static io.cairn.engine.keyspace.state.WriteAdmission.Writer.POOLED_CLIENT;
import static io.cairn.engine.keyspace.state.WriteAdmission.Writer.PUBLISHER;
import static io.cairn.engine.keyspace.state.WriteAdmission.Writer.SLOT_IMPORT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.cairn.engine.keyspace.state.WriteAdmission.Writer;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.platform.files.FsDirectory;
import io.cairn.wal.Wal;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks which writers wait for each cause of back-pressure. */
final class WriteAdmissionTest {
    private static final int SEGMENT_BYTES = 100;

    private final LiveSize size = new LiveSize(0, () -> {});
    private boolean isStoreBehind;
    private boolean isStoreNearlyBehind;
    private boolean isStoreOverfull;
    private Wal wal;
    private Keyspace keyspace;
    private WriteAdmission admission;

    @BeforeEach
    void open(@TempDir Path path) throws IOException {
        RowStore rows = new MemoryRowStore();
        RowStore store = (RowStore) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {RowStore.class},
                (proxy, method, args) -> switch (method.getName()) {
                    case "isBehind" -> isStoreBehind;
                    case "isNearlyBehind" -> isStoreBehind || isStoreNearlyBehind;
                    case "isOverfull" -> isStoreOverfull;
                    default -> method.invoke(rows, args);
                });
        WalOptions options = WalOptions.defaults().withSegmentBytes(SEGMENT_BYTES);
        wal = Wal.open(FsDirectory.open(path), options, () -> 1, 0, () -> "0".repeat(40));
        keyspace = new Keyspace(store, wal, AppliedState.empty(wal.identity(), 1, 0, -1));
        keyspace.liveSize(size);
        admission = new WriteAdmission(() -> keyspace);
        assertWaiting();
    }

    @AfterEach
    void close() {
        keyspace.close();
    }

    private void assertWaiting(Writer... expected) {
        assertEquals(
                Set.of(expected),
                Stream.of(Writer.values())
                        .filter(writer -> !admission.mayWrite(writer))
                        .collect(Collectors.toSet()));
    }

    @Test
    void backgroundWritersLeaveTheHeadroomOfTheStoreToClients() {
        isStoreNearlyBehind = true;
        assertWaiting(SLOT_IMPORT, BACKGROUND);
    }

    @Test
    void aSlowStoreStallsAllButOverdueMaintenanceAndCleanup() {
        isStoreBehind = true;
        assertWaiting(CLIENT, POOLED_CLIENT, PUBLISHER, MAINTENANCE, SLOT_IMPORT, BACKGROUND);
    }

    @Test
    void anOverfullStoreAlsoStallsCleanup() {
        isStoreBehind = true;
        isStoreOverfull = true;
        assertWaiting(CLIENT, POOLED_CLIENT, PUBLISHER, MAINTENANCE, Writer.CLEANUP, SLOT_IMPORT, BACKGROUND);
    }

    @Test
    void unmeasuredValuesStallLikeASlowStoreAboveTheSizeLimit() {
        size.beginScan();
        size.committed(new LiveSize.Change(size.newSizes(), List.of(new LiveSize.Dropped(false, 1))), keyspace.state());
        assertWaiting();
        size.refuseAbove(-1);
        assertWaiting(CLIENT, POOLED_CLIENT, PUBLISHER, MAINTENANCE, SLOT_IMPORT, BACKGROUND);
    }

    @Test
    void anUnsyncedWalDoesNotStallReplay() throws IOException {
        while (!wal.isBehind()) {
            wal.append(ByteBuffer.allocate(SEGMENT_BYTES), 0, 1);
        }
        assertWaiting(CLIENT, POOLED_CLIENT, PUBLISHER, MAINTENANCE, SLOT_IMPORT);
        wal.sync();
        assertWaiting();
    }

    @Test
    void slowReplicasStallNeitherMessagesNorAdmittedCommands() {
        admission.throttleCheck(() -> true);
        assertWaiting(CLIENT, MAINTENANCE, OVERDUE_MAINTENANCE, SLOT_IMPORT);
    }

    @Test
    void slowEvictionStallsOnlyClients() {
        size.pace(Long.MAX_VALUE, -1);
        assertWaiting(CLIENT);
    }

    @Test
    void admitsNoWriterUntilAllChecksAreWired() {
        admission.beginWiring();
        admission.pauseCheck(() -> false);
        assertThrows(IllegalStateException.class, admission::endWiring);
        assertWaiting(Writer.values());
        admission.throttleCheck(() -> false);
        admission.endWiring();
        assertWaiting();
    }

    @Test
    void aPauseStallsSlotImports() {
        admission.pauseCheck(() -> true);
        assertWaiting(SLOT_IMPORT);
    }

    @Test
    void awaitReturnsOnceTheWriterIsAdmitted() {
        AtomicInteger checks = new AtomicInteger();
        admission.throttleCheck(() -> checks.incrementAndGet() < 3);
        admission.await(MAINTENANCE);
        assertEquals(3, checks.get());
    }
}
