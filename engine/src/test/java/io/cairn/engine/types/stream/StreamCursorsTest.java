package io.cairn.engine.types.stream;

import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.batch.CountedCursor;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.engine.types.DataTypes;
import io.cairn.engine.types.Workbench;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The cursors that a stream needs do not depend on the number of its groups, consumers and producers. */
final class StreamCursorsTest {
    private static final byte[] KEY = bytes("k");
    private static final int GROUPS = 30;
    private static final int CONSUMERS = 20;

    private final MemoryRowStore store = new MemoryRowStore();
    private Workbench bench;
    private byte[] row;
    private int cursors;
    private int moves;

    private final RowView counted = new RowView() {
        @Override
        public byte[] get(Family family, byte[] key, ReadMode mode) {
            return store.get(family, key, mode);
        }

        @Override
        public RowCursor cursor(Family family, byte[] from, byte[] to, ReadMode mode) {
            cursors++;
            return new CountedCursor(store.cursor(family, from, to, mode), () -> moves++);
        }

        @Override
        public void close() {}
    };

    /** The names differ in length, so that the rows of the groups are not in the order of their names. */
    @BeforeEach
    void fill() throws IOException {
        bench = new Workbench(store, Limits.DEFAULT);
        bench.row(KEY);
        StoredStream stream = StoredStream.create(bench.batch);
        for (int i = 1; i <= CONSUMERS; i++) {
            stream.append(new StreamId(i, 0), new byte[][] {bytes("f"), bytes("v")}, 0);
            new StreamProducers(stream, CONSUMERS).add(bytes("p" + i), bytes("m"), new StreamId(i, 0));
        }
        for (int g = 0; g < GROUPS; g++) {
            StreamGroup group = stream.createGroup(bytes("g" + g), StreamId.ZERO, -1);
            for (int i = 1; i <= CONSUMERS; i++) {
                StreamConsumer consumer = group.createConsumer(bytes("c" + i), Workbench.NOW);
                if (i % 2 == 0) {
                    group.claim(null, new StreamId(i, 0), consumer, Workbench.NOW, 1);
                }
            }
            group.store();
        }
        stream.store(0, KEY);
        bench.commit();
        row = bench.row(KEY);
    }

    @AfterEach
    void close() throws IOException {
        bench.close();
    }

    @Test
    void aDrainOpensOneCursorPerKindOfRow() throws IOException {
        Map<String, Integer> parts = new TreeMap<>();
        DataTypes.drain(0, KEY, row, counted, new EntrySink.Discarding() {
            @Override
            public void part(StreamPart part) {
                parts.merge(part.getClass().getSimpleName(), 1, Integer::sum);
            }
        });
        assertEquals(
                "{Claimed=300, Consumer=600, Consumers=30, Entry=20, Group=30, Head=1, Message=20, Pending=300,"
                        + " Producer=20, Producers=1, Sent=1, State=1}",
                parts.toString());
        assertTrue(cursors <= 10, cursors + " cursors");
    }

    @Test
    void theSizeIsSampledAndIncludesGroupsConsumersAndPendingEntries() {
        long estimate = StreamSize.of(row, counted, 5);
        assertTrue(moves <= 100, moves + " rows");
        long exact = StreamSize.of(row, counted, Long.MAX_VALUE);
        assertTrue(exact > GROUPS * CONSUMERS * 32, exact + " bytes");
        assertEquals((double) exact, (double) estimate, exact / 10.0);
    }
}
