package io.cairn.wal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.cairn.platform.files.FsDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the two implementations of the log. */
final class CommitLogTest {
    private static final WalIdentity IDS = WalIdentity.of("id");

    private static long append(CommitLog log, int prefixBytes, int... partBytes) throws IOException {
        List<ByteBuffer> parts =
                IntStream.of(partBytes).mapToObj(ByteBuffer::allocate).toList();
        return log.append(ByteBuffer.allocate(prefixBytes), parts, 0, 1);
    }

    @Test
    void offsetsAreTheSameWithAndWithoutAWal(@TempDir Path path) throws IOException {
        AtomicLong offset = new AtomicLong(100);
        try (CommitLog none = new NoWal(offset::get, () -> IDS);
                Wal wal = Wal.open(FsDirectory.open(path), WalOptions.defaults(), () -> 1, 100, () -> "id")) {
            for (int[] parts : new int[][] {{7}, {3, 5000, 2}}) {
                offset.set(append(none, 23, parts));
                assertEquals(append(wal, 23, parts), offset.get());
                assertEquals(wal.end(), none.end());
            }
            assertEquals(2, wal.records());
        }
    }

    @Test
    void theRecordOfACommitIsWithheldFromReplicasUntilItIsReleased(@TempDir Path path) throws IOException {
        try (Wal wal = Wal.open(FsDirectory.open(path), WalOptions.defaults(), () -> 1, 100, () -> "id")) {
            long first = append(wal, 0, 7);
            long second = append(wal, 0, 3, 5);
            assertEquals(100, wal.replicable());
            wal.release(first);
            assertEquals(first, wal.replicable());
            wal.release(second);
            wal.release(first);
            assertEquals(second, wal.replicable());
            assertEquals(wal.append(ByteBuffer.allocate(9), 0, 1), wal.replicable(), "a received record");
        }
    }

    @Test
    void withoutAWalNothingIsRetainedOrDurable() throws IOException {
        try (CommitLog none = new NoWal(() -> 100, () -> IDS)) {
            none.policy(SyncPolicy.ALWAYS);
            none.sync();
            assertEquals(SyncPolicy.NO, none.policy(), "replies must not wait for a sync");
            assertEquals(none.end(), none.start());
            assertEquals(-1, none.durable());
            assertEquals(-1, none.replicable());
            try (Pin pin = none.pin(100)) {
                assertEquals(100, pin.position());
                assertEquals(List.of(), none.pins());
            }
            assertEquals(IDS, none.identity());
            assertThrows(IllegalStateException.class, () -> Wal.require(none));
        }
    }
}
