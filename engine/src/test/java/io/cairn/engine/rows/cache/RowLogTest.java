package io.cairn.engine.rows.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.fail;

import java.nio.ByteBuffer;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** A reader takes no lock, so the memory of its record can be freed at any time. */
class RowLogTest {
    private static final byte[] KEY = new byte[Long.BYTES];

    private final CacheMemory memory = new CacheMemory(4 << 20);
    private final ByteBuffer first = Objects.requireNonNull(memory.segment());
    private final RowLog log = new RowLog(4, first, Objects.requireNonNull(memory.segment()));
    private final long position = log.append(0, 1, 0, KEY, new byte[100]);

    private void free() {
        log.releaseAll().forEach(memory::release);
    }

    @Test
    void everyReadOfAFreedRecordMisses() {
        free();
        assertThrows(IllegalStateException.class, () -> first.get(0), "the segment has been freed");
        assertEquals(0, memory.bytes());

        assertSame(RowLog.TORN, log.read(position, 0, 1, 0, KEY, 100));
        assertSame(RowLog.TORN, log.readInPlace(position, 0, 1, 0, KEY, _ -> KEY));
        assertNull(log.pick(position, 0, 0));
        log.identify(position, (_, _) -> fail("the record has been evicted"));
        assertEquals(0, log.touch(new long[] {position}, 1));
    }

    @Test
    void aRecordThatIsFreedDuringAReadIsAMiss() {
        assertSame(RowLog.TORN, log.readInPlace(position, 0, 1, 0, KEY, row -> {
            free();
            Thread.currentThread().interrupt(); // as the JVM does when it aborts an access in progress
            return new byte[] {row.get(0)};
        }));
        assertFalse(Thread.interrupted(), "an interrupt would close the WAL");
    }

    @Test
    void theFailureOfAReaderOfALiveRecordIsNoMiss() {
        assertThrows(
                IllegalStateException.class,
                () -> log.readInPlace(position, 0, 1, 0, KEY, _ -> {
                    throw new IllegalStateException("a bug");
                }));
    }
}
